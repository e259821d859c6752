package commands

import (
	"bytes"
	"compress/gzip"
	"context"
	bin "encoding/binary"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/storage/storagetest/frame"
)

var recordEdits = flag.Bool("edits.record", false, "replace the recordings of internal/admin/editops")

const recordedEdits = "../../internal/admin/editops/testdata"

// TestEdits_XMLMatchesOEV: "edits dump --format xml" prints the bytes that "hdfs oev" prints, for every opcode, layout
// and character.
func TestEdits_XMLMatchesOEV(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "3.4.2", Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		pattern := "layout-6?"
		if major(site.Install.Release) == "2" {
			pattern = "layout-63"
		}
		files := must(filepath.Glob(filepath.Join(must(filepath.Abs(recordedEdits))(t), pattern)))(t)
		if len(files) == 0 {
			t.Fatal("no recorded segments")
		}
		rare, characters := filepath.Join(site.Dir, "rare"), filepath.Join(site.Dir, "characters")
		check(t, os.WriteFile(rare, rareOperations(), 0o644))
		check(t, os.WriteFile(characters, everyCharacter(), 0o644))
		files = append(files, rare, characters)
		views := must(site.ViewEdits(ctx, files))(t)
		for i, file := range files {
			if *recordEdits && file != characters {
				recordSegment(t, file)
				recordView(t, filepath.Base(file)+".oev"+major(site.Install.Release)+".xml.gz", views[i])
			}
			sameXML(t, site.Install.Release, file, must(os.ReadFile(views[i]))(t))
		}
	})
}

// TestEdits_EveryOpcode: "edits dump" agrees with "hdfs oev" on a segment in which a NameNode has just logged every
// kind of operation.
func TestEdits_EveryOpcode(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		site.Install = must(withTestClasses(ctx, site.Install.Release))(t)
		logEveryOpcode(t, ctx, site)
		files := must(filepath.Glob(filepath.Join(site.Dir, "layout-6?")))(t)
		if len(files) == 0 {
			t.Fatal("the driver wrote no segment")
		}
		for i, view := range must(site.ViewEdits(ctx, files))(t) {
			if *recordEdits {
				recordSegment(t, files[i])
			}
			sameXML(t, site.Install.Release, files[i], must(os.ReadFile(view))(t))
		}
	})
}

func withTestClasses(ctx context.Context, release hadoop.Release) (*hadoop.Installation, error) {
	return hadoop.ProvisionWith(ctx, release, "-edits", []string{
		"org.apache.hadoop:hadoop-common:" + release.Version + ":tests",
		"org.apache.hadoop:hadoop-hdfs:" + release.Version + ":tests",
		"junit:junit:4.13.2", "org.junit.jupiter:junit-jupiter:5.13.4", "org.mockito:mockito-core:4.11.0",
	}, nil)
}

// logEveryOpcode runs the RecordEdits driver, which writes its segments into the site's directory. The site's
// installation must come from [withTestClasses].
func logEveryOpcode(t *testing.T, ctx context.Context, site *hadoop.Site) {
	driver := must(site.Driver(ctx, "record", "org.apache.hadoop.hdfs.server.namenode.RecordEdits", os.DirFS("java/edits"),
		[]string{"-Xmx1g", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"}, hadoop.Properties{
			"dfs.namenode.fs-limits.min-block-size": "0",
		}))(t)
	must(driver.Do(ctx, site.Dir))(t)
}

func major(release hadoop.Release) string { return release.Version[:1] }

func sameXML(t *testing.T, release hadoop.Release, segment string, want []byte) {
	t.Helper()
	if harness.IsControlRun() {
		t.Skip("Java's node has no such command")
	}
	got, err := exec.Command(harness.Binary(t), "edits", "dump", "--format", "xml", "--oev", major(release), segment).CombinedOutput()
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s: error %v; -oev +dump:\n%.3000s", filepath.Base(segment), err,
			cmp.Diff(strings.Split(string(want), "\n"), strings.Split(string(got), "\n")))
	}
}

