package security

import (
	"context"
	"encoding/base64"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/hadooprpc"
	"gojn/internal/security/kerberos"
	pb "gojn/qjournalpb"
)

// TestSecure_Refusals: a secure gojn node rejects the same clients as the Java JournalNode, with the same messages.
// Unlike Hadoop 2.7, gojn offers InterQJournalProtocol, and only to JournalNodes.
func TestSecure_Refusals(t *testing.T) {
	harness.Run(t, harness.Releases{CI: "3.4.2", Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		harness.EnableKerberos(t, ctx, site, hadoop.SecureRealm{Protection: "integrity", Web: "kerberos"})
		nodes := map[hadoop.Kind]*hadoop.JournalNode{}
		for _, kind := range []hadoop.Kind{harness.KindUnderTest(), hadoop.Java} {
			nodes[kind] = must(site.JournalNode("jn-"+string(kind), kind, harness.Binary(t), nil))(t)
			check(t, nodes[kind].Configure(hadoop.Properties{"gojn.compat.release": site.Install.Release.Version}))
			check(t, nodes[kind].Start(ctx))
		}
		alice := must(site.Realm.KDC.Keytab(ctx, "alice.keytab", "alice"))(t)
		elsewhere := must(site.Realm.KDC.Keytab(ctx, "nn2.keytab", "nn/other.example.com"))(t)
		name := harness.Login(t, site, "nn/localhost", site.Realm.Keytab("nn"))
		journal := harness.Login(t, site, "jn/localhost", site.Realm.Keytab("jn"))
		user, other := harness.Login(t, site, "alice", alice), harness.Login(t, site, "nn/other.example.com", elsewhere)
		// Only gojn has InterQJournalProtocol.
		oursAlone := site.Install.Release.Version == hadoop.Hadoop277.Version && !harness.IsControlRun()
		for _, c := range []struct {
			name     string
			who      *kerberos.Login // nil for a client without Kerberos
			as       string          // the user in the connection context, if not the principal
			protocol string
			wanted   kerberos.Protection
		}{
			{"a NameNode", name, "", nodeset.QJournal, kerberos.Integrity},
			{"without Kerberos", nil, "hdfs", nodeset.QJournal, 0},
			{"a user", user, "", nodeset.QJournal, kerberos.Integrity},
			{"a JournalNode at the NameNodes' protocol", journal, "", nodeset.QJournal, kerberos.Integrity},
			{"a NameNode of another machine", other, "", nodeset.QJournal, kerberos.Integrity},
			{"a NameNode at the JournalNodes' protocol", name, "", nodeset.InterQJournal, kerberos.Integrity},
			{"a JournalNode", journal, "", nodeset.InterQJournal, kerberos.Integrity},
			{"a user who says that it is the NameNode", user, "nn/localhost@" + hadoop.Realm, nodeset.QJournal, kerberos.Integrity},
			{"no common protection", name, "", nodeset.QJournal, kerberos.Privacy},
		} {
			said := map[hadoop.Kind]string{}
			for kind, node := range nodes {
				said[kind] = strings.ReplaceAll(probeRPC(ctx, node.RPC, c.who, c.as, c.protocol, c.wanted), node.Edits, "EDITS")
			}
			ours, java := said[harness.KindUnderTest()], said[hadoop.Java]
			expected := ours == java
			if oursAlone && c.protocol == nodeset.InterQJournal {
				want := "expected client Kerberos principal is jn/localhost@" + hadoop.Realm
				if c.who == journal {
					want = "not formatted ; journal id: asked"
				}
				expected = strings.HasSuffix(ours, want) && strings.HasSuffix(java, "Unknown protocol: "+nodeset.InterQJournal)
			}
			if expected {
				t.Logf("%s: %s", c.name, ours)
			} else {
				t.Errorf("%s:\n ours %s\n Java %s", c.name, ours, java)
			}
		}
		if end := name.TGTExpiry(); !end.After(time.Now()) {
			t.Errorf("the ticket of a login that was just used ended at %s", end)
		}
		for _, c := range []struct {
			name string
			who  *kerberos.Login
			page string
		}{
			{"nobody", nil, "/getJournal?jid=x&segmentTxId=1&user.name=hdfs"},
			{"a user", user, "/getJournal?jid=x&segmentTxId=1"},
			{"a NameNode", name, "/getJournal?jid=x&segmentTxId=1"},
			{"nobody", nil, "/jmx"},
			{"a user", user, "/jmx"},
		} {
			said := map[hadoop.Kind]string{}
			for kind, node := range nodes {
				said[kind] = strings.ReplaceAll(probeHTTP(ctx, "http://"+node.HTTP+c.page, c.who), node.Edits, "EDITS")
			}
			if ours, java := said[harness.KindUnderTest()], said[hadoop.Java]; ours != java {
				t.Errorf("%s, %s:\n ours %s\n Java %s", c.page, c.name, ours, java)
			} else {
				t.Logf("%s, %s: %s", c.page, c.name, ours)
			}
		}
		checkCountedClients(t, ctx, nodes[harness.KindUnderTest()], nodes[hadoop.Java], user, oursAlone)
	})
}

