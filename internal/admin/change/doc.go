// Package change decides the next step in changing the set of JournalNodes. It changes nothing and keeps no state: [NextStep]
// collects the facts again for each step, and [Advise] judges them without any I/O.
//
// QJM cannot reconfigure itself. Each NameNode reads its list of nodes when it starts, and a majority of the old list need not share a
// node with a majority of the new one. The steps keep one of two invariants, so that any daemon may restart at any time:
//
//   - While nodes are removed or moved, the leaving nodes are stopped before any NameNode can have the new list. Each majority that is
//     still possible with the old list then shares a node with each majority of the new one.
//   - Otherwise, no NameNode with the old list can become active once one with the new list has written. Only NameNodes with the same
//     list have a running ZKFC, and the old active NameNode is stopped rather than made a standby.
//
// A new node does not vote until a NameNode has started a segment on it, so the new nodes cannot elect a NameNode that lacks edits.
//
// The files, in reading order:
//
//   - change.go has the two lists, and refuses the changes that are not covered.
//   - facts.go has what is known about the daemons, and observe.go collects it.
//   - guide.go has Advise and the order of the stages.
//   - checks.go, newnodes.go, oldnodes.go and namenodes.go have the stages.
//   - advice.go has the result.
package change
