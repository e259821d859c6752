// Package nodeclient asks a running JournalNode over HTTP.
package nodeclient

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

	"gojn/internal/core/storage"
	"gojn/servlet"
)

// maxAnswer bounds what is read of an answer, in bytes.
const maxAnswer = 16 << 20

// ErrForbidden is wrapped by the error for an HTTP endpoint that denies access to this user or host.
var ErrForbidden = errors.New("403 Forbidden")

// Client asks one node. Each request has a connection of its own and follows no proxy and no redirect.
type Client struct {
	URL string      // such as http://jn1:8480
	TLS *tls.Config // for an https URL
	// TLSHint is added to the error if the node refuses the client certificate.
	TLSHint string
	// Identify, if not nil, adds to a request what a secure cluster needs to know the client.
	Identify func(*http.Request) error
	// Dial opens the connections; nil: a net.Dialer does.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Health gets /health, whose status is 503 if the node is degraded. Errors are those of a node that does not answer.
func (c Client) Health(ctx context.Context) (health servlet.Health, status int, err error) {
	status, err = c.getJSON(ctx, "/health", &health, func() bool { return health.Status != "" })
	return health, status, err
}

// InQuorum gets /in-quorum.
func (c Client) InQuorum(ctx context.Context) (servlet.InQuorum, error) {
	var answer servlet.InQuorum
	status, err := c.getJSON(ctx, "/in-quorum", &answer, func() bool { return answer.Reason != "" })
	if status == http.StatusNotFound {
		return answer, fmt.Errorf("not known: %s does not have /in-quorum (404 Not Found): it runs an older gojn, or the Java JournalNode", c.URL)
	}
	answer.InQuorum = answer.InQuorum && status == http.StatusOK
	return answer, err
}

// LastWriterEpoch gets from /jmx the epoch of the last writer that has started a segment of a journal on the node, 0 if none has.
// Java's node may answer with a value that is ten seconds old.
func (c Client) LastWriterEpoch(ctx context.Context, jid string) (storage.Epoch, error) {
	var bean struct{ LastWriterEpoch *storage.Epoch }
	_, err := c.Bean(ctx, "Journal-"+jid, &bean)
	switch {
	case err != nil:
		return 0, err
	case bean.LastWriterEpoch == nil || *bean.LastWriterEpoch < 0:
		return 0, fmt.Errorf("%s/jmx has no LastWriterEpoch of journal %s", c.URL, jid)
	}
	return *bean.LastWriterEpoch, nil
}

// Bean decodes the bean of /jmx with that name below Hadoop:service=JournalNode; false if there is none.
func (c Client) Bean(ctx context.Context, name string, bean any) (found bool, err error) {
	var answer struct{ Beans []json.RawMessage }
	query := url.Values{"qry": {"Hadoop:service=JournalNode,name=" + name}}.Encode()
	_, err = c.getJSON(ctx, "/jmx?"+query, &answer, func() bool {
		return answer.Beans != nil && (len(answer.Beans) == 0 || len(answer.Beans) == 1 && json.Unmarshal(answer.Beans[0], bean) == nil)
	})
	return err == nil && len(answer.Beans) == 1, err
}

// Beans decodes into a slice the beans whose names match a pattern such as Journal-*.
func (c Client) Beans(ctx context.Context, pattern string, beans any) error {
	var answer struct{ Beans json.RawMessage }
	query := url.Values{"qry": {"Hadoop:service=JournalNode,name=" + pattern}}.Encode()
	_, err := c.getJSON(ctx, "/jmx?"+query, &answer, func() bool { return json.Unmarshal(answer.Beans, beans) == nil })
	return err
}

// Segments gets /segments, which only gojn has.
func (c Client) Segments(ctx context.Context, jid string) (servlet.Segments, error) {
	var answer servlet.Segments
	_, err := c.getJSON(ctx, "/segments?jid="+url.QueryEscape(jid), &answer, func() bool { return answer.Finalized != nil })
	return answer, err
}

// Get requests a page. The caller closes the body.
func (c Client) Get(ctx context.Context, page string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URL+page, nil)
	if err != nil {
		return nil, err
	}
	var identifyErr error // most pages need no ticket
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
	if identifyErr != nil && (resp.StatusCode == http.StatusUnauthorized || resp.StatusCode == http.StatusForbidden) {
		_ = resp.Body.Close()
		return nil, fmt.Errorf("%s%s needs a ticket: %w", c.URL, req.URL.Path, identifyErr)
	}
	return resp, nil
}

// getJSON decodes a page. An answer that is not valid afterwards is an error, and so is what is not JSON.
func (c Client) getJSON(ctx context.Context, page string, answer any, valid func() bool) (status int, err error) {
	resp, err := c.Get(ctx, page)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return 0, err
	}
	if resp.StatusCode == http.StatusForbidden {
		return resp.StatusCode, fmt.Errorf("%s answers %w: this host must be in gojn.http.hosts, and the user may have to be in "+
			"dfs.cluster.administrators; without Kerberos HADOOP_USER_NAME sets the user", c.URL+page, ErrForbidden)
	}
	if err := json.Unmarshal(body, answer); err != nil || !valid() {
		return resp.StatusCode, fmt.Errorf("%s answers %s, which is not a JournalNode's answer: %.80q", c.URL+page, resp.Status, body)
	}
	return resp.StatusCode, nil
}

// withHint adds TLSHint if the node may have refused the certificate. Its TLS alert gives no reason, and the request may meet the
// closed connection before the alert.
func (c Client) withHint(err error) error {
	var op *net.OpError
	alert := errors.As(err, &op) && op.Op == "remote error"
	if c.TLSHint != "" && (alert || errors.Is(err, net.ErrClosed) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)) {
		return fmt.Errorf("%w; %s", err, c.TLSHint)
	}
	return err
}
