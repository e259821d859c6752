package servlet

import (
	"context"
	"log/slog"
	"net/http"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/base/jmx"
	"gojn/jnserver/health"
	"gojn/storage"
)

// Journals gives /getJournal access to the node's journals. Its methods must be safe for concurrent use. They may block
// on disk I/O, but return early when ctx is done, if possible.
type Journals interface {
	// Identity validates the journal ID, opens the journal if necessary, and returns its storage info, which is the
	// zero value for an unformatted journal. Errors carry a Java exception class (see gojn/internal/base/javaerr).
	Identity(ctx context.Context, jid string) (storage.StorageInfo, error)
	// OpenSegment opens the segment whose first txid is first. The reader has its own file descriptor, positioned at
	// offset 0, and the caller must close its File. In-progress segments are ignored unless inProgressOk is set.
	//
	// If there is no such segment, the error must match fs.ErrNotExist and have either no Java class or the class
	// FileNotFoundException. An error with another class, such as the one for a missing directory, is treated as an
	// internal error even if it wraps fs.ErrNotExist.
	OpenSegment(ctx context.Context, jid string, first storage.TxID, inProgressOk bool) (*storage.SegmentReader, error)
}

// Copies is an optional extension of [Journals] for /getJournal requests with damagedOk=true. A gojn node sends such
// requests when it repairs a segment.
type Copies interface {
	// OpenCopy is like OpenSegment with inProgressOk set, but also opens an in-progress segment that may be corrupt.
	OpenCopy(ctx context.Context, jid string, first storage.TxID) (*storage.SegmentReader, error)
}

// Access authenticates and authorizes clients. Its methods must be safe for concurrent use.
type Access interface {
	// Admit authenticates the client and returns a Denial if the client may not access the endpoint. It may set
	// response headers. The returned request replaces r in all further handling, even after a denial.
	Admit(w http.ResponseWriter, r *http.Request) (*http.Request, *Denial)
	// MayFetch returns nil if the client of an admitted request may read a segment. The txid is
	// storage.InvalidTxID if the request has no valid one.
	MayFetch(r *http.Request, jid string, first storage.TxID) *Denial
}

// A Denial is the HTTP status and message with which a request is rejected.
type Denial struct {
	Status  int
	Message string
}

// Release selects the Hadoop release to imitate where the responses of 2.7 and 3.x are incompatible
// (gojn.compat.release).
type Release = compat.Release

// These are values for Config.Release. In this package, Hadoop34 also covers the other 3.x releases.
const (
	Hadoop34 = compat.Hadoop34
	Hadoop27 = compat.Hadoop27
)

// Property is one configuration property as /conf shows it.
type Property struct {
	Name string
	// Raw is the value before variable expansion, which the XML format shows. Value is the expanded value that the
	// process uses, which the JSON format shows.
	Raw, Value string
	// Redacted is set if /conf shows a placeholder instead of the value.
	Redacted bool
	Final    bool
	// Resource is the source of the value, such as "hdfs-site.xml". If it is empty, /conf shows "Unknown".
	Resource string
}

// A Clock tells the time and sleeps. Tests substitute a fake clock.
type Clock interface {
	Now() time.Time
	// Sleep waits for d and returns nil. If ctx is done first, Sleep returns the context's error.
	Sleep(ctx context.Context, d time.Duration) error
}

