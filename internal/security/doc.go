// Package access decides who may use a JournalNode's RPC and HTTP ports, and maintains the node's own Kerberos login.
//
//	access.go      Rules, the entry point
//	identity.go    the node's principal, keytabs, login and auth_to_local rules
//	rpc.go         authorization of RPC connections
//	lists.go       loading and reloading of the access lists
//	hosts.go       DNS lookups for the hosts in the access lists
//	logins.go      the audit log of RPC logins
//	http.go        authorization of HTTP requests
//	tickets.go     setup of HTTP authentication
//	autoticket.go  the automatic decision whether /getJournal requires a ticket
//	try.go         the Kerberos self-test of "journalnode check"
//	ugimetrics.go  Hadoop's UgiMetrics bean

package security
