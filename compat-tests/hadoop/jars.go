package hadoop

import (
	"context"
	"path/filepath"
)

// OwnJars returns the paths of the hadoop-auth, hadoop-common, and hadoop-hdfs jars of any version. Their dependencies
// are not fetched, so tests can inspect the jars but not run them.
func OwnJars(ctx context.Context, version string) ([]string, error) {
	var artifacts []string
	for _, name := range []string{"auth", "common", "hdfs"} {
		artifacts = append(artifacts, "org.apache.hadoop:hadoop-"+name+":"+version+" without *:*")
	}
	install, err := ProvisionWith(ctx, Release{Version: version, jdk: OldJDK}, "-own", artifacts, nil)
	if err != nil {
		return nil, err
	}
	return filepath.Glob(filepath.Join(install.Dir(), "lib", "*.jar"))
}