// Config configures a handler. Journals is required; everything else may be left zero.
type Config struct {
	Journals Journals
	// Beans returns the beans for /jmx, in response order. It is called once per request, must be safe for concurrent
	// use, and must not wait for disk I/O or a NameNode's write.
	Beans func() []jmx.Bean
	// BeansFor, if not nil, is a shortcut for Beans. It returns beans that include all matches of the query, or nil if it cannot.
	BeansFor func(query string) []jmx.Bean
	// Conf returns the properties for /conf, in response order. If Conf is nil, /conf returns 404.
	Conf func() []Property
	// Health returns the state for /health and /readyz. It must not block on a hung disk. If Health is nil, the node is
	// reported as healthy and ready. If jid is not empty, the result omits all other journals.
	Health func(jid string) health.Node
	// InQuorum returns the state for /in-quorum. It must not block on a hung disk. If InQuorum is nil, the node is
	// reported as not in the quorum, with the reason "not known".
	InQuorum func() InQuorum
	// Segments returns a journal's in-memory manifest for /segments, or false if the journal is not open or not
	// formatted. If Segments is nil, /segments returns 404.
	Segments func(jid string) (Segments, bool)

	// Page returns the data for the status page at /. It must not block on a hung disk. If Page is nil, the status page
	// shows only the results of Health and InQuorum.
	Page func() Page
	// Visit, if not nil, is called before Page so that the node can refresh the page's data. The argument is the
	// journal that the client selected, or "". Visit may block briefly.
	Visit func(jid string)
	// Prometheus enables /prom, which serves the beans in the format of Hadoop's Prometheus sink
	// (hadoop.prometheus.endpoint.enabled).
	Prometheus bool
	// Metrics serves /metrics. If it is nil, /metrics returns 404.
	Metrics http.Handler
	// LogLevels lets /serveLogLevel read and change log levels. If it is nil, /serveLogLevel returns 404.
	LogLevels LogLevels
	// LogDir is the directory that /logs serves. If it is empty, /logs returns 404.
	LogDir string
	// LogAliases lets /logs follow symbolic links that stay within LogDir (hadoop.jetty.logs.serve.aliases).
	LogAliases bool

	// Access decides which clients may access which endpoints. If it is nil, access is unrestricted.
	Access Access

	// Bandwidth limits each /getJournal response, in bytes per second. Zero or less means no limit. It corresponds to
	// dfs.image.transfer.bandwidthPerSec, whose release-dependent default the caller must apply.
	Bandwidth int64
	// UnlimitedIfUrgent lifts that limit while a NameNode is becoming active.
	UnlimitedIfUrgent bool
	// CopyToLocal sends segments to readers on this machine through a buffer instead of sendfile(2).
	CopyToLocal bool
	// Release selects the Hadoop release whose responses are imitated. The zero value is Hadoop34.
	Release Release
	// FrameOptions is sent as the X-FRAME-OPTIONS header of every response (dfs.xframe.value). The header is omitted if
	// FrameOptions is empty or Release is Hadoop27.
	FrameOptions string
	// Headers are added to every response and override the default security headers (hadoop.http.header.<name>).
	Headers http.Header
	// FilterNaN makes /jmx print 0.0 instead of NaN (hadoop.http.jmx.nan-filter.enabled).
	FilterNaN bool

	// StallTimeout is how long a client may take to read a response before it is disconnected
	// (hadoop.http.idle_timeout.ms, HDFS-15719). For a segment or a log file, the timeout restarts at least every 256
	// KiB. The default is 60 s. The same timeout, capped at 60 s, applies to receiving a request body, although no
	// endpoint uses one.
	StallTimeout time.Duration
	// MaxDownloads and MaxDownloadsPerJournal limit the number of concurrent /getJournal requests, including those
	// blocked on disk I/O. Further requests wait. The defaults are 384 and 256, more than the 200 to 250 threads that a
	// Java JournalNode has by default for all HTTP requests.
	MaxDownloads, MaxDownloadsPerJournal int

	Logger *slog.Logger // if nil, nothing is logged
	Clock  Clock        // defaults to the system clock; not used for socket deadlines
}

// maxBodyTime is the longest that a request's body may take to arrive. No endpoint uses a body, and a client that withholds one
// occupies a connection that a download may need.
const maxBodyTime = 250 * time.Millisecond

func (c Config) withDefaults() Config {
	if c.Beans == nil {
		c.Beans = func() []jmx.Bean { return nil }
	}
	if c.Health == nil {
		c.Health = func(string) health.Node { return health.Node{Ready: true} }
	}
	if c.InQuorum == nil {
		c.InQuorum = func() InQuorum { return InQuorum{Reason: "not known"} }
	}
	if c.Page == nil {
		health, inQuorum := c.Health, c.InQuorum
		c.Page = func() Page { return Page{Health: health(""), InQuorum: inQuorum()} }
	}
	if c.StallTimeout <= 0 {
		c.StallTimeout = time.Minute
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
