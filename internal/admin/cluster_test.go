package admin

import (
	"errors"
	"testing"

	"gojn/internal/security/outgoing"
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
