// Package check implements "journalnode check", which tests whether a gojn node would work on this machine. It is safe
// to run while the JournalNode that gojn is to replace is still serving.
//
// [Run] checks several subjects concurrently, such as the configuration, each edits directory and each peer. Every
// [Finding] becomes one line of output.
//
// The files are:
//
//   - check.go starts the checks and collects their findings. It also checks the configuration, LDAP and Kerberos.
//   - disk.go checks the edits directories and their journals.
//   - filesystem.go and volumes.go warn about storage that may lose edits. A node also runs these checks at startup.
//   - network.go and ports.go check the node's addresses, certificates and peers.
//   - version.go compares the VERSION file with those of the peers.
//   - running.go finds the JournalNode that gojn would replace.
//   - javaconfig.go reconstructs the configuration of a running Java JournalNode.
//   - java.go and cache.go compare that configuration with gojn's.
//   - monitoring.go and logfiles.go find monitoring that would stop working after the switch to gojn.
//   - votes.go is "check --votes", which gojn-switch runs before it starts the Java JournalNode.
//   - bench.go and bench_verdict.go measure how long a disk takes to sync a batch, also for "journalnode bench".
//
// The whole command is tested in cmd/journalnode/check_test.go, and against Java JournalNodes in
// compat-tests/commands/check_test.go.
package check
