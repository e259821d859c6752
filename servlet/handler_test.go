package servlet_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/base/jmx"
	"gojn/internal/fault"
	"gojn/jnserver/health"
	"gojn/servlet"
	"gojn/storage"
)

// TestHealth: /health returns 503 if a journal is degraded, but /readyz does so only if the node does not accept RPCs.
func TestHealth(t *testing.T) {
	good := health.Journal{JournalID: "ns1", Formatted: true}
	one := func(kind fault.Kind) fault.List { return fault.List{{Kind: kind, Text: "why"}} }
	damaged := health.Journal{JournalID: "ns2", Formatted: true, Faults: one(fault.OpenDamaged), DamagedSegments: []health.DamagedSegment{
		{Name: "edits_inprogress_0000000000000000016", Reason: "no space left"}}}
	for name, c := range map[string]struct {
		health        health.Node
		status, ready int
		want          string
	}{
		"empty": {health.Node{Ready: true}, 200, 200, `{"status":"ok","ready":true,"journals":[]}`},
		"good": {health.Node{Ready: true, Journals: []health.Journal{good, {JournalID: "new"}}}, 200, 200,
			`{"status":"ok","ready":true,"journals":[{"jid":"ns1","status":"ok","formatted":true,"writing":false,"writerError":""},{"jid":"new","status":"ok","formatted":false,"writing":false,"writerError":""}]}`},
		"damaged": {health.Node{Ready: true, Journals: []health.Journal{good, damaged}}, 503, 200,
			`{"status":"degraded","ready":true,"journals":[{"jid":"ns1","status":"ok","formatted":true,"writing":false,"writerError":""},` +
				`{"jid":"ns2","status":"degraded","formatted":true,"faults":[{"kind":"openSegmentDamaged","text":"why"}],` +
				`"damagedSegments":[{"name":"edits_inprogress_0000000000000000016",` +
				`"reason":"no space left"}],"writing":false,"writerError":""}]}`},
		"full": {health.Node{Ready: true, Journals: []health.Journal{{JournalID: "a", Formatted: true, SpaceError: "full", Faults: one(fault.DiskFull),
			Space: &health.Space{FreeBytes: 1, TotalBytes: 2, FreeInodes: 3, ReserveBytes: 4, AsOf: time.UnixMilli(5).UTC()}}}}, 503, 200,
			`{"status":"degraded","ready":true,"journals":[{"jid":"a","status":"degraded","formatted":true,"faults":[{"kind":"diskFull","text":"why"}],` +
				`"spaceError":"full",` +
				`"space":{"freeBytes":1,"totalBytes":2,"freeInodes":3,"reserveBytes":4,"asOf":"1970-01-01T00:00:00.005Z"},"writing":false,"writerError":""}]}`},
		"writing": {health.Node{Ready: true, Asked: []string{"x"}, Journals: []health.Journal{
			{JournalID: "a", Formatted: true, Writing: true, WritingSegment: new(storage.TxID), WritingSince: time.UnixMilli(5)},
			{JournalID: "b", Formatted: true, NotWriting: "the next roll begins"}}}, 200, 200,
			`{"status":"ok","ready":true,"journals":[{"jid":"a","status":"ok","formatted":true,"writing":true,"writingSegment":0,` +
				`"writingSince":"1970-01-01T00:00:00.005Z","writerError":""},{"jid":"b","status":"ok","formatted":true,"writing":false,` +
				`"notWriting":"the next roll begins","writerError":""}],"asked":["x"]}`},
		"refused": {health.Node{Ready: true, Journals: []health.Journal{{JournalID: "a", Formatted: true, WriterError: "read-only",
			Faults: one(fault.RefusedWriter),
			Refused: []health.Refusal{{Call: "journal", Kind: health.OtherRefusal, Reason: "r", Client: "10.0.0.1", Count: 2,
				Last: time.UnixMilli(5).UTC()}}}}}, 503, 200,
			`{"status":"degraded","ready":true,"journals":[{"jid":"a","status":"degraded","formatted":true,` +
				`"faults":[{"kind":"refusedWriter","text":"why"}],"writing":false,` +
				`"writerError":"read-only","refused":[{"call":"journal","kind":"other","reason":"r","client":"10.0.0.1","count":2,` +
				`"last":"1970-01-01T00:00:00.005Z"}]}]}`},
		"open": {health.Node{Journals: []health.Journal{{JournalID: "a", OpenError: "no permission", Faults: one(fault.NoAccess)}}}, 503, 503,
			`{"status":"degraded","ready":false,"journals":[{"jid":"a","status":"degraded","formatted":false,` +
				`"faults":[{"kind":"noAccess","text":"why"}],"openError":"no permission","writing":false,"writerError":""}]}`},
	} {
		base := serve(t, servlet.Config{Journals: &journals{}, Health: func(string) health.Node { return c.health }})
		got := get(t, base+"/health")
		var have, want any
		if err := json.Unmarshal(got.body, &have); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal([]byte(c.want), &want); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, have); diff != "" || got.status != c.status || c.health.OK() != (c.status == 200) {
			t.Errorf("%s: %d %s", name, got.status, diff)
		}
		if r := get(t, base+"/readyz"); r.status != c.ready {
			t.Errorf("%s: readyz %d", name, r.status)
		}
		if l := get(t, base+"/livez"); l.status != 200 {
			t.Errorf("%s: livez %d", name, l.status)
		}
	}
}

