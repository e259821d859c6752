package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/urfave/cli/v2"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
	"gojn/internal/fault"
	"gojn/internal/security/ssl"
	"gojn/jnserver/health"
	"gojn/servlet"
)

func healthCommand() *cli.Command {
	return &cli.Command{
		Name:  "health",
		Usage: "ask the running node whether it is healthy (exit code 0) or not (1)",
		UsageText: `journalnode health [--in-quorum | --journals] [--json] [--config DIR] [-D key=value]...
   [-conf FILE]... [--url URL]... [--timeout DURATION]

The command asks the running node for /health and prints one line. The exit code is 0 if the node is healthy, and 1 if it is not, if it
does not answer, or if an argument is wrong. A container's health check can run the command without a shell.

The node is asked at dfs.journalnode.http-address, or with HTTPS_ONLY at dfs.journalnode.https-address. The node's certificate is not
checked, because the node is on this machine. With dfs.client.https.need-auth the command presents a certificate: that of
ssl.client.keystore.location if hadoop.ssl.require.client.cert is true, and otherwise the node's own, which the node's truststore must
then accept from clients.

With --url the command asks the given nodes instead. It prints a line for each node, and all must be healthy. The certificate of an https
URL is verified with the settings in ssl-client.xml.`,
		Flags: append(configFlags(),
			&cli.BoolFlag{Name: "in-quorum",
				Usage: "ask for /in-quorum instead, for rolling restarts: " +
					"the exit code is 0 if the node is in the quorum, and 1 if not or if that is unknown"},
			&cli.BoolFlag{Name: "journals",
				Usage: "let only the journals decide the exit code, not the Kerberos login or downloads; " +
					"use this in checks that restart the node"},
			&cli.StringSliceFlag{Name: "url", Usage: "ask the node at `URL`, for example http://jn1:8480"},
			jsonFlag(),
			&cli.DurationFlag{Name: "timeout", Value: 5 * time.Second,
				Usage: "wait at most `DURATION` for the answer, for example 500ms"}),
		Action: checkHealth,
	}
}

// exitUnhealthy is the exit code of a failed health check, whatever the cause. Docker expects 1 from a HEALTHCHECK
// command that fails, and reserves 2.
const exitUnhealthy = 1

// A nodeHealth is the result of checking one node. If URL is empty, Text describes an error in the arguments or the
// configuration instead.
type nodeHealth struct {
	URL  string `json:"url,omitempty"`
	OK   bool   `json:"ok"`
	Text string `json:"text"`
	// Faults lists the faults of the node and its journals. With --in-quorum it lists only the faults that keep the
	// node out of the quorum.
	Faults fault.List `json:"faults,omitempty"`
}

// checkHealth runs the health command. It queries the nodes concurrently and prints the result for each.
func checkHealth(c *cli.Context) error {
	nodes, timeout, err := healthArguments(c)
	if err != nil {
		return printHealth(c, []nodeHealth{{Text: err.Error()}})
	}
	query := func(ctx context.Context, node servlet.Client) (string, fault.List, error) {
		return queryHealth(ctx, node, c.Bool("journals"))
	}
	if c.Bool("in-quorum") {
		query = queryInQuorum
	}
	log.SetOutput(io.Discard) // net/http logs unsolicited responses to the standard logger
	results := make([]nodeHealth, len(nodes))
	var wg sync.WaitGroup
	for i, node := range nodes {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), timeout)
			defer cancel()
			text, faults, err := query(ctx, node)
			if err != nil {
				text = err.Error()
			}
			if errors.Is(err, context.DeadlineExceeded) {
				text = fmt.Sprintf("%s: no answer within %v", node.URL, timeout)
			}
			results[i] = nodeHealth{URL: node.URL, OK: err == nil, Text: text, Faults: faults}
		})
	}
	wg.Wait()
	return printHealth(c, results)
}

// printHealth prints the results. Unless all are OK, it returns an error with the exit code exitUnhealthy.
func printHealth(c *cli.Context, results []nodeHealth) error {
	prefix := map[bool]string{true: "healthy: ", false: "unhealthy: "}
	if c.Bool("in-quorum") {
		prefix = map[bool]string{true: "in quorum: ", false: "not in quorum: "}
	}
	t := &tool{Context: c}
	ok := !slices.ContainsFunc(results, func(r nodeHealth) bool { return !r.OK })
	err := t.report(map[string]any{"ok": ok, "nodes": results}, func() {
		for _, r := range results {
			if len(results) > 1 && !strings.Contains(r.Text, r.URL) {
				r.Text = r.URL + ": " + r.Text
			}
			t.linef("%s%s", prefix[r.OK], r.Text)
		}
	})
	if err != nil || !ok {
		return cli.Exit("", exitUnhealthy)
	}
	return nil
}

