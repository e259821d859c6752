// Package security is the directory of all that decides who may do what.
//
//	access       the rules of a running node's two ports; it puts the others together
//	authorize    access lists, proxy users and groups
//	httpauth     Hadoop's filter and cookie for HTTP
//	kerberos     tickets, keytabs and the talk with the KDC; krb5conf reads krb5.conf, principals makes user names of principals
//	ssl          TLS; keystore reads key stores, credentials their passwords
//	redact       which values of the configuration are not shown
package security
