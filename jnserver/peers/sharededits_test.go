package peers

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gojn/internal/config/hadoopconf"
)

// TestSharedEditsKeyPrecedence: the keys have the same precedence as on a NameNode: first the NameNode's key, then the
// nameservice's, then the key without a suffix. If the nameservice is unknown, the path of the URI selects the key.
func TestSharedEditsKeyPrecedence(t *testing.T) {
	const (
		a = "qjournal://a;b;c/ns1"
		b = "qjournal://d;e;f/ns2"
	)
	type values = map[string]string
	twoNN := map[string][]string{"ns1": {"nn1", "nn2"}}
	for _, c := range []struct {
		name  string
		conf  hadoopconf.SharedEdits
		j     Journal
		want  string // hosts, or part of the error
		key   string
		named string // journal of the URI if it is not j's
	}{
		{name: "nothing", j: Journal{ID: "ns1"}, want: "list no JournalNodes"},
		{name: "one for all", conf: hadoopconf.SharedEdits{Base: a}, j: Journal{ID: "ns1"}, want: "a b c"},
		{name: "the nameservice's before one for all", conf: hadoopconf.SharedEdits{Base: a, BySuffix: values{"ns2": b}},
			j: Journal{"ns2", "ns2"}, want: "d e f", key: ".ns2"},
		{name: "the same by the path", conf: hadoopconf.SharedEdits{Base: a, BySuffix: values{"ns2": b}}, j: Journal{ID: "ns2"},
			want: "d e f", key: ".ns2"},
		{name: "one for the others", conf: hadoopconf.SharedEdits{Base: a, BySuffix: values{"ns2": b}}, j: Journal{"ns1", "ns1"}, want: "a b c"},
		{name: "one for all, of another journal, as Java", conf: hadoopconf.SharedEdits{Base: a + ",ns2"}, j: Journal{"ns2", "ns2"},
			want: "a b c", named: "ns1"},
		{name: "an old one for all", conf: hadoopconf.SharedEdits{Base: "qjournal://d/ns1", BySuffix: values{"ns1": a}},
			j: Journal{ID: "ns1"}, want: "a b c", key: ".ns1"},
		{name: "a NameNode with names of its own", conf: hadoopconf.SharedEdits{Base: a,
			BySuffix: values{"ns1.nn1": "qjournal://d;e;f/ns1"}, NameNodes: twoNN}, j: Journal{"ns1", "ns1"}, want: "a b c"},
		{name: "of the nameservice", conf: hadoopconf.SharedEdits{BySuffix: values{"ns1": a, "ns2": b}}, j: Journal{"ns2", "ns2"},
			want: "d e f", key: ".ns2"},
		{name: "of the nameservice, another journal, as Java", conf: hadoopconf.SharedEdits{BySuffix: values{"ns1": a, "ns2": b}},
			j: Journal{"ns1", "ns2"}, want: "d e f", key: ".ns2", named: "ns2"},
		{name: "of the NameNodes", conf: hadoopconf.SharedEdits{BySuffix: values{"ns1.nn1": a, "ns1.nn2": a}, NameNodes: twoNN},
			j: Journal{"ns1", "ns1"}, want: "a b c", key: ".ns1.nn1"},
		{name: "of the NameNodes before that of the nameservice", conf: hadoopconf.SharedEdits{
			BySuffix: values{"ns1": b, "ns1.nn1": a, "ns1.nn2": a}, NameNodes: twoNN},
			j: Journal{"ns1", "ns1"}, want: "a b c", key: ".ns1.nn1"},
		{name: "of the NameNodes, different", conf: hadoopconf.SharedEdits{BySuffix: values{"ns1.nn1": a, "ns1.nn2": b}, NameNodes: twoNN},
			j: Journal{"ns1", "ns1"}, want: "name different JournalNodes"},
		{name: "of one NameNode only, which Java refuses", conf: hadoopconf.SharedEdits{BySuffix: values{"ns1.nn1": a}, NameNodes: twoNN},
			j: Journal{"ns1", "ns1"}, want: "name different JournalNodes"},
		{name: "of a NameNode of no nameservice", conf: hadoopconf.SharedEdits{BySuffix: values{"ns1.nn1": a}}, j: Journal{"ns1", "ns1"},
			want: "list no JournalNodes"},
		{name: "2.x: by the path", conf: hadoopconf.SharedEdits{BySuffix: values{"x": a, "y": b}}, j: Journal{ID: "ns2"}, want: "d e f", key: ".y"},
		{name: "2.x: by the path, of the NameNodes", conf: hadoopconf.SharedEdits{
			BySuffix:  values{"x.1": a, "x.2": a, "y.1": b, "y.2": b},
			NameNodes: map[string][]string{"x": {"1", "2"}, "y": {"1", "2"}}}, j: Journal{ID: "ns2"}, want: "d e f", key: ".y.1"},
		{name: "an unknown nameservice: by the path", conf: hadoopconf.SharedEdits{BySuffix: values{"x": a, "y": b}},
			j: Journal{"ns2", "z"}, want: "d e f", key: ".y"},
		{name: "by the path: none", conf: hadoopconf.SharedEdits{BySuffix: values{"x": a, "y": b}}, j: Journal{ID: "ns3"}, want: "list no JournalNodes"},
		{name: "by the path: two that agree", conf: hadoopconf.SharedEdits{BySuffix: values{"x": a, "y": a}}, j: Journal{ID: "ns1"},
			want: "a b c", key: ".x"},
		{name: "by the path: two that do not", conf: hadoopconf.SharedEdits{BySuffix: values{"x": a, "y": "qjournal://d/ns1"}},
			j: Journal{ID: "ns1"}, want: "name different nodes of journal ns1"},
		{name: "by the path: beside one that is wrong", conf: hadoopconf.SharedEdits{BySuffix: values{"x": a, "y": "qjournal://d"}},
			j: Journal{ID: "ns1"}, want: "a b c", key: ".x"},
		{name: "by the path: only one that is wrong", conf: hadoopconf.SharedEdits{BySuffix: values{"y": "qjournal://d"}},
			j: Journal{ID: "ns1"}, want: ".y: 'qjournal://d': bad journal id"},
		{name: "no quorum", conf: hadoopconf.SharedEdits{Base: "file:///mnt/shared"}, j: Journal{ID: "ns1"}, want: "is no qjournal://"},
		{name: "a nameservice with a dot", conf: hadoopconf.SharedEdits{BySuffix: values{"n.s": a}, Nameservices: []string{"n.s"}},
			j: Journal{ID: "ns1"}, want: "a b c", key: ".n.s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			names := newFakeResolver()
			for i, host := range []string{"a", "b", "c", "d", "e", "f"} {
				names.put(host, "10.0.0."+string(rune('1'+i)))
			}
			list, err := newTestPeers(t, Config{SharedEdits: c.conf, Resolver: names}).Of(context.Background(), c.j)
			if err != nil {
				if !strings.Contains(err.Error(), c.want) {
					t.Errorf("error %v, want %s", err, c.want)
				}
				if want := strings.Contains(c.want, "list no JournalNodes"); errors.Is(err, ErrNotConfigured) != want && want {
					t.Errorf("%v is no ErrNotConfigured", err)
				}
				return
			}
			if c.named == "" {
				c.named = c.j.ID
			}
			if q, err := New(Config{SharedEdits: c.conf}).findNodeList(c.j); err != nil || q.journalID != c.named || q.key != keySharedEdits+c.key {
				t.Errorf("%+v, %v", q, err)
			}
			want := List{Nodes: len(strings.Fields(c.want))}
			for host := range strings.FieldsSeq(c.want) {
				want.Peers = append(want.Peers, Peer{host, 8485})
			}
			if diff := cmp.Diff(want, list); diff != "" {
				t.Errorf("-want +got\n%s", diff)
			}
		})
	}
}