// TestProbes: the endpoints that monitoring systems use as probes return a status below 400.
func TestProbes(t *testing.T) {
	for _, release := range []servlet.Release{servlet.Hadoop27, servlet.Hadoop34} {
		base := serve(t, servlet.Config{Journals: &journals{}, Release: release})
		for _, url := range []string{"/", "/jmx", "/index.html", "/journalnode.html"} {
			if got := get(t, base+url); got.status >= 400 {
				t.Errorf("%v %s: %d", release, url, got.status)
			}
		}
	}
}

// TestUnsupportedEndpoints: unsupported endpoints return 404 with an explanation, and unknown paths return a plain 404.
func TestUnsupportedEndpoints(t *testing.T) {
	base := serve(t, servlet.Config{Journals: &journals{}})
	for _, url := range []string{"/metrics", "/prof"} {
		got := get(t, base+url)
		if name := strings.TrimSuffix(url, "/") + " is not supported"; got.status != 404 || !strings.Contains(string(got.body), name) {
			t.Errorf("%s: %d %s", url, got.status, got.body)
		}
	}
	for _, url := range []string{"/nosuch", "/getJournal/", "//getJournal?jid=ns1", "/GETJOURNAL", "/jmx/", "/index.html/.."} {
		got := get(t, base+url)
		if got.status != 404 || !strings.Contains(string(got.body), "<title>Error 404 Not Found</title>") {
			t.Errorf("%s: %d %s", url, got.status, got.body)
		}
	}
}

// TestFilterNaN: hadoop.http.jmx.nan-filter.enabled prints 0.0 in place of NaN.
func TestFilterNaN(t *testing.T) {
	zero := 0.0
	beans := func() []jmx.Bean {
		return []jmx.Bean{{Name: "d:k=v", ModelerType: "m", Attrs: []jmx.Attr{{Name: "A", Value: zero / zero}}}}
	}
	for filter, want := range map[bool]string{false: `"A" : NaN`, true: `"A" : 0.0`} {
		base := serve(t, servlet.Config{Journals: &journals{}, Beans: beans, FilterNaN: filter})
		if got := get(t, base+"/jmx"); !strings.Contains(string(got.body), want) {
			t.Errorf("%v: %s", filter, got.body)
		}
	}
}

// TestBadQuery: a query that cannot be decoded is refused.
func TestBadQuery(t *testing.T) {
	base := serve(t, servlet.Config{Journals: &journals{}, Conf: sampleConf})
	for _, url := range []string{"/jmx?qry=%zz", "/conf?name=%zz", "/getJournal?%zz"} {
		if got := get(t, base+url); got.status != http.StatusBadRequest {
			t.Errorf("%s: %d", url, got.status)
		}
	}
}
