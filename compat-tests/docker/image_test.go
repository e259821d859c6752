package docker_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const maxImageSize = 30 << 20

// TestImage: the container image is small, is built from scratch, runs as a numeric non-root user, and has a health
// check that needs no shell.
func TestImage(t *testing.T) {
	var image struct {
		Size   int64
		RootFS struct{ Layers []string }
		Config struct {
			User, StopSignal string
			Env, Entrypoint  []string
			Labels           map[string]string
			Volumes          map[string]any
			Healthcheck      struct{ Test []string }
		}
	}
	text := must(docker(t.Context(), "image", "inspect", "-f", "{{json .}}", requireEnv(t, "JOURNALNODE_IMAGE")))(t)
	check(t, json.Unmarshal([]byte(text), &image))
	t.Logf("%d bytes", image.Size)
	if image.Size == 0 || image.Size >= maxImageSize || len(image.RootFS.Layers) != 1 {
		t.Errorf("%d bytes in %d layers", image.Size, len(image.RootFS.Layers))
	}
	conf := image.Config
	if !regexp.MustCompile(`^[1-9][0-9]*:[1-9][0-9]*$`).MatchString(conf.User) {
		t.Errorf("user %q", conf.User)
	}
	if _, ok := conf.Volumes["/data"]; !ok || conf.StopSignal != "SIGTERM" ||
		!slices.Contains(conf.Env, "HADOOP_CONF_DIR=/etc/hadoop/conf") || !slices.Equal(conf.Entrypoint, []string{"/journalnode"}) {
		t.Errorf("%+v", conf)
	}
	if test := conf.Healthcheck.Test; len(test) < 3 || test[0] != "CMD" || test[1] != "/journalnode" || test[2] != "health" {
		t.Errorf("health check %q", test)
	}
	for _, name := range []string{"title", "description", "licenses", "version", "revision"} {
		if conf.Labels["org.opencontainers.image."+name] == "" {
			t.Errorf("no label %s in %v", name, conf.Labels)
		}
	}
}

// TestImageLicences: the image has the same licence texts as the packages.
func TestImageLicences(t *testing.T) {
	t.Parallel()
	ctx, dir := testContext(t), t.TempDir()
	c := startStandalone(t, ctx, "licences", nil, nil)
	must(docker(ctx, "cp", c.id+":/usr/share/doc/gojn/.", dir))(t)
	must(run(ctx, "sh", "-c", `cmp ../../LICENSE "$0/LICENSE" && ../../scripts/licenses.sh | cmp - "$0/copyright"`, dir))(t)
}

// TestImageAlone: the image runs with nothing but a volume, and is healthy again after a stop and a start.
func TestImageAlone(t *testing.T) {
	t.Parallel()
	c := startStandalone(t, testContext(t), "alone", []string{"--health-interval=500ms"}, nil)
	c.waitHealth("healthy")
	c.wantLogged("edits_dir=/data")
	c.stop()
	c.do("start")
	c.waitHealth("healthy")
	c.stop()
}

// TestImageUnhealthy: Docker reports a node as unhealthy, with the reason, if it does not respond at its configured
// address.
func TestImageUnhealthy(t *testing.T) {
	t.Parallel()
	c := startStandalone(t, testContext(t), "elsewhere",
		// A start period of 0 would select the image's default.
		[]string{"--health-interval=500ms", "--health-retries=1", "--health-start-period=1ms"},
		[]string{"-Ddfs.journalnode.http-address=127.0.0.1:9999"})
	c.waitHealth("unhealthy")
	log := c.inspect().State.Health.Log
	if last := log[len(log)-1]; last.ExitCode != 1 || !strings.Contains(last.Output, "unhealthy: ") {
		t.Errorf("%+v", last)
	}
}

// TestImageForeignVolume: if the volume belongs to another user, startup fails with a message that names the
// configuration key and the directory.
func TestImageForeignVolume(t *testing.T) {
	t.Parallel()
	c := startStandalone(t, testContext(t), "foreign volume", []string{"--tmpfs=/data:uid=0,mode=0755"}, nil)
	eventually(t, c.ctx, "the node ends", func() error {
		if status := c.inspect().State.Status; status != "exited" {
			return fmt.Errorf("it is %s\n%s", status, c.logs(50))
		}
		return nil
	})
	if code, log := c.inspect().State.ExitCode, c.logs(50); code != 255 ||
		!strings.Contains(log, "dfs.journalnode.edits.dir = '/data'") || !strings.Contains(log, "permission denied") {
		t.Errorf("exit code %d\n%s", code, log)
	}
}

// TestImageInPlaceOfHadoop: the image runs with the commands, variables and mounts of Hadoop's images, and its health
// check sees the variables.
func TestImageInPlaceOfHadoop(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ options, command, logged string }{
		"apache": {"-v " + siteDir(t) + ":/opt/hadoop/etc/hadoop:ro -v /hadoop/dfs/journalnode " +
			"-e HDFS-SITE.XML_dfs.journalnode.edits.dir=/hadoop/dfs/journalnode -e HDFS-SITE.XML_dfs.journalnode.http-address=127.0.0.1:9480",
			"hdfs journalnode", "rpc=127.0.0.1:9485 http=127.0.0.1:9480 edits_dir=/hadoop/dfs/journalnode"},
		"bde2020": {"--entrypoint hdfs -v /hadoop/dfs/journal -e HDFS_CONF_dfs_journalnode_edits_dir=/hadoop/dfs/journal " +
			"-e HDFS_CONF_dfs_journalnode_http___address=127.0.0.1:9480 -e HDFS_JOURNALNODE_OPTS=-Ddfs.journalnode.rpc-address=127.0.0.1:7485",
			"--config /etc/hadoop journalnode", "rpc=127.0.0.1:7485 http=127.0.0.1:9480 edits_dir=/hadoop/dfs/journal"},
		"unused volume": {"--entrypoint /opt/hadoop/bin/hdfs -v /hadoop/dfs/journal", "journalnode", "volume=/hadoop/dfs/journal edits_dir=/data"},
	} {
		t.Run(name, func(t *testing.T) {
			node := startStandalone(t, testContext(t), "node", strings.Fields("--health-interval=500ms "+c.options),
				strings.Fields(c.command))
			node.waitHealth("healthy")
			node.wantLogged(strings.Fields(c.logged)...)
			if got, want := strings.Count(node.logs(50), "volume="), strings.Count(c.logged, "volume="); got != want {
				t.Errorf("%d warnings of unused volumes, want %d", got, want)
			}
			node.stop()
		})
	}
}
