package servlet_test

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/html"

	"gojn/internal/fault"
	"gojn/jnserver/health"
	"gojn/servlet"
	"gojn/storage"
)

var pageTime = time.Date(2026, 12, 21, 21, 4, 11, 0, time.UTC)

type pageClock struct{ fakeClock }

func (*pageClock) Now() time.Time { return pageTime }

// sampleJournal holds one journal's entries in Health, InQuorum and Page.
type sampleJournal struct {
	health   health.Journal
	inQuorum servlet.JournalInQuorum
	details  servlet.PageJournal
}

// goodJournal returns a healthy journal that is receiving edits.
func goodJournal(jid string) sampleJournal {
	first := int64(4812332)
	var syncs []servlet.SyncMinute
	for i := range 60 {
		median := time.Duration(380+(i*37)%90) * time.Microsecond
		most := median * time.Duration(4+(i*i)%7)
		if i == 23 {
			most = 240 * time.Millisecond
		}
		syncs = append(syncs, servlet.SyncMinute{Ends: pageTime.Add(time.Duration(i-59) * time.Minute), Median: median, Most: most})
	}
	return sampleJournal{health.Journal{JournalID: jid, Formatted: true, Writing: true, WritingSegment: new(storage.TxID(first)),
		Space: &health.Space{FreeBytes: 71 << 30, TotalBytes: 100 << 30, FreeInodes: 6e6}},
		servlet.JournalInQuorum{JournalID: jid, InQuorum: true, Reason: "the active NameNode's segment 4812332 is open here"},
		servlet.PageJournal{Promised: 12, WriterEpoch: 12, Writer: "10.20.0.11", LastTxID: 4812790, LastWrite: pageTime.Add(-time.Second),
			Segments: []servlet.SegmentRange{{State: servlet.Finalized, First: 3801122, Last: 4812331, Segments: 712},
				{State: servlet.InProgress, First: 4812332, Last: 4812790, Segments: 1}},
			Syncs: syncs,
			Peers: []servlet.PeerProgress{
				{Node: "jn2.example.com:8485", Asked: pageTime.Add(-20 * time.Second), Formatted: true, LastTxID: 4812713},
				{Node: "jn3.example.com:8485", Asked: pageTime.Add(-20 * time.Second), Formatted: true, LastTxID: 4812790}}}}
}

// addJournal adds a journal to p and updates p.InQuorum to match.
func addJournal(p *servlet.Page, s sampleJournal) {
	h, q, j := s.health, s.inQuorum, s.details
	p.Health.Journals = append(p.Health.Journals, h)
	p.InQuorum.Journals = append(p.InQuorum.Journals, q)
	p.InQuorum.InQuorum = p.InQuorum.InQuorum && q.InQuorum
	if !q.InQuorum || p.InQuorum.Reason == "" {
		p.InQuorum.Reason = q.JournalID + ": " + q.Reason
	}
	p.Journals[h.JournalID] = j
}

func emptyPage() servlet.Page {
	return servlet.Page{Address: "jn1.example.com:8485", Version: "1.2", Started: pageTime.Add(-100 * time.Hour),
		Health: health.Node{Ready: true}, InQuorum: servlet.InQuorum{InQuorum: true}, Journals: map[string]servlet.PageJournal{},
		CertificateEnds: pageTime.Add(200 * 24 * time.Hour)}
}

const hostile = "\"><script>alert(1)</script>'\u202e{{.}}\x00"

