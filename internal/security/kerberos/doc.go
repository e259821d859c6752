// Package kerberos implements Kerberos 5 for a JournalNode. It accepts clients' tickets through SASL GSSAPI and HTTP
// Negotiate, signs and encrypts messages, and logs in with a keytab to obtain tickets of its own. It corresponds to
// Java's JGSS provider together with Hadoop's SaslRpcServer and SaslRpcClient.
//
// The message encodings and cryptographic primitives come from gokrb5, which the rest of gojn does not import. The
// choice of keys and the communication with KDCs follow the JDK. Tests that need a real KDC are in compat-tests.
//
//	acceptor.go, initiator.go  the server and client sides of establishing a security context
//	token.go                   the GSS-API token format
//	sasl.go, negotiate.go      the exchange of tokens over RPC and HTTP
//	context.go                 signing and encryption of messages
//	cipher.go, rc4.go          the AES and RC4 ciphers for context.go
//	login.go                   caching and renewal of tickets
//	gokrb5client.go            export of tickets to libraries such as colinmarc/hdfs
//	requests.go                AS and TGS requests
//	kdc.go                     transport to the KDCs, with failover
//	keytab.go, ticketcache.go  parsers for keytabs and ticket caches
//	fields.go                  binary fields and principal names, shared by both parsers
//	principal.go, hostnames.go service/host@REALM, and Hadoop's _HOST (Java SecurityUtil.getServerPrincipal)
//	authtolocal.go             the auth_to_local rules, which map principals to users (Java KerberosName)
package kerberos
