package protocol

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
)

// transferHeaders lists the headers of a successful response that NameNodes, peers, or operators read. Responses have a
// fixed length and no compression, so neither node may send Transfer-Encoding or Content-Encoding.
var transferHeaders = []string{
	"Content-Length", "Content-Disposition", "X-Image-Edits-Name", "X-MD5-Digest", "Transfer-Encoding",
	"Content-Encoding", "Content-Type", "Cache-Control", "Pragma", "X-Content-Type-Options", "X-XSS-Protection",
}

// TestHTTP_GetJournal: /getJournal responds to valid and invalid requests with the same status, headers, and body as in
// Java. gojn is configured to imitate the release under test.
func TestHTTP_GetJournal(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "2.7.7 3.4.2", Long: "all", Each: true}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		version := site.Install.Release.Version
		ours := must(site.JournalNode("http-ours", harness.KindUnderTest(), harness.Binary(t), harness.SameRelease(site.Install)))(t)
		java := must(site.JournalNode("http-java", hadoop.Java, "", nil))(t)
		for _, j := range []*hadoop.JournalNode{ours, java} {
			check(t, j.Start(ctx))
			writeForDownload(t, ctx, j)
		}
		served, headers := 0, transferHeaders
		if version == hadoop.Hadoop350.Version {
			headers = append([]string{"X-Frame-Options"}, headers...) // For 3.4.2, only gojn sends this header.
		}
		for _, query := range downloadQueries() {
			got, want := download(t, ctx, ours, query, headers), download(t, ctx, java, query, headers)
			name, _, _ := strings.Cut(query, "&storageInfo")
			d, listed := intendedHTTPDifferences[version+" "+name]
			switch {
			case got == want && listed && !harness.IsControlRun():
				t.Errorf("%s does not differ, take it off the list: %s", query, d.reason)
			case got != want && (!listed || got != d.ours):
				t.Errorf("%s\n ours: %q\n java: %q", query, got, want)
			}
			if strings.HasPrefix(want, "200") {
				served++
			}
		}
		if served == 0 {
			t.Error("no request was served")
		}
	})
}

// intendedHTTPDifferences lists the responses that deliberately differ from Java's. The key is the release and the
// query without storageInfo.
var intendedHTTPDifferences = map[string]difference{
	"2.7.7 jid=ns1&segmentTxId=4&inProgressOk=false": {
		"404", "4.1: 2.7 ignores the word; only 3.x peers send it, and they mean it",
	},
}

// writeForDownload writes a finalized segment 1-3 and an open one with 4-5.
func writeForDownload(t *testing.T, ctx context.Context, j *hadoop.JournalNode) {
	t.Helper()
	w := nodeset.Dial(t, ctx, j)
	w.Must("format", wire.Message{}.Bytes(1, wire.JournalID("ns1")).Bytes(2, nodeset.Hadoop34Namespace.Message()).Bool(4, false))
	w.Must("newEpoch", wire.Message{}.Bytes(1, wire.JournalID("ns1")).Bytes(2, nodeset.Hadoop34Namespace.Message()).Int(3, 1))
	w.Start(1)
	w.Write(1, 3, 1)
	w.Must("finalizeLogSegment", wire.Message{}.Bytes(1, w.Info()).Int(2, 1).Int(3, 3))
	w.Start(4)
	w.Write(4, 2, 4)
}

// downloadQueries returns the valid and invalid query strings to test.
func downloadQueries() []string {
	storage := "&storageInfo=" + url.QueryEscape(fmt.Sprintf("%d:%d:%d:%s",
		nodeset.Hadoop34Namespace.LayoutVersion, nodeset.Hadoop34Namespace.NamespaceID,
		nodeset.Hadoop34Namespace.CTime, nodeset.Hadoop34Namespace.ClusterID))
	return []string{
		"jid=ns1&segmentTxId=1" + storage,
		"jid=ns1&segmentTxId=4" + storage,
		"jid=ns1&segmentTxId=4&inProgressOk=true" + storage,
		"jid=ns1&segmentTxId=4&inProgressOk=false" + storage,
		"jid=ns1&segmentTxId=4&inProgressOk=no" + storage,
		"jid=ns1&segmentTxId=1&inProgressOk=false" + storage,
		"jid=ns1&segmentTxId=2" + storage,
		"jid=ns1&segmentTxId=abc" + storage,
		"jid=ns1&segmentTxId=-1" + storage,
		"jid=ns1" + storage,
		"jid=ns1&segmentTxId=1",
		"segmentTxId=1",
		"jid=.x&segmentTxId=1",
		"jid=nosuch&segmentTxId=1",
		"jid=ns1&segmentTxId=1&storageInfo=-63:7:0:CID-x",
		"jid=ns1&segmentTxId=1&storageInfo=junk",
		"jid=ns1&segmentTxId=1&storageInfo=-1:1073741825:9:" + url.QueryEscape(nodeset.Hadoop34Namespace.ClusterID),
	}
}

// download requests /getJournal and summarizes the status, headers, and body. For an error it returns only the status,
// which is all that clients read.
func download(t *testing.T, ctx context.Context, j *hadoop.JournalNode, query string, headers []string) string {
	t.Helper()
	req := must(http.NewRequestWithContext(ctx, http.MethodGet, "http://"+j.HTTP+"/getJournal?"+query, nil))(t)
	req.Header.Set("Accept-Encoding", "gzip") // The node must not accept this offer.
	resp, err := http.DefaultClient.Do(req)
	check(t, err)
	defer resp.Body.Close()
	body := must(io.ReadAll(resp.Body))(t)
	text := fmt.Sprint(resp.StatusCode)
	if resp.StatusCode != http.StatusOK {
		return text
	}
	for _, name := range headers {
		text += fmt.Sprintf("|%s: %s", name, strings.ToLower(strings.ReplaceAll(resp.Header.Get(name), " ", "")))
	}
	return text + fmt.Sprintf("|chunked %v|%d bytes, sha256 %x", resp.TransferEncoding, len(body), sha256.Sum256(body))
}
