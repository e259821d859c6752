// Package kerberos is the Kerberos 5 of a JournalNode: it accepts clients' tickets, by SASL's GSSAPI mechanism and by HTTP's
// Negotiate, signs and encrypts messages, and logs in with a keytab to get tickets of its own (Java's JGSS provider with
// org.apache.hadoop.security.SaslRpcServer and SaslRpcClient). Messages and ciphers are those of gokrb5, which no other package
// imports. Which keys are used, and how KDCs are asked, follows the JDK.
//
//	acceptor.go, initiator.go   the two sides that set up a context; token.go, sasl.go, negotiate.go: how their tokens travel
//	context.go                  signed and encrypted messages; cipher.go: with AES, rc4.go: with RC4
//	login.go                    which tickets are kept, and when new ones are asked for; library.go: the same for colinmarc/hdfs
//	requests.go, kdc.go         what a KDC is asked, and which one
//	keytab.go, ticketcache.go   the files; fields.go: what both consist of
package kerberos
