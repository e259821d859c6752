package hadoop

// Release is a Hadoop release that the tests run.
type Release struct {
	// Version is the Maven version of its artifacts, for example "3.4.2".
	Version string
	// Layout is the layout version that its NameNodes write. Its JournalNodes reject a directory with a newer layout.
	Layout int32
	// artifacts lists the org.apache.hadoop artifacts that, with their dependencies, form the class path.
	artifacts []string
	// pinned lists further artifacts as group:artifact:version. Without them, Maven would choose different versions
	// than Hadoop's own build (hadoop-project), and classes would be missing.
	pinned []string
	// jdk is the major version of the JDK on which the release runs, and jvm holds the flags that it needs there.
	jdk int
	jvm []string
}

// The JDKs of the tests. Hadoop before 3.4.3 cannot run on the current one, in which Subject.getSubject always throws.
// Most sites before Hadoop 3.4 run on JDK 8, which only the long tests need.
const (
	JDK8       = 8
	OldJDK     = 17
	CurrentJDK = 25
)

// OnJDK8 returns the release as it runs on JDK 8.
func (r Release) OnJDK8() Release {
	r.jdk, r.jvm = JDK8, nil
	return r
}

// JDK returns the major version of the JDK on which the release runs.
func (r Release) JDK() int { return r.jdk }

// Name returns the version, with the suffix -jdk8 if the release runs on that JDK.
func (r Release) Name() string {
	if r.jdk == JDK8 {
		return r.Version + "-jdk8"
	}
	return r.Version
}

// openInternals holds the flags that open JDK internals to releases that predate Java modules.
var openInternals = []string{
	"--add-exports=java.security.jgss/sun.security.krb5=ALL-UNNAMED",
	"--add-opens=java.security.jgss/sun.security.krb5=ALL-UNNAMED",
	"--add-opens=java.base/java.lang=ALL-UNNAMED",
	"--add-opens=java.base/java.nio=ALL-UNNAMED",
	"--add-opens=java.base/java.util=ALL-UNNAMED",
	"--add-opens=java.base/java.io=ALL-UNNAMED",
	"--add-opens=java.base/java.net=ALL-UNNAMED",
	"--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
}

var (
	withClient = []string{"hadoop-common", "hadoop-hdfs", "hadoop-hdfs-client"}
	openLang   = []string{"--add-opens=java.base/java.lang=ALL-UNNAMED"}
	activation = []string{"com.sun.activation:javax.activation:1.2.0"} // removed from the JDK in version 11
)

// The releases that are supported.
var (
	Hadoop277 = Release{Version: "2.7.7", Layout: -63, artifacts: []string{"hadoop-common", "hadoop-hdfs"}, pinned: []string{
		"org.apache.httpcomponents:httpclient:4.2.5", // a standby needs its URIBuilder to upload an image
		"org.apache.httpcomponents:httpcore:4.2.5",
	}, jdk: OldJDK, jvm: openInternals}
	Hadoop2102 = Release{Version: "2.10.2", Layout: -63, artifacts: withClient, jdk: OldJDK, jvm: openInternals}
	Hadoop314  = Release{Version: "3.1.4", Layout: -64, artifacts: withClient, pinned: activation, jdk: OldJDK, jvm: openInternals}
	Hadoop324  = Release{Version: "3.2.4", Layout: -65, artifacts: withClient, jdk: OldJDK, jvm: openInternals}
	Hadoop336  = Release{Version: "3.3.6", Layout: -66, artifacts: withClient, jdk: OldJDK, jvm: openLang}
	Hadoop342  = Release{Version: "3.4.2", Layout: -67, artifacts: withClient, jdk: OldJDK, jvm: openLang}
	Hadoop343  = Release{Version: "3.4.3", Layout: -67, artifacts: withClient, jdk: CurrentJDK, jvm: openLang}
	Hadoop350  = Release{Version: "3.5.0", Layout: -67, artifacts: withClient, jdk: CurrentJDK, jvm: openLang}
)

// Releases returns the releases on which most scenarios run: the oldest supported release, followed by one from each of
// the two newest minor versions.
func Releases() []Release { return []Release{Hadoop277, Hadoop342, Hadoop350} }

// Between returns widely used releases that fall between those in [Releases], oldest first.
func Between() []Release { return []Release{Hadoop2102, Hadoop314, Hadoop336, Hadoop343} }

// AllReleases returns [Releases] followed by [Between].
func AllReleases() []Release { return append(Releases(), Between()...) }

// FirstOfEachLine returns the x.y.0 release of each minor version, oldest first. These are the releases in which the
// encoding of edit log operations changed.
func FirstOfEachLine() []Release {
	first := func(version string, like Release) Release {
		like.Version = version
		return like
	}
	v330, v340 := first("3.3.0", Hadoop336), first("3.4.0", Hadoop342)
	v330.Layout = Hadoop324.Layout
	v340.pinned = []string{"com.fasterxml.jackson.core:jackson-core:2.12.7"}
	return []Release{first("2.7.0", Hadoop277), first("2.8.0", Hadoop2102), first("2.9.0", Hadoop2102), first("2.10.0", Hadoop2102),
		first("3.0.0", Hadoop314), first("3.1.0", Hadoop314), first("3.2.0", Hadoop324), v330, v340, Hadoop350}
}
