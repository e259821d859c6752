package servlet

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"syscall"
	"time"

	"gojn/jnserver/health"
	"gojn/storage"
)

// maxResponseSize is the maximum number of bytes read from a JSON response.
const maxResponseSize = 16 << 20

// ErrForbidden is wrapped by the error for an HTTP endpoint that denies access to this user or host.
var ErrForbidden = errors.New("403 Forbidden")

// A Client queries one node. It opens a new connection for each request, uses no proxy, and follows no redirects.
type Client struct {
	URL string      // such as http://jn1:8480
	TLS *tls.Config // for an https URL
	// TLSHint is appended to the error if the node may have rejected the client certificate.
	TLSHint string
	// Identify, if not nil, adds the client's credentials to a request.
	Identify func(*http.Request) error
	// Dial opens connections. If it is nil, a net.Dialer is used.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// ServerTime, if not nil, receives the Date header of each response. The client must then not be used concurrently.
	ServerTime *time.Time
}

// Health fetches /health. A degraded node responds with status 503, which is not treated as an error.
func (c Client) Health(ctx context.Context) (node health.Node, status int, err error) {
	return c.getHealth(ctx, "/health")
}

// HealthOf is like Health, for a caller that needs only one journal.
func (c Client) HealthOf(ctx context.Context, jid string) (node health.Node, status int, err error) {
	return c.getHealth(ctx, "/health?jid="+url.QueryEscape(jid))
}

func (c Client) getHealth(ctx context.Context, path string) (node health.Node, status int, err error) {
	status, err = c.getJSON(ctx, path, &node, func() bool { return node.Status != "" })
	return node, status, err
}

// InQuorum fetches /in-quorum.
func (c Client) InQuorum(ctx context.Context) (InQuorum, error) {
	var result InQuorum
	status, err := c.getJSON(ctx, "/in-quorum", &result, func() bool { return result.Reason != "" })
	if status == http.StatusNotFound {
		return result, fmt.Errorf("cannot tell whether the node is in the quorum: %s has no /in-quorum (404 Not Found): "+
			"it runs the Java JournalNode", c.URL)
	}
	result.InQuorum = result.InQuorum && status == http.StatusOK
	return result, err
}

// LastWriterEpoch fetches from /jmx the epoch of the last writer that started a segment of the journal on the node, or
// 0 if none has. A Java JournalNode's value may be up to ten seconds old.
func (c Client) LastWriterEpoch(ctx context.Context, jid string) (storage.Epoch, error) {
	var bean struct{ LastWriterEpoch *storage.Epoch }
	_, err := c.Bean(ctx, "Journal-"+jid, &bean)
	switch {
	case err != nil:
		return 0, err
	case bean.LastWriterEpoch == nil || *bean.LastWriterEpoch < 0:
		return 0, fmt.Errorf("%s/jmx reports no valid LastWriterEpoch for journal %s", c.URL, jid)
	}
	return *bean.LastWriterEpoch, nil
}

// Bean fetches the named bean of Hadoop:service=JournalNode from /jmx, decodes it into bean, and reports whether it
// exists.
func (c Client) Bean(ctx context.Context, name string, bean any) (found bool, err error) {
	var result struct{ Beans []json.RawMessage }
	query := url.Values{"qry": {"Hadoop:service=JournalNode,name=" + name}}.Encode()
	_, err = c.getJSON(ctx, "/jmx?"+query, &result, func() bool {
		if len(result.Beans) == 0 {
			return result.Beans != nil
		}
		return len(result.Beans) == 1 && json.Unmarshal(result.Beans[0], bean) == nil
	})
	return err == nil && len(result.Beans) == 1, err
}

// Beans fetches the beans whose names match a pattern such as Journal-*, and decodes them into the slice that beans
// points to.
func (c Client) Beans(ctx context.Context, pattern string, beans any) error {
	var result struct{ Beans json.RawMessage }
	query := url.Values{"qry": {"Hadoop:service=JournalNode,name=" + pattern}}.Encode()
	_, err := c.getJSON(ctx, "/jmx?"+query, &result, func() bool { return json.Unmarshal(result.Beans, beans) == nil })
	return err
}

// Segments fetches /segments, which only gojn nodes serve.
func (c Client) Segments(ctx context.Context, jid string) (Segments, error) {
	var result Segments
	_, err := c.getJSON(ctx, "/segments?jid="+url.QueryEscape(jid), &result, func() bool { return result.Finalized != nil })
	return result, err
}

// Get sends a GET request for the given path and query. The caller must close the response body.
func (c Client) Get(ctx context.Context, path string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URL+path, nil)
	if err != nil {
		return nil, err
	}
	var identifyErr error // reported only if access is denied, since most endpoints need no Kerberos ticket
	if c.Identify != nil {
		identifyErr = c.Identify(req)
	}
	client := http.Client{
		Transport:     &http.Transport{DisableKeepAlives: true, TLSClientConfig: c.TLS, DialContext: c.Dial},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, c.withHint(err)
	}
	if c.ServerTime != nil {
		*c.ServerTime, _ = http.ParseTime(resp.Header.Get("Date")) // The zero time stands for a missing header.
	}
	if identifyErr != nil && (resp.StatusCode == http.StatusUnauthorized || resp.StatusCode == http.StatusForbidden) {
		_ = resp.Body.Close()
		return nil, fmt.Errorf("%s%s needs a Kerberos ticket: %w", c.URL, req.URL.Path, identifyErr)
	}
	return resp, nil
}

// getJSON fetches a path and decodes the response as JSON. It returns an error if decoding fails, or if valid then
// returns false.
func (c Client) getJSON(ctx context.Context, path string, result any, valid func() bool) (status int, err error) {
	resp, err := c.Get(ctx, path)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseSize))
	if err != nil {
		return 0, err
	}
	if resp.StatusCode == http.StatusForbidden {
		return resp.StatusCode, fmt.Errorf("%s answers %w: check that this host is in gojn.http.hosts, "+
			"and that the user is in dfs.cluster.administrators (without Kerberos, HADOOP_USER_NAME sets the user)",
			c.URL+path, ErrForbidden)
	}
	if err := json.Unmarshal(body, result); err != nil || !valid() {
		return resp.StatusCode, fmt.Errorf("%s answers %s, but does not seem to be a JournalNode: %.80q", c.URL+path, resp.Status, body)
	}
	return resp.StatusCode, nil
}

// withHint appends TLSHint to err if the node may have rejected the client certificate. That cannot be known for
// certain: the TLS alert gives no reason, and the request may fail on the closed connection before the alert is read.
func (c Client) withHint(err error) error {
	var op *net.OpError
	alert := errors.As(err, &op) && op.Op == "remote error"
	closed := errors.Is(err, net.ErrClosed) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	if c.TLSHint != "" && (alert || closed) {
		return fmt.Errorf("%w; %s", err, c.TLSHint)
	}
	return err
}
