package main

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"gojn/internal/testing/nodetest"
)

// A proxiedNode is a node whose HTTP port is behind a reverse proxy.
type proxiedNode struct {
	rpc                string
	healthRequests     atomic.Int32 // number of requests for /health
	failJournalListing atomic.Bool  // if set, JMX queries for journals other than ns0 fail
}

func startProxiedNode(t *testing.T) *proxiedNode {
	listener := nodetest.Listen(t)
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	n := &proxiedNode{rpc: launch(t, nil, nodetest.Defines(nodetest.With(nodetest.Loopback(t.TempDir()),
		"dfs.journalnode.http-address", listener.Addr().String(), "dfs.journalnode.http-bind-host", "127.0.0.2"))...).awaitReady().rpc}
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "127.0.0.2:" + port})
	proxy.Transport, proxy.ErrorHandler = &http.Transport{DisableKeepAlives: true}, func(http.ResponseWriter, *http.Request, error) {}
	go func() {
		_ = http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.RequestURI() == "/health" {
				n.healthRequests.Add(1)
			}
			if bean := r.FormValue("qry"); n.failJournalListing.Load() && strings.Contains(bean, "Journal-") && !strings.HasSuffix(bean, "-ns0") {
				w.WriteHeader(http.StatusGatewayTimeout)
				return
			}
			proxy.ServeHTTP(w, r)
		}))
	}()
	return n
}

// TestSafeToRestart_UnconfiguredJournals: safe-to-restart considers journals that the site files do not list, and
// answers no if it cannot list the journals of another node. The number of /health requests does not grow with the
// number of journals.
func TestSafeToRestart_UnconfiguredJournals(t *testing.T) {
	nodes := []*proxiedNode{startProxiedNode(t), startProxiedNode(t), startProxiedNode(t)}
	want := func(answer string) {
		t.Helper()
		list := fmt.Sprintf("-Ddfs.namenode.shared.edits.dir=qjournal://%s;%s;%s/ns0", nodes[0].rpc, nodes[1].rpc, nodes[2].rpc)
		if out, _ := exec.Command(executable, "safe-to-restart", "--timeout", "1m", list, nodes[0].rpc).Output(); !strings.HasPrefix(string(out), answer) {
			t.Errorf("want %q: %s", answer, out)
		}
	}
	for _, n := range nodes {
		nodetest.Dial(t, n.rpc, "ns0").Write(1, 10)
		nodetest.Must(t, nodetest.Dial(t, n.rpc, "idle").Format())
	}
	for i, answer := range []string{"yes: ", "no: ns0: the journals of " + nodes[1].rpc} {
		nodes[i].failJournalListing.Store(true)
		want(answer)
		nodes[i].failJournalListing.Store(false)
	}

	journals := 12
	if os.Getenv("COMPAT_LONG") != "" {
		journals = 120
	}
	for i := 1; i <= journals; i++ {
		for k, n := range nodes {
			if i < journals || k < 2 {
				nodetest.Dial(t, n.rpc, fmt.Sprint("ns", i)).Write(1, 10)
			}
		}
	}
	nodes[0].healthRequests.Store(0)
	want(fmt.Sprintf("no: ns%d: the active NameNode would abort", journals))
	if fetches := nodes[0].healthRequests.Load(); fetches > 4 {
		t.Errorf("/health was fetched %d times", fetches)
	}
}
