package peers

import (
	"strings"
	"testing"
)

// TestParseNodeList: a valid qjournal URI yields its nodes and journal ID, and an invalid one an error that quotes it.
func TestParseNodeList(t *testing.T) {
	for s, want := range map[string]string{
		"qjournal://a:1;b:2;c:3/ns1":                        "a:1 b:2 c:3 / ns1",
		"qjournal://a;b:2;[::1];[fe80::1%eth0]:9/ns1":       "a:8485 b:2 [::1]:8485 [fe80::1%eth0]:9 / ns1",
		"qjournal://a:1; b:2 ;\n\tc:3/ns1":                  "a:1 b:2 c:3 / ns1",
		"qjournal://a:1;b:2;/ns1":                           "a:1 b:2 / ns1",
		"qjournal://a:1/my%20jid":                           "a:1 / my jid",
		"qjournal://10.0.0.1:1;jn_2.local.:2;JN3/x?y=z#f":   "10.0.0.1:1 jn_2.local.:2 JN3:8485 / x",
		"qjournal://a:/ns1":                                 "a:8485 / ns1",
		"qjournal://[0:0::1]:1/ns1":                         "[::1]:1 / ns1",
		"qjournal://a:1;a:1;b/ns1":                          "a:1 a:1 b:8485 / ns1", // counted as the NameNode does
		"qjournal://a/ns1 , ns2":                            "a:8485 / ns1",
		"qjournal://a/ns1,":                                 "a:8485 / ns1",
		"file:///mnt/edits":                                 "error",
		"":                                                  "error",
		"a:1;b:2/ns1":                                       "error",
		"QJOURNAL://a/ns1":                                  "error", // neither does a NameNode know it
		"qjournal:///ns1":                                   "error",
		"qjournal://;;/ns1":                                 "error",
		"qjournal://a;;b/ns1":                               "error",
		"qjournal://a:1":                                    "error",
		"qjournal://a:1/":                                   "error",
		"qjournal://a:1/x/y":                                "error",
		"qjournal://a:1/x%2Fy":                              "error",
		"qjournal://a:1/.x":                                 "error",
		"qjournal://a:1/%00":                                "error",
		"qjournal://a:1/%zz":                                "error",
		"qjournal://a:0/ns1":                                "error",
		"qjournal://a:65536/ns1":                            "error",
		"qjournal://a:-1/ns1":                               "error",
		"qjournal://a:+1/ns1":                               "error",
		"qjournal://a:1:2/ns1":                              "error",
		"qjournal://fe80::1/ns1":                            "error",
		"qjournal://[::1/ns1":                               "error",
		"qjournal://[10.0.0.1]:1/ns1":                       "error",
		"qjournal://[::1]x/ns1":                             "error",
		"qjournal://u@a:1/ns1":                              "error",
		"qjournal://a b:1/ns1":                              "error",
		"qjournal://-a:1/ns1":                               "error",
		"qjournal://a:1,b:2/ns1":                            "error",
		"qjournal://a:1;b:2/ns1,qjournal://a:1;b:2/ns1":     "error",
		"qjournal://" + strings.Repeat("a;", 3) + "a/ns1":   "a:8485 a:8485 a:8485 a:8485 / ns1",
		"qjournal://[::ffff:10.0.0.1]:1;[1::2]:65535/ns1.x": "[::ffff:10.0.0.1]:1 [1::2]:65535 / ns1.x",
	} {
		q, err := parseNodeList("key", s)
		if got := formatNodeList(q, err); got != want {
			t.Errorf("%q: %s (%v), want %s", s, got, err, want)
		}
		if err != nil && s != "" && !strings.Contains(err.Error(), s) {
			t.Errorf("%q: the error does not name it: %v", s, err)
		}
	}
}

func formatNodeList(q nodeList, err error) string {
	if err != nil {
		return "error"
	}
	var b strings.Builder
	for _, n := range q.nodes {
		b.WriteString(n.String() + " ")
	}
	return b.String() + "/ " + q.journalID
}