// TestNameserviceOfAJournal: a query without a nameservice uses the one that the journal's NameNodes have sent.
func TestNameserviceOfAJournal(t *testing.T) {
	p := newTestPeers(t, Config{
		SharedEdits: hadoopconf.SharedEdits{BySuffix: map[string]string{"x": "qjournal://1.0.0.1/ns1", "y": "qjournal://1.0.0.2/ns1"}},
		Nameservice: func(jid string) string { return map[string]string{"ns1": "y"}[jid] },
	})
	list, err := p.Of(context.Background(), Journal{ID: "ns1"})
	if err != nil || !slices.Equal(list.Peers, []Peer{{"1.0.0.2", 8485}}) {
		t.Errorf("%+v, %v", list, err)
	}
}

// TestJournals: each configured journal is listed once, with its nameservice if that is certain.
func TestJournals(t *testing.T) {
	for _, c := range []struct {
		name   string
		conf   hadoopconf.SharedEdits
		want   []Journal
		errors int
	}{
		{name: "none"},
		{name: "with and without suffix", conf: hadoopconf.SharedEdits{Base: "qjournal://a/j", BySuffix: map[string]string{"ns1": "qjournal://a/k"}},
			want: []Journal{{ID: "j"}, {"k", "ns1"}}},
		{name: "without suffix for the other nameservice", conf: hadoopconf.SharedEdits{Base: "qjournal://a/j", Nameservices: []string{"ns1", "ns2"},
			BySuffix: map[string]string{"ns2": "qjournal://a/k"}}, want: []Journal{{"j", "ns1"}, {"k", "ns2"}}},
		{name: "without suffix for none", conf: hadoopconf.SharedEdits{Base: "file:///old", Nameservices: []string{"ns1"},
			BySuffix: map[string]string{"ns1": "qjournal://a/k"}}, want: []Journal{{"k", "ns1"}}},
		{name: "each once", conf: hadoopconf.SharedEdits{Base: "qjournal://a/k", BySuffix: map[string]string{"x": "qjournal://a/k", "y": "qjournal://a:8485/k"}},
			want: []Journal{{"k", "x"}}},
		{name: "a list", conf: hadoopconf.SharedEdits{Base: "qjournal://a/ns1,ns2", Nameservices: []string{"ns1", "ns2"}},
			want: []Journal{{"ns1", "ns1"}}},
		{name: "one of one nameservice", conf: hadoopconf.SharedEdits{Base: "qjournal://a/j", Nameservices: []string{"ns1"}},
			want: []Journal{{"j", "ns1"}}},
		{name: "federation", conf: hadoopconf.SharedEdits{BySuffix: map[string]string{
			"ns1": "qjournal://a/j", "ns2.nn1": "qjournal://a/k", "ns2.nn2": "qjournal://a/k", "ns3": "file:///x", "ns5.nn1": "qjournal://a/l"},
			NameNodes:    map[string][]string{"ns2": {"nn1", "nn2"}, "ns4": {"nn1"}},
			Nameservices: []string{"ns1", "ns2", "ns3", "ns4"}},
			want: []Journal{{"j", "ns1"}, {"k", "ns2"}}, errors: 1},
		{name: "a resolver that is not supported", conf: hadoopconf.SharedEdits{Base: "qjournal://a/j", ResolveNames: true, Resolver: "com.acme.R"},
			want: []Journal{{ID: "j"}}, errors: 1},
	} {
		got, errs := newTestPeers(t, Config{SharedEdits: c.conf}).Journals()
		if diff := cmp.Diff(c.want, got); diff != "" || len(errs) != c.errors {
			t.Errorf("%s: %v, -want +got\n%s", c.name, errs, diff)
		}
	}
}
