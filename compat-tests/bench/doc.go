// Command bench compares the performance of gojn and the Java JournalNode in alternating rounds, and writes the tables
// in docs/internals/performance.md. `make bench-java` runs it.
//
// Each implementation under test is called a side (side.go). A minimal server that only writes and syncs (minimal.go)
// is a third side, which provides a baseline. A scenario (scenario.go) defines how to run one round on one side:
//
//   - native.go, paced.go and secure.go write with the native client, a Go client with negligible overhead
//     (caller.go). standby.go adds a reader that tails the edits.
//   - client.go makes calls through Hadoop's own client, some of them on the files from fixture.go.
//   - workload.go defines the writes that both clients time on one node.
//   - namenode.go times mkdirs on real NameNodes.
//   - failover.go times how long HDFS is down while a NameNode takes over. realwriter.go does so after a real NameNode's edits.
//   - deadmaster.go times how long a client waits when the active NameNode's machine dies.
//   - processes.go measures startup time and memory.
//   - idle.go measures idle nodes, whose connections are counted by connections.go.
//   - slow.go times rolls, failovers and restarts on a slow disk, and counts its flushes.
//
// run.go alternates the sides and collects one value per round and quantity. process.go reads CPU and memory usage, and
// syncs.go counts syncs in a separate, untimed pass. stats.go computes medians and ratios, and verdict.go decides which
// side is ahead. report.go, tables.go, chart.go and machine.go produce the report.
package main
