// Package missing lists what Java's JournalNode has and gojn lacks. The code that refuses or warns of such a thing makes its message with
// the entry, and "What is missing" in docs/compatibility.md is written from the entries.
package missing

import "fmt"

//go:generate go test -run TestDocument -update .

// Feature is something that gojn lacks. Its text is an item of the manual.
type Feature string

// gojn does not start with any of these:
const (
	SASLResolver Feature = "on a secure cluster, a `hadoop.security.saslproperties.resolver.class` other than the default one and `IngressPortBasedResolver`"
	HTTPHandler  Feature = "on a secure cluster from 3.3 on, a `hadoop.http.authentication.type` other than `simple`, `kerberos`, Knox's handler, " +
		"or `multi-scheme` with one of the last two for `Negotiate`"
	BlockedGroups Feature = "a list of blocked groups, if gojn [cannot find the groups](security.md#groups): with a mapping for netgroups, a vendor's " +
		"class, a `CompositeGroupsMapping` within another, an LDAP URL without a host, or a credential provider that cannot be read"
	PrincipalWithoutKerberos Feature = "on Hadoop 2 without Kerberos, `hadoop.security.authorization` together with `dfs.namenode.kerberos.principal`"
	EncryptionTypes          Feature = "a krb5.conf that permits neither AES nor RC4"
	RuleExpression           Feature = "a rule of `hadoop.security.auth_to_local` with a regular expression that only Java can compile"
	EmptyCookieSecret        Feature = "an empty `hadoop.http.authentication.signature.secret.file`, with which anyone could sign a cookie"
	CredentialProvider       Feature = "HTTPS with a credential provider that is not a local JCEKS file, such as one in HDFS"
	StoreType                Feature = "HTTPS with a key store other than JKS, JCEKS, PKCS12 or PEM. For BCFKS the message has the command that converts it"
	StoreAlgorithm           Feature = "a key store that is protected by a public key or by an algorithm that the JDK does not use by itself, or whose " +
		"password is hashed more than five million times"
	KeyAlgorithm Feature = "HTTPS with a key other than RSA, ECDSA or Ed25519, or on a curve that Go lacks"
	TLSVersions  Feature = "HTTPS with neither TLS 1.2 nor 1.3, or with none of Go's cipher suites"
	RemoteFile   Feature = "a site file that includes a URL of another host, a pipe or a device"
	XMLForm      Feature = "a site file in an encoding that browsers do not know, or with an entity that a conditional section of a DTD declares"
	FileSize     Feature = "site files beyond [the limits](configuration.md#files), or a krb5.conf that includes more than 8 MiB or 10 levels of files"
	Argument     Feature = "an [unknown argument](commands.md#run), or `@FILE` among the options of the JVM"
)

// gojn starts without these, and says so when it meets one:
const (
	GroupMapping Feature = "the groups of such a mapping, if no list blocks groups. A user whom only a group would admit is refused"
	HTTPSchemes  Feature = "the schemes of `multi-scheme` other than `Negotiate`, and before 3.3 other handlers. Clients need a Kerberos ticket"
	JavaKeys     Feature = "servlet filters, RPC call queues and schedulers, and [some other keys](configuration.md#keys-that-are-ignored-with-a-warning)"
	NameResolver Feature = "a class of the site's own in `dfs.namenode.edits.qjournals.resolver.impl`"
	MetricsSinks Feature = "the sinks of `hadoop-metrics2.properties`, except [those for Graphite, StatsD and files](monitoring.md#sinks)"
	RemoteJMX    Feature = "remote JMX"
	JVMAgents    Feature = "agents of the JVM, except [jmx_exporter](monitoring.md#in-place-of-jmx_exporter)"
	Appenders    Feature = "log4j's appenders, layouts and options, except those of [one log](log.md#by-log4jproperties)"
	Profiler     Feature = "the page `/prof`"
	TicketCaches Feature = "ticket caches of the types `KEYRING` and `KCM`, for the commands"
)

// Error says that a feature is missing.
type Error struct {
	Feature Feature
	Err     error
}

func (e *Error) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Errorf returns the error for a case of f, as fmt.Errorf does.
func (f Feature) Errorf(format string, args ...any) *Error {
	return &Error{f, fmt.Errorf(format, args...)}
}

// Sprintf returns the warning for a case of f, as fmt.Sprintf does.
func (f Feature) Sprintf(format string, args ...any) string { return fmt.Sprintf(format, args...) }
