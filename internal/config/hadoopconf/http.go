package hadoopconf

import (
	"regexp"
	"strings"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/config/conffile"
)

var httpKeys = &section{title: "HTTP port"}

var (
	httpAddress = newKey(httpKeys, Key{
		Name: "dfs.journalnode.http-address", Default: "0.0.0.0:8480", File: HDFSDefault,
		Doc: "The HTTP address. The port defaults to 8480.",
	}, conffile.Address(8480))
	httpBindHost = newKey(httpKeys, Key{
		Name: "dfs.journalnode.http-bind-host", File: HDFSDefault, In27: NotIn27,
		Doc: "The bind address, if it differs.",
	}, conffile.BindHost)
	httpHosts = newKey(httpKeys, Key{
		Name: "gojn.http.hosts", Default: "*", In27: NotIn27,
		Doc: "Hosts that may use the HTTP and HTTPS ports: addresses, IPv4 ranges like 10.0.0.0/8, host names, or " +
			"`*`. List the NameNodes, the other JournalNodes, monitoring, and 127.0.0.1 for `journalnode health`. " +
			"Others get 403, except for `/livez` and `/readyz`.",
	}, conffile.Text)
	httpIdleTimeout = newKey(httpKeys, Key{
		Name: "hadoop.http.idle_timeout.ms", Default: "60000", File: CoreDefault, In27: NotIn27, Default27: "200000",
		ByRelease: true,
		Doc: "Idle timeout in milliseconds. It also limits a client's pauses before its first request and during a " +
			"download, but never to less than the default. 0 or less: none.",
	}, conffile.Milliseconds)
	maxRequestHeader = newKey(httpKeys, Key{
		Name: "hadoop.http.max.request.header.size", Default: "65536", In27: NotIn27,
		Doc: "Maximum size of a request header, in bytes.",
	}, conffile.Positive(conffile.Integer))
	httpBacklog = newKey(httpKeys, Key{
		Name: "hadoop.http.socket.backlog.size", Default: "500", In27: NotIn27,
		Doc: "Length of the port's listen queue.",
	}, conffile.Integer)
	httpHeader = newKey(httpKeys, Key{
		Name: "hadoop.http.header.<name>", In27: NotIn27,
		Doc: "A header for every response. Its name may contain letters, `-` and `_`.",
	}, conffile.Verbatim)
	nanFilter = newKey(httpKeys, Key{
		Name: "hadoop.http.jmx.nan-filter.enabled", Default: "false", File: CoreDefault, In27: NotIn27,
		Doc: "`true`: `/jmx` prints 0.0 in place of NaN, which is not JSON.",
	}, conffile.Boolean)
	httpMetrics = newKey(httpKeys, Key{
		Name: "hadoop.http.metrics.enabled", Default: "true", File: CoreDefault, In27: NotIn27,
		Doc: "`/jmx` has the bean `HttpServer2-<port>`, unless `gojn.compat.release` is 2.x.",
	}, conffile.Boolean)
	metricsSession = newKey(httpKeys, Key{
		Name: "dfs.metrics.session-id",
		Doc:  "The tag SessionId of the JVM metrics in `/jmx` and `/prom`.",
	}, conffile.Text)
	prometheus = newKey(httpKeys, Key{
		Name: "hadoop.prometheus.endpoint.enabled", Default: "false", File: CoreDefault, In27: NotIn27,
		Doc: "`true` enables `/prom`, with the same metric names as the Java JournalNode.",
	}, conffile.Boolean)
	xFrameEnabled = newKey(httpKeys, Key{
		Name: "dfs.xframe.enabled", Default: "true", File: HDFSDefault, In27: NotIn27,
		Doc: "Every response has the header X-FRAME-OPTIONS, unless `gojn.compat.release` is 2.x.",
	}, conffile.Boolean)
	xFrameValue = newKey(httpKeys, Key{
		Name: "dfs.xframe.value", Default: "SAMEORIGIN", File: HDFSDefault, In27: NotIn27, ReadLater: true,
		Doc: "Its value: `DENY`, `SAMEORIGIN` or `ALLOW-FROM`.",
	}, conffile.OneOf("DENY", "SAMEORIGIN", "ALLOW-FROM"))
)

// HTTPServer is the configuration of the HTTP port. Except for Address and BindHost, it also applies to the HTTPS port.
type HTTPServer struct {
	Address  SocketAddress
	BindHost string // if non-empty, the host to listen on instead of Address.Host

	IdleTimeout          time.Duration // 0 means no timeout
	MaxRequestHeaderSize int           // in bytes; at least 1
	SocketBacklog        int           // 0 or less selects the system default
	Headers              []Header      // set on every response, overriding built-in headers; sorted by name
	FrameOptions         string        // value of the X-FRAME-OPTIONS response header; omitted if empty
	JMXNaNFilter         bool          // whether /jmx prints 0.0 instead of NaN, which is not valid JSON
	Metrics              bool          // whether /jmx includes the HTTP server's metrics (Hadoop 3.x only)
	Prometheus           bool          // whether /prom is served
	MetricsSession       string        // SessionId tag of the JVM metrics; may be empty
}

// A Header is an HTTP response header.
type Header struct{ Name, Value string }

// Listen returns the address to listen on.
func (s HTTPServer) Listen() SocketAddress { return s.Address.WithHost(s.BindHost) }

func (r *reader) httpServer() HTTPServer {
	s := HTTPServer{
		Address:              httpAddress.read(r),
		BindHost:             httpBindHost.read(r),
		IdleTimeout:          httpIdleTimeout.read(r),
		MaxRequestHeaderSize: maxRequestHeader.read(r),
		SocketBacklog:        httpBacklog.read(r),
		Headers:              r.headers(),
		FrameOptions:         xFrameValue.read(r),
		JMXNaNFilter:         nanFilter.read(r),
		Metrics:              httpMetrics.read(r) && !compat.Jetty6.In(r.release),
		Prometheus:           prometheus.read(r),
		MetricsSession:       metricsSession.read(r),
	}
	if !xFrameEnabled.read(r) {
		s.FrameOptions = ""
	}
	return s
}

var headerName = regexp.MustCompile(`^[a-zA-Z_-]+$`)

// headers returns the response headers configured by hadoop.http.header.<name>, like HttpServer2.setHeaders.
func (r *reader) headers() []Header {
	var all []Header
	httpHeader.forEachMatch(r, func(name string, key typedKey[string]) {
		if !headerName.MatchString(name) {
			r.warn(key.Key, "ignored: a header name may contain only letters, '-' and '_'")
			return
		}
		// Like Jetty, replace characters that could terminate the header line with spaces.
		text := strings.NewReplacer("\r", " ", "\n", " ", "\x00", " ").Replace(key.read(r))
		all = append(all, Header{Name: name, Value: conffile.Trim(text)})
	})
	return all
}

// Forever is a practically infinite timeout, for use with APIs in which zero does not disable the timeout.
const Forever = 10 * 365 * 24 * time.Hour

// OrForever returns d if it is positive, and Forever otherwise.
func OrForever(d time.Duration) time.Duration {
	if d <= 0 {
		return Forever
	}
	return d
}
