// Package unsupported lists the features of the Java JournalNode that gojn lacks. Code that rejects or warns about such
// a feature builds its message through the Feature constant. The section "What is not supported" in
// docs/compatibility.md is generated from the constants and the comments above their blocks.
package unsupported

import "fmt"

//go:generate go test -run TestDocument -update .

// A Feature is a capability that gojn lacks. Its value is the description that appears in the manual.
type Feature string

// Startup fails with any of these:
const (
	SASLResolver Feature = "on a secure cluster, a `hadoop.security.saslproperties.resolver.class` " +
		"other than the default one and `IngressPortBasedResolver`"
	HTTPHandler Feature = "on a secure cluster from 3.3 on, a `hadoop.http.authentication.type` " +
		"other than `simple`, `kerberos`, Knox's handler, " +
		"or `multi-scheme` with one of the last two for `Negotiate`"
	BlockedGroups Feature = "an ACL that blocks groups, if gojn [cannot resolve groups](security.md#groups). That is the case with a " +
		"netgroup mapping, a vendor's class, a nested `CompositeGroupsMapping`, " +
		"an LDAP URL without a host, or an unreadable credential provider"
	PrincipalWithoutKerberos Feature = "on Hadoop 2 without Kerberos, `hadoop.security.authorization` " +
		"together with `dfs.namenode.kerberos.principal`"
	EncryptionTypes Feature = "a krb5.conf that permits neither AES nor RC4"
	RuleExpression  Feature = "a rule of `hadoop.security.auth_to_local` with a regular expression " +
		"that only Java can compile"
	EmptyCookieSecret Feature = "an empty `hadoop.http.authentication.signature.secret.file`, " +
		"with which anyone could sign a cookie"
	CredentialProvider Feature = "HTTPS with a credential provider that is not a local JCEKS file, such as one in HDFS"
	StoreType          Feature = "HTTPS with a keystore other than JKS, JCEKS, PKCS12 or PEM. " +
		"For BCFKS, the error message shows how to convert it"
	StoreAlgorithm Feature = "a keystore that is protected by a public key or by an algorithm that the JDK does not use by " +
		"default, or whose password is hashed more than five million times"
	KeyAlgorithm Feature = "HTTPS with a key other than RSA, ECDSA or Ed25519, or on a curve that Go does not support"
	TLSVersions  Feature = "HTTPS with neither TLS 1.2 nor 1.3, or with none of Go's cipher suites"
	RemoteFile   Feature = "a site file that includes a URL of another host, a pipe or a device"
	XMLForm      Feature = "a site file in an encoding that browsers do not know, " +
		"or with an entity that a conditional section of a DTD declares"
	FileSize Feature = "site files beyond [the limits](configuration.md#files), " +
		"or a krb5.conf that includes more than 8 MiB or 10 levels of files"
	Argument Feature = "an [unknown argument](commands.md#run), or `@FILE` among the JVM options"
)

// gojn starts, but reports these as unsupported:
const (
	GroupMapping Feature = "a group mapping that gojn cannot use, provided that no ACL blocks groups. A user who is authorized only " +
		"through a group is denied"
	HTTPSchemes Feature = "`multi-scheme` schemes other than `Negotiate`, and other authentication handlers before 3.3. " +
		"Clients then need a Kerberos ticket"
	JavaKeys Feature = "servlet filters, RPC call queues and schedulers, " +
		"and [some other keys](configuration.md#keys-that-are-ignored-with-a-warning)"
	NameResolver Feature = "a custom class in `dfs.namenode.edits.qjournals.resolver.impl`"
	MetricsSinks Feature = "the sinks of `hadoop-metrics2.properties`, " +
		"except [those for Graphite, StatsD and files](exporters.md#sinks)"
	RemoteJMX Feature = "remote JMX"
	JVMAgents Feature = "JVM agents, except [jmx_exporter](exporters.md#in-place-of-jmx_exporter)"
	Appenders Feature = "log4j appenders, layouts and options, " +
		"except [console and file appenders with a pattern layout](log.md#by-log4jproperties)"
	Profiler     Feature = "the `/prof` endpoint"
	TicketCaches Feature = "`KEYRING` and `KCM` ticket caches, for the admin commands"
)

// An Error reports an attempt to use an unsupported feature.
type Error struct {
	Feature Feature
	Err     error
}

func (e *Error) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Errorf formats an error like fmt.Errorf and marks it as caused by the unsupported feature f.
func (f Feature) Errorf(format string, args ...any) *Error {
	return &Error{f, fmt.Errorf(format, args...)}
}

// Sprintf formats a warning about f like fmt.Sprintf. The receiver serves only to link the call site to the list of
// features.
func (f Feature) Sprintf(format string, args ...any) string { return fmt.Sprintf(format, args...) }
