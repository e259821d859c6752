// Package servlet is the HTTP side of a JournalNode: segments for NameNodes and other JournalNodes (/getJournal), and
// what operators and monitoring read (/jmx, /conf, /stacks, /health). It also holds the client that fetches a segment
// from another JournalNode. It follows org.apache.hadoop.hdfs.qjournal.server.JournalNodeHttpServer and
// GetJournalEditServlet, and org.apache.hadoop.http.HttpServer2.
//
// It knows journals only through the interface Journals and plain values. Nothing here holds a lock while it reads a
// disk or writes to a client.
package servlet

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/base/jmx"
	"gojn/internal/core/storage"
)

// Journals is what /getJournal needs of the node. Its methods are called by many goroutines at once and may block on a
// disk; they stop early, if they can, when ctx ends.
type Journals interface {
	// Identity checks the journal id, opens the journal if it is not open yet and returns its namespace; the zero value for an
	// unformatted journal. Errors carry their Java class (gojn/internal/base/javaerr).
	Identity(ctx context.Context, jid string) (storage.StorageInfo, error)
	// OpenSegment opens the segment that begins exactly at first, from offset 0 and on a descriptor of its own. Without
	// inProgressOk an open segment does not count. If there is none, the error satisfies errors.Is(err, fs.ErrNotExist)
	// and has no Java class or that of FileNotFoundException; any other error, also one that has fs.ErrNotExist in its
	// chain under another class (a missing directory), is an internal error. The caller closes the reader's File.
	OpenSegment(ctx context.Context, jid string, first storage.TxID, inProgressOk bool) (*storage.SegmentReader, error)
}

// Copies are Journals that answer /getJournal with damagedOk=true, which a gojn node sends that repairs a segment.
type Copies interface {
	// OpenCopy is OpenSegment with inProgressOk, also of a segment that cannot be trusted.
	OpenCopy(ctx context.Context, jid string, first storage.TxID) (*storage.SegmentReader, error)
}

// Access authenticates and authorizes clients. Its methods are called by many goroutines at once.
type Access interface {
	// Admit identifies the client of a request and decides whether it may see the page. It may set headers of the answer. The
	// page gets the request that it returns.
	Admit(w http.ResponseWriter, r *http.Request) (*http.Request, *Denial)
	// MayFetch returns nil if the client of an admitted request may read segments.
	MayFetch(r *http.Request) *Denial
}

// Denial is the answer to a request that is refused.
type Denial struct {
	Status  int
	Message string
}

// Release chooses between the forms of Hadoop 2.7 and 3.x where no answer serves both (gojn.compat.release).
type Release = compat.Release

// The forms. Hadoop34 also stands for the rest of 3.x.
const (
	Hadoop34 = compat.Hadoop34
	Hadoop27 = compat.Hadoop27
)

// Property is one configuration property as /conf shows it.
type Property struct {
	Name string
	// Raw is the text of the file, with variables as written: the XML form shows it. Value is what the process uses, with
	// variables replaced: the JSON form shows it.
	Raw, Value string
	Final      bool
	// Resource is the file or stage that set it, such as "hdfs-site.xml"; "Unknown" is shown if it is empty.
	Resource string
}

// Clock is the time; tests have their own.
type Clock interface {
	Now() time.Time
	// Sleep waits for d or until ctx ends, and then returns its error.
	Sleep(ctx context.Context, d time.Duration) error
}