func healthArguments(c *cli.Context) (nodes []servlet.Client, timeout time.Duration, err error) {
	args, err := parseStrictly(c)
	if err != nil {
		return nil, 0, err
	}
	timeout = c.Duration("timeout")
	if timeout <= 0 {
		return nil, 0, fmt.Errorf("--timeout %v: not a duration above 0, such as 5s", timeout)
	}
	nodes, err = healthClients(c.StringSlice("url"), args.conf)
	return nodes, timeout, err
}

// queryHealth queries the node's /health endpoint and returns a one-line summary and the node's faults. If the node is
// unhealthy or unreachable, the error explains why. If onlyJournals is set, problems outside the journals, such as a
// failed Kerberos login, appear in the summary but do not make the node unhealthy.
func queryHealth(ctx context.Context, node servlet.Client, onlyJournals bool) (string, fault.List, error) {
	h, status, err := node.Health(ctx)
	if err != nil {
		return "", nil, err
	}
	var unused health.Node
	for _, j := range h.Journals {
		if j.Unused {
			unused.Journals = append(unused.Journals, j)
		}
	}
	h.Journals = slices.DeleteFunc(h.Journals, func(j health.Journal) bool { return j.Unused })
	// Check each journal's Status as well as its faults, because a newer gojn node may report a journal as degraded for
	// a reason that this version does not know.
	degraded := func(j health.Journal) bool { return j.Status == "degraded" }
	journalsHealthy := h.JournalsOK() && !slices.ContainsFunc(h.Journals, degraded)
	excused := onlyJournals && journalsHealthy && len(h.Problems()) > 0
	ok := (status == http.StatusOK && h.Status == "ok") || excused
	var text string
	switch {
	case !ok:
		text = fmt.Sprintf("%s (%d %s): %s", h.Status, status, http.StatusText(status), joinReasons(faultsOf(h).Texts()))
	case !h.Ready:
		return "", nil, errors.New("not ready: it is not accepting RPC calls")
	case len(h.Journals) == 1:
		text = "1 journal in order"
	default:
		text = fmt.Sprintf("%d journals in order", len(h.Journals))
	}
	if excused {
		text += "; " + joinReasons(h.Problems())
	}
	var notWriting []string
	for _, j := range h.Journals {
		if j.NotWriting != "" {
			notWriting = append(notWriting, j.JournalID+": "+j.NotWriting)
		}
	}
	if len(notWriting) > 0 {
		text += "; not receiving the active NameNode's edits: " + joinReasons(notWriting)
	}
	if faults := faultsOf(unused).Texts(); len(faults) > 0 {
		text += "; faults of journals that no NameNode uses: " + joinReasons(faults)
	}
	if len(h.Asked) > 0 {
		text += "; clients requested journals that this node does not have: " + joinReasons(h.Asked)
	}
	if !ok {
		err = errors.New(text)
	}
	return text, faultsOf(h), err
}

// faultsOf returns the faults of the journals in h, each prefixed with its journal's name, followed by the faults of
// the node itself.
func faultsOf(h health.Node) (list fault.List) {
	for _, j := range h.Journals {
		for _, f := range j.Faults {
			if f.Kind != fault.SegmentDenied { // It is among the node's faults too.
				f.Text = j.JournalID + ": " + f.Text
				list = append(list, f)
			}
		}
	}
	return append(list, h.AllFaults()...)
}

// joinReasons joins reasons with semicolons, limiting both their number and the length of each.
func joinReasons(reasons []string) string {
	const maxReasons, maxLength = 20, 1 << 10
	var list []string
	for _, text := range reasons[:min(maxReasons, len(reasons))] {
		if len(text) > maxLength {
			text = strings.ToValidUTF8(text[:maxLength], "") + "..."
		}
		list = append(list, text)
	}
	if len(reasons) > maxReasons {
		list = append(list, fmt.Sprintf("and %d more", len(reasons)-maxReasons))
	}
	return strings.Join(list, "; ")
}

