package security

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/internal/security/kerberos"
)

// checkCountedClients checks that both nodes report the same authentication and authorization counts in /jmx. It polls,
// because Java's values may be ten seconds old. It allows for the client without Kerberos, which only gojn counts. If
// oneMore is set, gojn has authorized one client that Java refused.
func checkCountedClients(t *testing.T, ctx context.Context, ours, java *hadoop.JournalNode, reader *kerberos.Login, oneMore bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; harness.Sleep(t, ctx, time.Second) {
		got, want := clientsCounted(t, ctx, ours, reader), clientsCounted(t, ctx, java, reader)
		if !harness.IsControlRun() {
			want.unauthenticated++
		}
		if oneMore {
			want.authorized++
			want.unauthorized--
		}
		switch {
		case got == want:
			t.Logf("counted: %+v", got)
			return
		case time.Now().After(deadline):
			t.Errorf("counted clients:\n ours %+v\n Java %+v", got, want)
			return
		}
	}
}

type countedClients struct {
	authenticated, unauthenticated, authorized, unauthorized float64
}

func clientsCounted(t *testing.T, ctx context.Context, j *hadoop.JournalNode, reader *kerberos.Login) countedClients {
	t.Helper()
	req := must(http.NewRequestWithContext(ctx, http.MethodGet, "http://"+j.HTTP+"/jmx?qry=Hadoop:*", nil))(t)
	token := must(reader.Negotiate(ctx, "localhost"))(t).Token
	req.Header.Set("Authorization", "Negotiate "+base64.StdEncoding.EncodeToString(token))
	resp, err := http.DefaultClient.Do(req)
	check(t, err)
	defer resp.Body.Close()
	var page struct{ Beans []map[string]any }
	check(t, json.NewDecoder(resp.Body).Decode(&page))
	for _, b := range page.Beans {
		if strings.HasPrefix(b["modelerType"].(string), "RpcActivityForPort") {
			return countedClients{b["RpcAuthenticationSuccesses"].(float64), b["RpcAuthenticationFailures"].(float64),
				b["RpcAuthorizationSuccesses"].(float64), b["RpcAuthorizationFailures"].(float64)}
		}
	}
	t.Fatalf("%s has no bean of its RPC port", j.Name)
	return countedClients{}
}
