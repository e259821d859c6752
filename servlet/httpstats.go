package servlet

import (
	"io"
	"math"
	"net/http"
	"sync"
	"time"

	"gojn/internal/base/jmx"
)

// httpStats counts requests as Jetty's StatisticsHandler does, whose numbers org.apache.hadoop.http.HttpServer2Metrics shows.
type httpStats struct {
	now func() time.Time

	mu                sync.Mutex // held for a few additions only
	began             time.Time
	requests, done    int64
	active, maxActive int64
	answers           [6]int64 // by the first digit of the status
	bytes             int64    // of bodies
	longest, total    time.Duration
	squares           float64 // of the milliseconds

	published jmx.Rate // answers of /prom
}

func newHTTPStats(now func() time.Time) *httpStats { return &httpStats{now: now, began: now()} }

// count counts the requests that next answers.
func (s *httpStats) count(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := s.now()
		s.mu.Lock()
		s.requests++
		s.active++
		s.maxActive = max(s.maxActive, s.active)
		s.mu.Unlock()
		answer := &countedAnswer{ResponseWriter: w}
		defer func() { s.finish(r, answer, s.now().Sub(start)) }()
		next.ServeHTTP(answer, r)
	})
}

func (s *httpStats) finish(r *http.Request, answer *countedAnswer, took time.Duration) {
	if r.URL.Path == "/prom" && answer.status == http.StatusOK {
		s.published.Add(took)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.active--
	s.done++
	if class := answer.status / 100; class < len(s.answers) {
		s.answers[class]++
	}
	s.bytes += answer.bytes
	s.total += took
	s.longest = max(s.longest, took)
	ms := milliseconds(took)
	s.squares += ms * ms
}

// Published counts the answers of /prom.
func (s *Server) Published() *jmx.Rate { return &s.stats.published }

// Bean returns Hadoop's bean HttpServer2-<port>. All requests are handled by the goroutine that has read them, so that none is
// asynchronous, and each has one dispatch.
func (s *Server) Bean(service, hostname, port string) jmx.Bean {
	name := "HttpServer2-" + port
	return jmx.Bean{Name: "Hadoop:service=" + service + ",name=" + name, ModelerType: name, Attrs: s.stats.attrs(hostname)}
}

func (s *httpStats) attrs(hostname string) []jmx.Attr {
	s.mu.Lock()
	defer s.mu.Unlock()
	mean, deviation := 0.0, 0.0
	if s.done > 0 {
		mean = milliseconds(s.total) / float64(s.done)
		deviation = math.Sqrt(max(s.squares/float64(s.done)-mean*mean, 0))
	}
	longest := int64(math.Ceil(milliseconds(s.longest))) // most requests take less than one
	return []jmx.Attr{
		{Name: "tag.Context", Value: "http"},
		{Name: "tag.Hostname", Value: hostname},
		{Name: "Dispatched", Value: s.requests},
		{Name: "AsyncDispatches", Value: 0},
		{Name: "AsyncRequests", Value: 0},
		{Name: "AsyncRequestsWaiting", Value: 0},
		{Name: "AsyncRequestsWaitingMax", Value: 0},
		{Name: "DispatchedActive", Value: s.active},
		{Name: "DispatchedActiveMax", Value: s.maxActive},
		{Name: "DispatchedTimeMax", Value: longest},
		{Name: "DispatchedTimeMean", Value: mean},
		{Name: "DispatchedTimeStdDev", Value: deviation},
		{Name: "DispatchedTimeTotal", Value: s.total.Milliseconds()},
		{Name: "RequestsActive", Value: s.active},
		{Name: "RequestsActiveMax", Value: s.maxActive},
		{Name: "RequestTimeMax", Value: longest},
		{Name: "RequestTimeMean", Value: mean},
		{Name: "RequestTimeStdDev", Value: deviation},
		{Name: "RequestTimeTotal", Value: s.total.Milliseconds()},
		{Name: "Responses1xx", Value: s.answers[1]},
		{Name: "Responses2xx", Value: s.answers[2]},
		{Name: "Responses3xx", Value: s.answers[3]},
		{Name: "Responses4xx", Value: s.answers[4]},
		{Name: "Responses5xx", Value: s.answers[5]},
		{Name: "ResponsesBytesTotal", Value: s.bytes},
		{Name: "StatsOnMs", Value: s.now().Sub(s.began).Milliseconds()},
		{Name: "Expires", Value: 0},
		{Name: "Requests", Value: s.requests},
	}
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// countedAnswer notes what a handler answers.
type countedAnswer struct {
	http.ResponseWriter
	status int // 0: no answer, as after a panic
	bytes  int64
}

// Unwrap is for http.ResponseController.
func (a *countedAnswer) Unwrap() http.ResponseWriter { return a.ResponseWriter }

func (a *countedAnswer) WriteHeader(status int) {
	if a.status < http.StatusOK { // 1xx is followed by another
		a.status = status
	}
	a.ResponseWriter.WriteHeader(status)
}

func (a *countedAnswer) Write(p []byte) (int, error) {
	if a.status < http.StatusOK {
		a.status = http.StatusOK
	}
	n, err := a.ResponseWriter.Write(p)
	a.bytes += int64(n)
	return n, err
}

// ReadFrom passes a segment on, which the kernel then sends.
func (a *countedAnswer) ReadFrom(r io.Reader) (int64, error) {
	if a.status < http.StatusOK {
		a.status = http.StatusOK
	}
	n, err := io.Copy(a.ResponseWriter, r)
	a.bytes += n
	return n, err
}
