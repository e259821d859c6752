// Package security decides who may use a JournalNode's RPC and HTTP ports, and as whom a node or a command calls other
// nodes. Its subpackages implement the mechanisms.
//
// These files guard the ports:
//
//	access.go           Access, the entry point
//	rpc.go              authorization of RPC connections
//	rpc_lists.go        loading and reloading of the access lists
//	rpc_hosts.go        DNS lookups for the hosts in the access lists
//	rpc_logins.go       the audit log of RPC logins
//	http.go             authorization of HTTP requests
//	http_tickets.go     setup of HTTP authentication
//	http_filter.go      authentication of an HTTP request
//	http_cookies.go     the signed cookie of an authenticated client
//	http_autoticket.go  the automatic decision whether /getJournal requires a ticket
//	http_knownhosts.go  the addresses that may download edits while the ticket is waived
//
// These files maintain the node's own identity:
//
//	identity.go     the node's principal, keytabs, login and auth_to_local rules
//	credentials.go  Kerberos authentication of outgoing requests
//	fetchers.go     the clients that download segments, and their TLS
//	selftest.go     the Kerberos self-test of "journalnode check"
//	ugimetrics.go   Hadoop's UgiMetrics bean
package security