// Config configures a handler. Journals is required; everything else may be left zero.
type Config struct {
	Journals Journals
	// Beans makes the beans of /jmx, in the order of the answer. It is called once per request, by many goroutines at
	// once, and must not wait for a disk or a writer.
	Beans func() []jmx.Bean
	// Conf gives the properties of /conf, in the order of the answer. Values of sensitive keys are redacted here, in every
	// form (Java org.apache.hadoop.conf.ConfigRedactor; a 2.7 node shows them). Nil: /conf is not found.
	Conf func() []Property
	// Health gives the values of /health and /readyz; it must not wait for a disk that hangs. Nil: healthy and ready.
	Health func() Health
	// InQuorum gives the values of /in-quorum, from memory. Nil: the answer is no, as nothing is known.
	InQuorum func() InQuorum
	// Segments gives the values of /segments, from memory; false if the journal is not open or not formatted. Nil: it is not found.
	Segments func(jid string) (Segments, bool)

	// Page gives what the page at / shows, from memory. Nil: it shows only what /health and /in-quorum do.
	Page func() Page
	// Visit, if not nil, is called before Page with the journal that the client has chosen, or "". It may wait a moment.
	Visit func(jid string)
	// Prometheus: /prom answers with the beans in the form of Hadoop's Prometheus sink (hadoop.prometheus.endpoint.enabled).
	Prometheus bool
	// Metrics answers /metrics. Nil: it is not found.
	Metrics http.Handler
	// LogLevels are what /logLevel shows and changes. Nil: it is not found.
	LogLevels LogLevels
	// LogDir is the directory that /logs shows. Empty: it is not found.
	LogDir string
	// LogAliases: /logs follows symbolic links that stay in LogDir (hadoop.jetty.logs.serve.aliases).
	LogAliases bool

	// Access decides which clients may see which page. Nil: all may see all.
	Access Access

	// Bandwidth limits each /getJournal response, in bytes per second; 0 or less means no limit
	// (dfs.image.transfer.bandwidthPerSec, whose default differs by release: the caller knows it).
	Bandwidth int64
	// CopyToLocal sends segments to readers on this machine through a buffer instead of sendfile(2).
	CopyToLocal bool
	// Release chooses forms; the zero value is Hadoop34.
	Release Release
	// FrameOptions is sent as X-FRAME-OPTIONS with every answer in the form of Hadoop34 (dfs.xframe.value). Empty: it is not
	// sent.
	FrameOptions string
	// Headers are sent with every answer in place of the handler's defaults (hadoop.http.header.<name>).
	Headers http.Header
	// FilterNaN is hadoop.http.jmx.nan-filter.enabled.
	FilterNaN bool

	// StallTimeout closes the connection of a client that has not read 256 KiB of its response in this time
	// (hadoop.http.idle_timeout.ms, HDFS-15719). Default 60 s. A request's body, which no URL wants, has as long to arrive, but
	// 60 s at most.
	StallTimeout time.Duration
	// MaxDownloads and MaxDownloadsPerJournal bound the /getJournal requests in progress, those that wait for a disk
	// included; more wait. Defaults 384 and 256: Java's node has up to 250 threads for all requests.
	MaxDownloads, MaxDownloadsPerJournal int

	Logger *slog.Logger // default: discard
	Clock  Clock        // default: the system's; deadlines of sockets always use the system's
}

// maxBodyTime is how long a request's body may take to arrive.
const maxBodyTime = 60 * time.Second

func (c Config) withDefaults() Config {
	if c.Beans == nil {
		c.Beans = func() []jmx.Bean { return nil }
	}
	if c.Health == nil {
		c.Health = func() Health { return Health{Ready: true} }
	}
	if c.InQuorum == nil {
		c.InQuorum = func() InQuorum { return InQuorum{Reason: "not known"} }
	}
	if c.Page == nil {
		health, inQuorum := c.Health, c.InQuorum
		c.Page = func() Page { return Page{Health: health(), InQuorum: inQuorum()} }
	}
	if c.StallTimeout <= 0 {
		c.StallTimeout = maxBodyTime
	}
	if c.MaxDownloads <= 0 {
		c.MaxDownloads = 384
	}
	if c.MaxDownloadsPerJournal <= 0 {
		c.MaxDownloadsPerJournal = 256
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Clock == nil {
		c.Clock = systemClock{}
	}
	return c
}

type systemClock struct{}

func (systemClock) Now() time.Time { return time.Now() }

func (systemClock) Sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
