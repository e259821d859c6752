package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gojn/compat-tests/hadoop"
)

// A release is a Hadoop release along with the dependencies of its tests.
type release struct {
	hadoop.Release
	// more lists additional artifacts as group:artifact:version.
	more []string
	// java is the subdirectory of java/ that holds the release-specific sources.
	java string
}

// The JUnit artifacts. The tests of 2.7.7 and 3.4.2 are written for JUnit 4, and those of 3.5.0 for JUnit 5.
const (
	platform = "org.junit.platform:junit-platform-launcher:1.13.4"
	vintage  = "org.junit.vintage:junit-vintage-engine:5.13.4"
	jupiter  = "org.junit.jupiter:junit-jupiter:5.13.4"
	junit4   = "junit:junit:4.13.2"
)

var releases = []release{
	{Release: hadoop.Hadoop277.OnJDK8(), java: "2.7", more: []string{
		platform, vintage, junit4,
		"org.mockito:mockito-all:1.8.5",
		// No repository has the OSGi bundle of apacheds-jdbm1, so use the plain jar.
		"org.apache.hadoop:hadoop-minikdc:2.7.7 without org.apache.directory.jdbm:apacheds-jdbm1",
		"org.apache.directory.jdbm:apacheds-jdbm1:2.0.0-M2",
	}},
	{Release: hadoop.Hadoop342, java: "3", more: []string{
		platform, vintage, junit4,
		"org.mockito:mockito-core:2.28.2",
		"net.bytebuddy:byte-buddy:1.14.19", // Mockito's default version does not support JDK 17
		"net.bytebuddy:byte-buddy-agent:1.14.19",
		"org.objenesis:objenesis:2.6",
		"org.assertj:assertj-core:3.12.2",
		"org.apache.hadoop:hadoop-minikdc:3.4.2",
	}},
	{Release: hadoop.Hadoop350, java: "3", more: []string{
		platform, jupiter,
		"org.mockito:mockito-core:4.11.0",
		"org.mockito:mockito-inline:4.11.0",
		"org.mockito:mockito-junit-jupiter:4.11.0",
		"net.bytebuddy:byte-buddy:1.17.6",
		"net.bytebuddy:byte-buddy-agent:1.17.6",
		"org.objenesis:objenesis:2.6",
		"org.assertj:assertj-core:3.12.2",
		"org.apache.hadoop:hadoop-minikdc:3.5.0",
	}},
}

// artifacts returns the release's test jars and their dependencies.
func (r release) artifacts() []string {
	return append(slices.Clone(r.more),
		"org.apache.hadoop:hadoop-common:"+r.Version+":tests",
		"org.apache.hadoop:hadoop-hdfs:"+r.Version+":tests")
}

// jvm returns the flags of the tests' JVM: those that the release always needs, plus those of Hadoop's own build
// (extraJavaTestArgs in hadoop-project).
func (r release) jvm() []string {
	if r.JDK() == hadoop.JDK8 {
		return nil
	}
	flags := append(r.JVM(), "-Dnet.bytebuddy.experimental=true")
	for _, opened := range []string{"java.io", "java.lang", "java.lang.reflect", "java.math", "java.net", "java.text", "java.util",
		"java.util.concurrent", "java.util.concurrent.atomic", "java.util.zip", "sun.security.util", "sun.security.x509"} {
		if flag := "--add-opens=java.base/" + opened + "=ALL-UNNAMED"; !slices.Contains(flags, flag) {
			flags = append(flags, flag)
		}
	}
	return flags
}

// findReleases returns the releases in a comma-separated list of versions, or all releases if versions is "".
func findReleases(versions string) ([]release, error) {
	if versions == "" {
		return releases, nil
	}
	var found []release
	for version := range strings.FieldsFuncSeq(versions, func(r rune) bool { return r == ',' || r == ' ' }) {
		i := slices.IndexFunc(releases, func(r release) bool { return r.Version == version })
		if i < 0 {
			return nil, fmt.Errorf("no release %q: there are 2.7.7, 3.4.2 and 3.5.0", version)
		}
		found = append(found, releases[i])
	}
	if len(found) == 0 {
		return nil, errors.New("no release is named")
	}
	return found, nil
}
