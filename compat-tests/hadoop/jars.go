package hadoop

import (
	"context"
	"path/filepath"
)

// OwnJars returns the paths of hadoop-auth, hadoop-common and hadoop-hdfs of any version, for tests that read them. What they depend on
// is not fetched, so they do not run.
func OwnJars(ctx context.Context, version string) ([]string, error) {
	var artifacts []string
	for _, name := range []string{"auth", "common", "hdfs"} {
		artifacts = append(artifacts, "org.apache.hadoop:hadoop-"+name+":"+version+" without *:*")
	}
	install, err := ProvisionWith(ctx, Release{Version: version}, "-own", artifacts, nil)
	if err != nil {
		return nil, err
	}
	return filepath.Glob(filepath.Join(install.Dir(), "lib", "*.jar"))
}
