// Package hdfsstore is the HDFS client with which backups are read and written. It uses the library github.com/colinmarc/hdfs.
//
//	config.go     resolving hdfs:// and viewfs:// URLs
//	store.go      the store, which retries failed operations
//	session.go    finding the active NameNode and relaying the library's RPCs
//	calls.go      making RPCs, with backoff for a busy NameNode
//	datanodes.go  connecting to DataNodes and excluding failed ones
//	zones.go      encryption zones
package hdfsstore
