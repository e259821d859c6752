package commands

import (
	bin "encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// BenchmarkEdits runs "hdfs oev" and the journalnode edits commands as separate processes on one segment in the page
// cache. The segment repeats the recorded operations until it contains two million. All output is discarded.
func BenchmarkEdits(b *testing.B) {
	fatal := func(err error) {
		if b.Helper(); err != nil {
			b.Fatal(err)
		}
	}
	recorded, err := os.ReadFile(recordedEdits + "/layout-63")
	fatal(err)
	var ops []string
	for len(ops) < 2_000_000 {
		for rest := string(recorded[8:]); len(rest) > 0; {
			end := 5 + bin.BigEndian.Uint32([]byte(rest[1:5]))
			ops, rest = append(ops, rest[:1]+rest[13:end-4]), rest[end:]
		}
	}
	file, segment := filepath.Join(b.TempDir(), "segment"), segmentOfOps(ops)
	fatal(os.WriteFile(file, segment, 0o644))
	size := int64(len(segment))

	measure := func(name, program string, args ...string) {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(size)
			var cpu time.Duration
			for b.Loop() {
				cmd := exec.Command(program, args...)
				cmd.Stderr = os.Stderr
				if err := cmd.Run(); err != nil {
					b.Fatal(err)
				}
				cpu += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
			}
			b.ReportMetric(cpu.Seconds()/float64(b.N), "cpu-s/op")
			b.ReportMetric(float64(size)*float64(b.N)/1e6/cpu.Seconds(), "MB/cpu-s")
		})
	}
	ours, err := harness.BuildBinary()
	fatal(err)
	measure("verify", ours, "edits", "verify", file)
	for _, format := range []string{"xml", "text", "json"} {
		measure("dump-"+format, ours, "edits", "dump", "--format", format, file)
	}
	for _, release := range hadoop.Releases() {
		install, err := hadoop.Provision(b.Context(), release)
		fatal(err)
		measure("oev-"+release.Version, install.Tool("java"), append(release.JVM(), "-cp", install.ClassPath(),
			"org.apache.hadoop.hdfs.tools.offlineEditsViewer.OfflineEditsViewer", "-i", file, "-o", os.DevNull)...)
	}
}