// samplePages returns the node states for which the status page is tested, keyed by name.
func samplePages() map[string]servlet.Page {
	healthy := emptyPage()
	addJournal(&healthy, goodJournal("ns1"))

	degraded := emptyPage()
	degraded.Warnings = []string{"dfs.journalnode.edits.dir.perm = '755' (hdfs-site.xml:12): others may read the edits"}
	degraded.CertificateEnds, degraded.CertificateSoon, degraded.DiskFullSoon = pageTime.Add(12*24*time.Hour), true, true
	s := goodJournal("prod")
	h, j := &s.health, &s.details
	h.Writing, h.WritingSegment = false, nil
	h.Space = &health.Space{FreeBytes: 3 << 20, TotalBytes: 100 << 30}
	h.AddFault(fault.DiskFull, errors.New("the disk is full: journal was refused: no space left on device. "+
		"Make room on the file system of /data/jn/prod: the next segment finds it, without a restart"))
	h.DamagedSegments = []health.DamagedSegment{{Name: "edits_0000000000004801100-0000000000004801822", Reason: "edits_0000000000004801100-0000000000004801822 is damaged " +
		"at offset 4711, after txid 4801145: the checksum is wrong"}}
	h.AddFault(fault.Damaged, errors.New(h.DamagedSegments[0].Name+": "+h.DamagedSegments[0].Reason))
	h.Sync = &health.Sync{MissingSegments: 2}
	s.inQuorum = servlet.JournalInQuorum{JournalID: "prod", Reason: "the active NameNode sends heartbeats instead of edits; it writes here again after its next roll; " +
		"jn2.example.com:8485 may have the active NameNode's segment open"}
	j.Lag = 1318
	j.Segments = []servlet.SegmentRange{{State: servlet.Finalized, First: 3801122, Last: 4500000, Segments: 500},
		{State: servlet.Missing, First: 4500001, Last: 4520000}, {State: servlet.Finalized, First: 4520001, Last: 4801099, Segments: 122},
		{State: servlet.Damaged, First: 4801100, Last: 4801822, Segments: 1}, {State: servlet.InProgress, First: 4801823, Last: 4802000, Segments: 1},
		{State: servlet.Missing, First: 4802001, Last: 4803318}}
	j.Syncs = j.Syncs[:40]
	j.Peers[0].Behind = -1318
	j.Peers[1] = servlet.PeerProgress{Node: "jn3.example.com:8485", Asked: pageTime.Add(-50 * time.Second),
		Error: "JournalNode jn3.example.com:8485: getJournalState: dial tcp 10.20.0.3:8485: connect: connection refused"}
	addJournal(&degraded, s)

	unformatted := emptyPage()
	addJournal(&unformatted, sampleJournal{health: health.Journal{JournalID: "ns1", NotWriting: "it is not formatted here"},
		inQuorum: servlet.JournalInQuorum{JournalID: "ns1", InQuorum: true, Reason: "no NameNode is writing: 3 of 3 nodes have no segment open"}})
	delete(unformatted.Journals, "ns1")

	none := emptyPage()
	none.InQuorum.Reason = "this node has no journals, and no NameNode has written to it"

	hundred := emptyPage()
	for i := range 100 {
		s := goodJournal(fmt.Sprintf("ns%d", i))
		switch i {
		case 17:
			s.health.VoteError = s.health.AddFault(fault.Wiped, errors.New("it does not know what it has promised"))
		case 42:
			s.health.Writing, s.inQuorum.InQuorum, s.inQuorum.Reason = false, false, "the writer has left"
		case 77:
			s.details.Lag = 12
		}
		addJournal(&hundred, s)
	}

	bad := emptyPage()
	bad.Address, bad.Version, bad.Warnings = hostile, hostile, []string{hostile}
	for i := range 2 {
		s := goodJournal(strings.Repeat(hostile, 6) + fmt.Sprint(i))
		s.health.VoteError, s.inQuorum.Reason, s.inQuorum.InQuorum = strings.Repeat(hostile, 1000), strings.Repeat("x", 5000), false
		s.details.Writer, s.details.Peers[0].Node, s.details.Peers[1].Error = hostile, strings.Repeat("w", 255), hostile
		addJournal(&bad, s)
	}
	return map[string]servlet.Page{"healthy": healthy, "degraded": degraded, "unformatted": unformatted, "none": none, "hundred": hundred, "hostile": bad}
}

