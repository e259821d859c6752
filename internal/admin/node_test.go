package admin

import (
	"testing"

	"gojn/internal/cluster/peers"
)

func TestNodeIs(t *testing.T) {
	for host, names := range map[string]map[string]bool{
		"jn1.example.com": {"jn1": true, "JN1:8485": true, "jn1.example": true, "jn1.example.com.": true, "jn": false, "jn1:1": false, "": false},
		"jn1":             {"jn1.example.com": true, "jn10.example.com": false},
		"10.0.0.1":        {"10.0.0.1": true, "10": false, "10.0.0.1:8485": true},
	} {
		peer := peers.Peer{Host: host, Port: 8485}
		for name, want := range names {
			if (Node{Peer: peer, Address: peer.String()}).Is(name) != want {
				t.Errorf("%q is %s: want %t", name, host, want)
			}
		}
	}
}
