package admin

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"gojn/internal/security/outgoing"
	"gojn/internal/testing/errtest"
)

// TestNoJournalIsConfigured: the error names an invalid key if there is one, and otherwise the missing key.
func TestNoJournalIsConfigured(t *testing.T) {
	for want, badKeys := range map[string]error{"shared.edits.dir is not set": nil, "invalid URI": errors.New("invalid URI")} {
		if _, err := chooseJournals(nil, badKeys, nil); !errorMatches(err, want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// TestSecureRPCNeedsKeytab: on a secure cluster, nodes are queried by RPC only with a JournalNode's credentials.
func TestSecureRPCNeedsKeytab(t *testing.T) {
	c := fakeCluster{}.open(t)
	c.Settings.Security.Kerberos = true
	for credentials, want := range map[*outgoing.Credentials]bool{nil: false, {}: true} {
		c.node = credentials
		if got := c.canUseRPC(); got != want {
			t.Errorf("with the credentials %v: %t", credentials, got)
		}
	}
}

// TestTLSSettingsApplyToHTTPS: only the client for an https URL loads the cluster's TLS settings.
func TestTLSSettingsApplyToHTTPS(t *testing.T) {
	c := fakeCluster{}.open(t)
	for base, want := range map[string]bool{"http://jn1:8480": false, "https://jn1:8481": true} {
		if client, err := c.HTTP(t.Context(), base); err != nil || (client.TLS != nil) != want {
			t.Errorf("%s: %+v, %v", base, client, err)
		}
	}
}

// TestRootLoadsKeystoresEarly: with HTTPS, root loads the keystores in Open, because it may not be able to read them once it acts as
// the node's user. Otherwise they are loaded at their first use.
func TestRootLoadsKeystoresEarly(t *testing.T) {
	certificates := errtest.Value(os.ReadFile("../config/keystore/testdata/trust.pem"))(t)
	for policy, want := range map[string]bool{"HTTP_ONLY": false, "HTTPS_ONLY": os.Geteuid() == 0} {
		store := filepath.Join(t.TempDir(), "trust.pem")
		errtest.Must(t, os.WriteFile(store, certificates, 0o600))
		c := fakeCluster{keys: []string{"dfs.http.policy", policy,
			"ssl.client.truststore.location", store, "ssl.client.truststore.type", "pem"}}.open(t)
		errtest.Must(t, os.Remove(store))
		if err := c.tls.Check(); (err == nil) != want {
			t.Errorf("%s: %v, want the truststore to be loaded: %t", policy, err, want)
		}
	}
}