func servePage(t *testing.T, p servlet.Page) string {
	t.Helper()
	return serve(t, servlet.Config{Journals: &journals{}, Clock: &pageClock{}, Page: func() servlet.Page { return p }, Conf: sampleConf, Prometheus: true})
}

// TestPage: the status page shows whether the node is in the quorum, followed by its journals, with problems first.
func TestPage(t *testing.T) {
	for name, want := range map[string][]string{
		"healthy": {"Takes part in the quorum", "The active NameNode's segment 4812332 is open here", "71 GiB", "4812790", "10.20.0.11",
			"712 finalized; in progress from 4812332.", "Highest: 240 ms at 20:28", "jn2.example.com:8485", "up to date"},
		"degraded": {"Does not take part in the quorum", "The active NameNode sends heartbeats", "Degraded: low disk space, damaged segment", "3.0 MiB", "The disk is full", "at offset 4711",
			"missing 4500001–4520000, 4802001–4803318; damaged 4801100–4801822", "2 segments to be fetched", "1318 ahead", "connection refused", "others may read"},
		"unformatted": {"Ready for a NameNode", "No NameNode is writing: 3 of 3 nodes", "It is not formatted here"},
		"none":        {"No journals yet", "This node has no journals, and no NameNode has written to it"},
		"hundred":     {"Not in the quorum for 1 of 100 journals", "Degraded: 1 of 100 journals", "ns17", "does not vote", "ns42", "not in the quorum", "ns77", "lagging", "ns0"},
	} {
		got := get(t, servePage(t, samplePages()[name])+"/")
		rest := textOf(t, got.body)
		for _, part := range want {
			_, after, found := strings.Cut(rest, part)
			if !found {
				t.Errorf("%s: no %q in the rest of the page: %s", name, part, rest)
				break
			}
			rest = after
		}
		t.Logf("%s: %d bytes", name, len(got.body))
	}
}

// textOf returns the visible text of an HTML page.
func textOf(t *testing.T, body []byte) string {
	t.Helper()
	doc, err := html.Parse(strings.NewReader(string(body)))
	if err != nil {
		t.Fatal(err)
	}
	var words []string
	for n := range doc.Descendants() {
		if n.Type == html.TextNode && n.Parent.Data != "style" && n.Parent.Data != "script" && n.Parent.Data != "title" {
			words = append(words, strings.Fields(n.Data)...)
		}
	}
	return strings.Join(words, " ")
}

// TestPage_SelectsJournal: the journal parameter selects a single journal to show in detail.
func TestPage_SelectsJournal(t *testing.T) {
	base := servePage(t, samplePages()["hundred"])
	if text := textOf(t, get(t, base+"/?journal=ns42").body); !strings.Contains(text, "The writer has left") || strings.Contains(text, "ns43") {
		t.Error(text)
	}
	if text := textOf(t, get(t, base+"/?journal=%3Cb%3E").body); !strings.Contains(text, "Journal <b> does not exist on this node") {
		t.Error(text)
	}
}

// TestPage_EscapesUntrustedText: the status page escapes and truncates untrusted text.
func TestPage_EscapesUntrustedText(t *testing.T) {
	got := get(t, servePage(t, samplePages()["hostile"])+"/")
	doc, err := html.Parse(strings.NewReader(string(got.body)))
	if err != nil {
		t.Fatal(err)
	}
	scripts := 0
	for n := range doc.Descendants() {
		if n.Type == html.ElementNode && n.Data == "script" {
			scripts++
		}
	}
	if scripts != 1 || len(got.body) > 60_000 || strings.ContainsAny(string(got.body), "\u202e\x00") {
		t.Errorf("%d scripts, %d bytes", scripts, len(got.body))
	}
}

