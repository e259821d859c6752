package servlet

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestLastWriterEpoch: the epoch is read from the journal's bean, and a response without a valid epoch is an error
// rather than 0.
func TestLastWriterEpoch(t *testing.T) {
	for _, c := range []struct {
		status int
		body   string
		epoch  uint64
		want   string // part of the error
	}{
		{200, `{"beans":[{"name":"x","LastWriterEpoch":7}]}`, 7, ""},
		{200, `{"beans":[{"name":"x","LastWriterEpoch":0}]}`, 0, ""},
		{200, `{"beans":[{"name":"x"}]}`, 0, "no valid LastWriterEpoch"},
		{200, `{"beans":[{"LastWriterEpoch":-1}]}`, 0, "no valid LastWriterEpoch"},
		{200, `{"beans":[]}`, 0, "no valid LastWriterEpoch"},
		{401, `<html>Authentication required`, 0, "401 Unauthorized"},
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/jmx" || r.URL.Query().Get("qry") != "Hadoop:service=JournalNode,name=Journal-ns 1" {
				t.Errorf("asked for %s", r.URL)
			}
			w.WriteHeader(c.status)
			_, _ = fmt.Fprint(w, c.body)
		}))
		epoch, err := Client{URL: s.URL}.LastWriterEpoch(t.Context(), "ns 1")
		s.Close()
		if uint64(epoch) != c.epoch || (err != nil) != (c.want != "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %d, %v, want %d, %q", c.body, epoch, err, c.epoch, c.want)
		}
	}
}
