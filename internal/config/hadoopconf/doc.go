// Package hadoopconf reads Hadoop's configuration as Hadoop does, and returns what a JournalNode needs of it.
//
// Load reads the files into a Configuration (org.apache.hadoop.conf.Configuration), and ReadJournalNode reads its values into a
// JournalNode. Each key is declared once, as a variable in the file of what it configures: rpc.go has the keys of the RPC port, the
// struct with their values, and the function that reads them. No other package uses names of keys. docs/configuration.md is written
// from these declarations.
package hadoopconf

//go:generate go test -run TestConfigurationDocument -update .