// TestPage_ContentSecurityPolicy: the Content-Security-Policy contains the hashes of the page's style sheet and script.
func TestPage_ContentSecurityPolicy(t *testing.T) {
	got := get(t, servePage(t, samplePages()["healthy"])+"/")
	for _, element := range []string{"style", "script"} {
		_, text, _ := strings.Cut(string(got.body), "<"+element+">")
		text, _, _ = strings.Cut(text, "</"+element+">")
		sum := sha256.Sum256([]byte(text))
		if want := element + "-src 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"; !strings.Contains(got.header.Get("Content-Security-Policy"), want) {
			t.Errorf("no %s in %q", want, got.header.Get("Content-Security-Policy"))
		}
	}
}

// TestPage_Always200: every path of the status page returns 200 for GET and HEAD in any node state, because monitoring
// systems use these paths as liveness probes.
func TestPage_Always200(t *testing.T) {
	for name, p := range samplePages() {
		for _, release := range releases {
			base := serve(t, servlet.Config{Journals: &journals{}, Release: release, Page: func() servlet.Page { return p }})
			for _, path := range []string{"/", "/index.html", "/journalnode.html", "/journalnode.jsp", "/?journal=%zz"} {
				body := get(t, base+path)
				head := do(t, http.MethodHead, base+path)
				if body.status != 200 || head.status != 200 || len(head.body) != 0 || head.length != body.length {
					t.Errorf("%s %s: %d, HEAD %d with %d bytes", name, path, body.status, head.status, len(head.body))
				}
			}
		}
	}
	if got := get(t, serve(t, servlet.Config{Journals: &journals{}})+"/"); got.status != 200 {
		t.Error(got.status)
	}
}

// TestPage_DiskFullSoon: the free space is highlighted exactly when DiskFullSoon is set, regardless of the amount.
func TestPage_DiskFullSoon(t *testing.T) {
	for _, soon := range []bool{false, true} {
		p := emptyPage()
		addJournal(&p, goodJournal("ns1"))
		p.DiskFullSoon = soon
		body := string(get(t, servePage(t, p)+"/").body)
		if strings.Contains(body, `<dt>Disk free</dt><dd class="alarm">`) != soon || !strings.Contains(body, "<dt>Disk free</dt>") {
			t.Errorf("full soon: %t\n%s", soon, body)
		}
	}
}

// TestPage_LastingGap: the headline warns of a gap unless the node is about to fill it.
func TestPage_LastingGap(t *testing.T) {
	finalized := servlet.SegmentRange{State: servlet.Finalized, First: 1, Last: 5, Segments: 1}
	missing := servlet.SegmentRange{State: servlet.Missing, First: 6, Last: 10}
	open := servlet.SegmentRange{State: servlet.InProgress, First: 11, Last: 15, Segments: 1}
	newGap := []servlet.SegmentRange{finalized, missing, open}
	before, after := pageTime.Add(-time.Second), pageTime.Add(time.Second)
	for name, c := range map[string]struct {
		segments []servlet.SegmentRange
		sync     *health.Sync
		warns    bool
	}{
		"no node has the edits":       {newGap, &health.Sync{LastRound: &after}, true},
		"downloads are disabled":      {newGap, nil, true},
		"an old gap, and a new roll":  {[]servlet.SegmentRange{missing, finalized, open}, &health.Sync{LastRound: &before}, true},
		"the node has just started":   {newGap, &health.Sync{}, false},
		"the node has just rejoined":  {newGap, &health.Sync{LastRound: &before}, false},
		"the node is downloading":     {newGap, &health.Sync{LastRound: &after, MissingSegments: 1}, false},
		"the node waits for a commit": {newGap, &health.Sync{LastRound: &after, WaitingSegments: 1}, false},
		"the node only lags":          {[]servlet.SegmentRange{finalized, missing}, nil, false},
	} {
		p, j := emptyPage(), goodJournal("ns1")
		j.details.Segments = c.segments
		j.health.Sync = c.sync
		j.health.WritingSince = pageTime
		addJournal(&p, j)
		if text := textOf(t, get(t, servePage(t, p)+"/").body); strings.Contains(text, "quorum, but edits are missing") != c.warns {
			t.Errorf("%s: %s", name, text)
		}
	}
}