func queryInQuorum(ctx context.Context, node servlet.Client) (_ string, faults fault.List, _ error) {
	q, err := node.InQuorum(ctx)
	if err == nil && !q.InQuorum {
		err = errors.New(q.Reason)
	}
	for _, j := range q.Journals {
		if j.Kind != "" {
			faults = append(faults, fault.Fault{Kind: j.Kind, Text: j.JournalID + ": " + j.Reason})
		}
	}
	return q.Reason, faults, err
}

// printable returns text as a single line that is safe to print on a terminal. It replaces white space with plain
// spaces and escapes control and bidirectional formatting characters, because names and messages may come from
// untrusted clients.
func printable(text string) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case strconv.IsPrint(r):
			b.WriteRune(r)
		case unicode.IsSpace(r):
			b.WriteByte(' ')
		default:
			escaped := strconv.QuoteRune(r)
			b.WriteString(escaped[1 : len(escaped)-1])
		}
	}
	return b.String()
}

// healthClients returns a client for each of urls, or for the local node if urls is empty. It reads the configuration
// only for the local node and for https URLs.
func healthClients(urls []string, o hadoopconf.Options) ([]servlet.Client, error) {
	if len(urls) == 0 {
		settings, err := readClientSettings(o)
		if err != nil {
			return nil, err
		}
		var own servlet.Client
		own.URL, err = configuredURL(settings)
		if err == nil && strings.HasPrefix(own.URL, "https:") {
			own.TLS, own.TLSHint, err = localTLS(settings, o)
		}
		return []servlet.Client{own}, err
	}
	var nodes []servlet.Client
	var client *ssl.NodeClient
	for _, text := range urls {
		base, err := parseNodeURL(text)
		if err != nil {
			return nil, fmt.Errorf("--url %s: %w", text, err)
		}
		node := servlet.Client{URL: base}
		if u, err := url.Parse(base); err == nil && u.Scheme == "https" {
			if client == nil {
				settings, err := readClientSettings(o)
				if err != nil {
					return nil, err
				}
				client = ssl.NewNodeClient(settings.HTTPSClient, slog.New(slog.DiscardHandler))
			}
			if node.TLS, err = client.Config(context.Background(), u.Hostname()); err != nil {
				return nil, err
			}
		}
		nodes = append(nodes, node)
	}
	return nodes, nil
}

// localTLS returns the TLS configuration for querying the local node; see ssl.ForLocalNode. The files ssl-client.xml
// and ssl-server.xml are needed only to present a client certificate, so a failure to read them is reported only if a
// required certificate is unavailable.
func localTLS(settings *hadoopconf.JournalNode, o hadoopconf.Options) (config *tls.Config, hint string, err error) {
	config, hint, err = ssl.ForLocalNode(settings)
	if err != nil || (settings.HTTPS.NeedClientAuth && len(config.Certificates) == 0) {
		_, fileErr := daemon.ReadSettings(o)
		err = errors.Join(err, fileErr)
	}
	return config, hint, err
}

// parseNodeURL validates a value of --url and returns its scheme and host as a base URL. The default scheme is http.
func parseNodeURL(text string) (string, error) {
	invalid := errors.New("must be http://host:port or https://host:port")
	if _, _, err := net.SplitHostPort(text); err == nil && !strings.Contains(text, "://") {
		text = "http://" + text
	}
	u, err := url.Parse(text)
	if err != nil {
		return "", invalid
	}
	path := strings.TrimSuffix(u.Path, "/")
	validScheme := u.Scheme == "http" || u.Scheme == "https"
	validPath := path == "" || path == "/health"
	if !validScheme || !validPath || u.Host == "" || u.User != nil || u.RawQuery != "" {
		return "", invalid
	}
	return u.Scheme + "://" + u.Host, nil
}

// configuredURL returns the base URL at which a node with these settings can be reached from its own host. It uses
// HTTPS only if HTTP is disabled.
func configuredURL(settings *hadoopconf.JournalNode) (string, error) {
	scheme, address := "http", settings.HTTP.Listen()
	if !settings.HTTPPolicy.HTTP() {
		scheme, address = "https", settings.HTTPS.Listen()
	}
	if address.Port == 0 {
		return "", fmt.Errorf("dfs.journalnode.%s-address has port 0, so the port is not known; specify it with --url", scheme)
	}
	// 127.0.0.1 also works for the IPv6 wildcard address, because net.Listen then accepts IPv4 too if the host has it.
	ip, err := netip.ParseAddr(address.Host)
	if address.Host == "" || (err == nil && ip.IsUnspecified()) {
		address.Host = "127.0.0.1"
	}
	return scheme + "://" + address.String(), nil
}