func recordSegment(t *testing.T, file string) {
	check(t, os.WriteFile(filepath.Join(recordedEdits, filepath.Base(file)), must(os.ReadFile(file))(t), 0o644))
}

func recordView(t *testing.T, name, view string) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	must(w.Write(must(os.ReadFile(view))(t)))(t)
	check(t, w.Close())
	check(t, os.WriteFile(filepath.Join(recordedEdits, name), packed.Bytes(), 0o644))
}

// rareOperations returns a segment of operations that oev can read but that the recorded NameNodes did not write.
func rareOperations() []byte {
	const (
		number = "\x00\x00\x01\x80\x00\x00\x00\x07"
		noCall = "\x00\x00\xff\xff\xff\xfe"
		owner  = "\x01u\x01g\x01\xed"
		noList = "\x00\x00\x00\x00"
		xattrs = "\x0a\x12\x08\x08\x04\x12\x01k\x1a\x01v"
	)
	path := hadoopString("/p")
	ops := []string{
		"\x0a" + number, "\x0b" + path + number, "\x0c" + path, // obsolete opcodes
		"\x0f" + path + path + number + "\x00\x00\x00\x02\x01\x00" + noCall, // two rename options
		"\x0f" + path + path + number + noList + noCall,                     // no rename options
		"\x10" + path + noList + number + noCall,                            // concat without sources
		"\x15\x01\x02\xff",                                                  // a master key without bytes
		"\x07" + path + "\xff\xff",                                          // all bits of a mode
		"\x03" + number + path + number + number + owner + noList + xattrs,
		"\x00" + number + path + "\x00\x03" + number + number + number + noList + owner +
			noList + xattrs + path + path + "\x01\x07" + noCall,
		"\x19" + path + "\x02" + number + "\x8e\x10\x00\x05" + number + "\x86\x0f\x00\xff" + noCall, // a smaller block after a larger
	}
	for _, s := range []string{"", " ", "\n", "\n\n a \n", " a  b ", "\r\n", "\t", strings.Repeat("long line ", 30)} {
		ops = append(ops, "\x0c"+hadoopString(s))
	}
	return segmentOfOps(append(ops, "\x0c"+hadoopUnits([]uint16{0, 0xDC00, 'a', 0xD800})))
}

// everyCharacter returns a segment whose paths contain all 65536 Java char values.
func everyCharacter() []byte {
	var ops []string
	for first := 0; first < 1<<16; first += 32 {
		units := make([]uint16, 32)
		for i := range units {
			units[i] = uint16(first + i)
		}
		ops = append(ops, "\x0c"+hadoopUnits(units))
	}
	return segmentOfOps(append(ops, "\x0c"+hadoopString("\U00010000\U0001FFFF\U0010FFFF")))
}

func hadoopString(s string) string { return hadoopUnits(utf16.Encode([]rune(s))) }

// hadoopUnits encodes UTF-16 code units as Hadoop's DeprecatedUTF8.
func hadoopUnits(units []uint16) string {
	var b []byte
	for _, u := range units {
		if u < 0x800 {
			b = append(b, string(rune(u))...)
		} else {
			b = append(b, 0xE0|byte(u>>12), 0x80|byte(u>>6)&0x3F, 0x80|byte(u)&0x3F)
		}
	}
	return string(bin.BigEndian.AppendUint16(nil, uint16(len(b)))) + string(b)
}

// segmentOfOps returns a segment of layout -63 that contains ops. Each op is an opcode followed by its body.
func segmentOfOps(ops []string) []byte {
	b := []byte("\xff\xff\xff\xc1\x00\x00\x00\x00")
	for i, op := range ops {
		b = frame.Append(b, op[0], i+1, []byte(op[1:]))
	}
	return b
}
