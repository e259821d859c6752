// Package change decides the next step in changing the set of JournalNodes. It changes nothing and keeps no state: [NextStep]
// collects the facts again for each step, and [Advise] judges them without any I/O.
//
// QJM cannot reconfigure itself. Each NameNode reads its list of nodes when it starts. But if two lists differ by one node, every
// majority of one shares a node with every majority of the other. NameNodes with either list then fence each other and find each
// other's edits, whichever daemons run or restart. So a change is a chain of such lists.
//
// Two neighboring lists form a link. Within a link, the order of the steps affects only availability. A gate stands between two links,
// and keeps a third list from appearing: every NameNode runs with the current list and has it in its file, one of them is active, and
// the nodes of the next list have all segments.
//
// The files, in reading order:
//
//   - change.go has the lists, and chooses the next one.
//   - facts.go has what is known about the daemons, and observe.go collects it.
//   - guide.go has Advise and the order of the stages.
//   - checks.go, gate.go, newnode.go, sitefiles.go and namenodes.go have the stages.
//   - advice.go has the result.
package change
