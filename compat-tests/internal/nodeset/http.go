package nodeset

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"testing"

	"gojn/compat-tests/hadoop"
)

// MustGetBody returns the response body for path, and fails the test unless the status is 200.
func MustGetBody(t *testing.T, ctx context.Context, j *hadoop.JournalNode, path string) string {
	t.Helper()
	resp, err := http.DefaultClient.Do(must(http.NewRequestWithContext(ctx, http.MethodGet, "http://"+j.HTTP+path, nil))(t))
	check(t, err)
	defer resp.Body.Close()
	body := must(io.ReadAll(resp.Body))(t)
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("%s of %s: %s", path, j.Name, resp.Status)
	}
	return string(body)
}

// BeansNamed returns the beans in the node's /jmx that match name.
func BeansNamed(t *testing.T, ctx context.Context, j *hadoop.JournalNode, name string) []map[string]any {
	t.Helper()
	var page struct{ Beans []map[string]any }
	check(t, json.Unmarshal([]byte(MustGetBody(t, ctx, j, "/jmx?qry="+name)), &page))
	return page.Beans
}

// PeerDownloadProblem returns "" if /health reports working downloads from at least the given number of peers and no
// failures. Otherwise it describes the problem.
func PeerDownloadProblem(t *testing.T, node *hadoop.JournalNode, others int) string {
	t.Helper()
	resp, err := http.Get("http://" + node.HTTP + "/health")
	check(t, err)
	defer resp.Body.Close()
	var health struct {
		Downloads []struct{ Node, Error string }
	}
	check(t, json.NewDecoder(resp.Body).Decode(&health))
	good := 0
	for _, d := range health.Downloads {
		if d.Error != "" { // The peer was down, and the node retries in a minute.
			return fmt.Sprintf("%s cannot fetch from %s: %s", node.Name, d.Node, d.Error)
		}
		good++
	}
	if good < others {
		return fmt.Sprintf("%d of %d", good, others)
	}
	return ""
}
