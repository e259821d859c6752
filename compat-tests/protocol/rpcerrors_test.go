package protocol

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
)

// TestRPC_ErrorMatrix: valid and invalid calls get the same responses, exception classes, and messages as from the Java
// JournalNode. Deliberate differences are listed with their reasons, and a listed difference that does not occur also
// fails the test.
func TestRPC_ErrorMatrix(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "3.4.2", Long: "3.4.2 3.5.0", Each: true}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		cache := hadoop.Properties{"dfs.ha.tail-edits.in-progress": "true"}
		ours := must(site.JournalNode("matrix-ours", harness.KindUnderTest(), harness.Binary(t), cache))(t)
		java := must(site.JournalNode("matrix-java", hadoop.Java, "", cache))(t)
		compareMatrix(t, site, runMatrix(t, ctx, ours, errorMatrix), runMatrix(t, ctx, java, errorMatrix), intendedRPCDifferences)
	})
}

// compareMatrix checks that gojn's results, got, equal Java's results, want, except for the deliberate differences.
func compareMatrix(t *testing.T, site *hadoop.Site, got, want []result, deliberate map[string]difference) {
	t.Helper()
	for i, row := range want {
		ours := got[i].outcome
		d, listed := deliberate[row.label]
		if !listed {
			d, listed = deliberate[site.Install.Release.Version+" "+row.label]
		}
		switch same := ours == row.outcome; {
		case harness.IsControlRun() && !same:
			t.Errorf("%s: two Java nodes differ\n 1: %s\n 2: %s", row.label, ours, row.outcome)
		case harness.IsControlRun() || same && !listed:
		case same:
			t.Errorf("%s does not differ (%s), take it off the list: %s", row.label, d.reason, ours)
		case !listed || !strings.Contains(ours, d.ours):
			t.Errorf("%s:\n ours: %s\n java: %s\n listed: %+v", row.label, ours, row.outcome, d)
		default:
			t.Logf("%s (%s)\n ours: %s\n java: %s", row.label, d.reason, ours, row.outcome)
		}
	}
	for label := range deliberate {
		if !slices.ContainsFunc(want, func(r result) bool { return r.label == withoutRelease(label) }) {
			t.Errorf("the list of differences names %q, which is no call", label)
		}
	}
}

// A difference describes a response that deliberately differs from Java's.
type difference struct {
	ours   string // a substring of gojn's response
	reason string
}

// withoutRelease strips the release prefix, if any, from the label of a difference.
func withoutRelease(label string) string {
	for _, release := range hadoop.Releases() {
		label = strings.TrimPrefix(label, release.Version+" ")
	}
	return label
}

// intendedRPCDifferences lists the responses that deliberately differ from Java's. The key is the call's label,
// optionally preceded by a release.
var intendedRPCDifferences = map[string]difference{
	"heartbeat unformatted": {
		"qjournal.protocol.JournalNotFormattedException", "3.6 GO: refused as not formatted",
	},
	"manifest empty in-progress": {
		"OK manifest{log{startTxId:1 endTxId:3 isInProgress:0} committedTxnId:3}",
		"3.10 GO: a segment in progress without transactions is left out",
	},
	"3.4.2 storage info for a peer": {
		`OK layoutVersion:4294967229 namespaceID:1073741825 clusterID:"CID-`, "3.16: only 3.5 knows the method",
	},
	"3.4.2 storage info of an unformatted journal": {
		`OK layoutVersion:0 namespaceID:0 clusterID:"" cTime:0`, "3.16: only 3.5 knows the method",
	},
	"err2 acceptRecovery 1-9 bad url": {
		"java.net.ConnectException: fetching http://127.0.0.1:1/x", "3.13: the message also names the URL",
	},
	"err2 manifest with two segments in progress": {
		"log{startTxId:20 endTxId:20 isInProgress:1}",
		"3.10 GO: the newest segment in progress is listed instead of failing",
	},
	"err3 prepareRecovery 1": {
		"takes no part in the recovery",
		"2.6 GO: a segment that ends below what this process acknowledged takes no part in a recovery",
	},
}

// A result is the outcome of one call.
type result struct{ label, outcome string }

// runMatrix starts the node and makes all calls on one connection.
func runMatrix(t *testing.T, ctx context.Context, j *hadoop.JournalNode, steps func(*hadoop.JournalNode) []nodeset.Step) []result {
	t.Helper()
	check(t, j.Start(ctx))
	conn := must(wire.Dial(ctx, j.RPC, wire.QJournalProtocol, "hdfs"))(t)
	defer conn.Close()
	var results []result
	for _, s := range steps(j) {
		protocol, version := s.Protocol, s.Version
		if protocol == "" {
			protocol = wire.QJournalProtocol
		}
		if version == 0 {
			version = 1
		}
		answer, err := conn.CallAs(protocol, version, s.Method, s.Request)
		results = append(results, result{s.Label, normalize(j, outcome(t, s, answer, err))})
	}
	check(t, j.Stop())
	return results
}

// outcome formats a call's result as one line: the fields of the response, or the class, code, and first line of the
// error.
func outcome(t *testing.T, s nodeset.Step, answer []byte, err error) string {
	t.Helper()
	var remote *wire.RemoteError
	switch {
	case err == nil:
		return "OK " + wire.Show(answer, nodeset.ResponseFields[s.Method], nodeset.NestedFields)
	case errors.As(err, &remote):
		return fmt.Sprintf("FAIL status %d code %d %s", remote.Status, remote.Detail, remote)
	default:
		t.Fatalf("%s: %v", s.Label, err)
		return ""
	}
}

// normalize replaces the directories and ports in text, which always differ between nodes. It also normalizes the host
// in fromURL, which Java gets by reverse lookup of the bound address. Clients use only the scheme and port of that URL
// (IPCLoggerChannel.constructHttpServerURI).
func normalize(j *hadoop.JournalNode, text string) string {
	_, port, _ := strings.Cut(j.HTTP, ":")
	return strings.NewReplacer(j.Edits, "EDITS", "httpPort:"+port, "httpPort:HTTP", "//localhost:"+port, "//127.0.0.1:HTTP",
		":"+port, ":HTTP").Replace(text)
}
