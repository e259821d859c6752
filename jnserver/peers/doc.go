// Package peers finds the other JournalNodes of a journal and queries them over RPC. It corresponds to Java's
// JournalNodeSyncer.getOtherJournalNodeAddrs, server.common.Util.getLoggerAddresses and
// InterQJournalProtocolTranslatorPB. Package quorum draws the conclusions from the responses.
//
// The nodes are listed in dfs.namenode.shared.edits.dir, which may be set globally, per nameservice or per NameNode.
// Their names are resolved for each query, so that a node is found after its address changes. A node whose name does
// not resolve stays in the list.
//
// A node recognizes itself in the list by its address and port. Since that fails behind a port mapping, each call also
// carries a random process ID as its client ID, and a server that receives its own ID responds with javaerr.SameNode.
//
// The files are:
//
//   - peers.go, config.go: the client, its configuration, and the lists of journals and nodes
//   - sharededits.go, uri.go, assumed.go: finding a journal's nodes in the Hadoop configuration
//   - resolve.go, lookupcache.go, position.go: resolving names, and finding this node in the list
//   - call.go, connections.go, refusals.go: RPC calls, and the connections that all journals share
//   - query.go, manifest.go, report.go: queries to a single node
//   - queryall.go, poll.go: querying all nodes concurrently
//   - vote.go, voters.go: queries on behalf of a node that does not vote
//   - holders.go, download.go: finding the copies of a segment, and their URLs
package peers
