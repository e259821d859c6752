// Command bench measures our JournalNode beside Java's in one run and in alternating rounds, and writes the tables in
// docs/internals/performance.md. `make bench-java` runs it.
//
// Three clients make the calls: one without cost of its own (native.go, paced.go, caller.go), beside a server that does the least
// possible (minimal.go); NameNodes (namenode.go); and Hadoop's own (client.go). The first also reads as a standby does
// (standby.go), and leaves nodes idle (idle.go), whose connections are counted in a network namespace (connections.go).
// Rolls, takeovers and restarts are also timed on a slow disk (slow.go).
//
// A scenario (scenario.go, processes.go) knows how one round of it runs on one side (side.go). The runner (run.go) alternates
// the sides and collects one value per round and quantity; stats.go makes medians and ratios of them, verdict.go says who is
// ahead, tables.go, chart.go and report.go write them down. How often a node syncs is counted by syncs.go, in a pass of its own
// that is not timed.
package main