// probeRPC connects and makes a read-only call. It returns the class and first line of a remote exception, the text of
// another error, or "<nil>" on success.
func probeRPC(ctx context.Context, address string, who *kerberos.Login, as, protocol string, wanted kerberos.Protection) string {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	nc, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return err.Error()
	}
	conf := hadooprpc.ClientConfig{Protocol: protocol, User: as}
	if who != nil {
		if as == "" {
			conf.User = who.Principal()
		}
		secure, err := hadooprpc.Authenticate(ctx, nc, &kerberos.ClientMechanism{Login: who, Server: "jn/localhost@" + hadoop.Realm,
			Wanted: []kerberos.Protection{wanted}})
		if err != nil {
			_ = nc.Close()
			return harness.FirstLine(err)
		}
		nc = secure
	}
	client, err := hadooprpc.NewClient(nc, conf)
	if err != nil {
		return err.Error()
	}
	defer client.Close()
	jid := &pb.JournalIdProto{Identifier: new("asked")}
	if protocol == nodeset.InterQJournal {
		err = client.Call(ctx, "getEditLogManifestFromJournal", &pb.GetEditLogManifestRequestProto{Jid: jid, SinceTxId: proto.Uint64(1)},
			&pb.GetEditLogManifestResponseProto{})
	} else {
		err = client.Call(ctx, "isFormatted", &pb.IsFormattedRequestProto{Jid: jid}, &pb.IsFormattedResponseProto{})
	}
	return harness.FirstLine(err)
}

// probeHTTP requests url and returns the status code, followed by the error message, if any. If who is nil, it appends
// the WWW-Authenticate header.
func probeHTTP(ctx context.Context, url string, who *kerberos.Login) string {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err.Error()
	}
	if who != nil {
		i, err := who.Negotiate(ctx, "localhost")
		if err != nil {
			return err.Error()
		}
		req.Header.Set("Authorization", "Negotiate "+base64.StdEncoding.EncodeToString(i.Token))
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	said := strconv.Itoa(resp.StatusCode)
	message := strings.TrimPrefix(resp.Status, said+" ") // 2.7 sends the message only in the status line.
	if _, rest, ok := strings.Cut(string(text), "MESSAGE:</th><td>"); ok {
		message, _, _ = strings.Cut(rest, "</td>")
	}
	if resp.StatusCode != http.StatusOK {
		message, _, _ = strings.Cut(message, "\t") // Drop the stack trace.
		said += ", " + strings.TrimSpace(message)
	}
	if who == nil {
		said += ", " + resp.Header.Get("WWW-Authenticate")
	}
	return said
}
