package masters

import (
	"context"
	"embed"
	"fmt"
	"io/fs"
	"regexp"
	"strconv"
	"strings"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/poll"
)

//go:embed java/*.java
var sources embed.FS

// A Writer is Hadoop's own client, which keeps creating directories and files. See java/Writer.java.
type Writer struct {
	*hadoop.Process
	root string
}

// StartWriter starts a client on the worker with the given keys in addition to those of the daemons, and waits until it has written.
func (c *Cluster) StartWriter(ctx context.Context, name string, keys hadoop.Properties) (*Writer, error) {
	java, err := fs.Sub(sources, "java")
	if err != nil {
		return nil, err
	}
	driver, err := c.Worker.Driver(ctx, name, "Writer", java, c.Worker.Install.QuickJVM("128m"), c.keys.With(keys), "/"+name)
	if err != nil {
		return nil, err
	}
	w := &Writer{Process: driver.Process, root: "/" + name}
	_, err = w.Await(ctx, time.Now())
	return w, err
}

var (
	acknowledged = regexp.MustCompile(`(?m)^acknowledged (\S+) (\d+)\n`)
	failed       = regexp.MustCompile(`(?m)^failed .*`)
)

// Await waits until the client has written a few directories and files after the given time. It returns its longest wait for a directory
// since then.
func (w *Writer) Await(ctx context.Context, since time.Time) (longest time.Duration, _ error) {
	const few = 5
	if poll.Until(ctx, patience, 200*time.Millisecond, func() bool {
		dirs, files, last := 0, 0, since
		for _, found := range acknowledged.FindAllStringSubmatch(w.FullLog(), -1) {
			millis, _ := strconv.ParseInt(found[2], 10, 64) // The pattern admits only digits.
			switch at := time.UnixMilli(millis); {
			case at.Before(since):
			case strings.HasPrefix(found[1], w.root+"/file"):
				files++
			default:
				longest = max(longest, at.Sub(last))
				last = at
				dirs++
			}
		}
		return dirs >= few && files >= few
	}) {
		return longest, nil
	}
	return 0, fmt.Errorf("the client does not write\n%s", w.Tail(30))
}

// Failures returns the errors that the client has seen.
func (w *Writer) Failures() []string { return failed.FindAllString(w.FullLog(), -1) }

// Missing returns the acknowledged paths that HDFS lacks.
func (c *Cluster) Missing(ctx context.Context, w *Writer) (missing []string, _ error) {
	log := w.FullLog()
	listing, err := c.Hadoop(ctx, c.Worker, "fs.FsShell", "-ls", w.root)
	for _, found := range acknowledged.FindAllStringSubmatch(log, -1) {
		if !strings.Contains(listing, " "+found[1]+"\n") {
			missing = append(missing, found[1])
		}
	}
	return missing, err
}
