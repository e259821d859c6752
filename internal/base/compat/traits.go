package compat

import "slices"

// These traits do not change within a Release, so they can be tested against either a Release or a Version. Some
// changes that are dated 3.0 here also appear in Hadoop 2.8 to 2.10, but gojn emulates 2.7 for all of 2.x.
var (
	// Hadoop2Keys means that the configuration keys and defaults of Hadoop 2.7 apply. Each hadoopconf.Key records how
	// it differs in 2.7.
	Hadoop2Keys = before(3, 0, 0)
	// OldNameNodePorts means that a NameNode's default HTTP and HTTPS ports are 50070 and 50470.
	OldNameNodePorts = before(3, 0, 0)
	// DaemonOption means that `hdfs --daemon` has replaced hadoop-daemon.sh.
	DaemonOption = since(3, 0, 0)
	// InterQJournalProtocol means that JournalNodes make RPC calls to each other.
	InterQJournalProtocol = since(3, 0, 0)
	// Hadoop2Denials means that an unauthorized client receives the error messages of Hadoop 2.7.
	Hadoop2Denials = before(3, 0, 0)
	// LoginDetails means that the audit log includes the client address of a successful login and the "true cause" of a
	// failed login.
	LoginDetails = since(3, 0, 0)
	// Hadoop2RPCMetrics means that the RPC beans have the smaller attribute set of Hadoop 2.7, and that their averages
	// keep their values through an interval without calls.
	Hadoop2RPCMetrics = before(3, 0, 0)
	// Jetty6 means that the HTTP server is Jetty 6, which has a fixed idle timeout and no metrics. Clients of these
	// releases offer at most TLS 1.2.
	Jetty6 = before(3, 0, 0)
	// Hadoop2Servlets means that /conf, /jmx and /logLevel use the parameters and formats of Hadoop 2.7.
	Hadoop2Servlets = before(3, 0, 0)
	// SecurityHeaders means that every HTTP response carries X-FRAME-OPTIONS and related headers.
	SecurityHeaders = since(3, 0, 0)
	// SHA1Cookies means that the hadoop.auth cookie is formatted and signed as in Hadoop 2.7.
	SHA1Cookies = before(3, 0, 0)
	// UserNameParameter means that the user.name query parameter identifies the user on endpoints that require no
	// Kerberos ticket, even in a secure cluster.
	UserNameParameter = since(3, 0, 0)
	// CommonAuthFilter means that HDFS's AuthFilter guards all endpoints. In earlier releases, /getJournal has its own
	// SPNEGO filter.
	CommonAuthFilter = since(3, 3, 0)
)

// These traits change within a Release, so they must be tested against a Version.
var (
	// SafeModeForceExit means that `hdfs dfsadmin -safemode` accepts forceExit.
	SafeModeForceExit = since(2, 8, 0)
	// EditsDirInDefaults means that hdfs-default.xml sets dfs.journalnode.edits.dir, which overrides any value in
	// core-site.xml.
	EditsDirInDefaults = slices.Concat(between(Version{2, 9, 0}, Version{2, 10, latest}), since(3, 0, 0))
	// NameserviceEditsDirs means that dfs.journalnode.edits.dir can have a nameservice as its suffix.
	NameserviceEditsDirs = since(3, 0, 3)
	// UnlimitedTransfers marks the 3.x releases in which dfs.image.transfer.bandwidthPerSec still defaults to 0 (no
	// limit). Hadoop2Keys covers the same default in 2.x.
	UnlimitedTransfers = between(Version{3, 0, 0}, Version{3, 3, 0})
	// BuiltInHadoopRules and BuiltInMITRules mean that hadoop.security.auth_to_local.mechanism does not exist, and that
	// the release behaves as if it were set to "hadoop" or "MIT", respectively.
	BuiltInHadoopRules = slices.Concat(between(Version{2, 7, 0}, Version{2, 7, 5}), between(Version{2, 10, 0}, Version{2, 10, latest}))
	BuiltInMITRules    = slices.Concat(between(Version{3, 0, 0}, Version{3, 0, 3}), between(Version{3, 1, 0}, Version{3, 1, 1}))
	// ServerNameTag and JournalIDTag mean that metrics sinks get the tags serverName and JournalId.
	ServerNameTag = since(3, 2, 0)
	JournalIDTag  = since(3, 4, 0)
	// KeepsAddresses means that a NameNode dials the address that a JournalNode's name had at first, for each new connection, and
	// resolves the name again only after that has failed (HADOOP-18365).
	KeepsAddresses = before(3, 3, 5)
	// IntCacheCapacity means that the capacity of the edits cache is a Java int, which limits it to 2 GiB.
	IntCacheCapacity = before(3, 5, 0)
)

// A Trait is a behavior that only some Hadoop releases have. Its value lists their version ranges.
type Trait []versionRange

// A versionRange is the half-open range of versions [first, end).
type versionRange struct{ first, end Version }

func since(major, minor, patch int) Trait {
	return Trait{{Version{major, minor, patch}, Version{latest + 1}}}
}
func before(major, minor, patch int) Trait { return Trait{{Version{}, Version{major, minor, patch}}} }

// between returns a Trait of the versions from first to last, inclusive.
func between(first, last Version) Trait {
	return Trait{{first, Version{last[0], last[1], last[2] + 1}}}
}

// In reports whether a release has the trait.
func (t Trait) In(h Hadoop) bool {
	v := h.version()
	return slices.ContainsFunc(t, func(s versionRange) bool {
		return slices.Compare(s.first[:], v[:]) <= 0 && slices.Compare(v[:], s.end[:]) < 0
	})
}
