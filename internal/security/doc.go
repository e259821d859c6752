// Package security is the directory of all that decides who may do what. The files that it needs are read below internal/config.
//
//	access       the rules of a running node's two ports; it puts the next four together
//	authorize    access lists, proxy users and groups
//	httpauth     Hadoop's filter and cookie for HTTP
//	kerberos     tickets, keytabs and the talk with the KDC
//	principals   makes user names of principals
//	ssl          TLS
//	outgoing     how a node or a command identifies itself to other nodes
package security
