package authorize_test

import (
	"context"
	"errors"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"gojn/internal/base/compat"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/authorize"
)

const protocol = "org.apache.hadoop.hdfs.qjournal.protocol.QJournalProtocol"

func service(acl, blocked, hosts, blockedHosts string) hadoopconf.Service {
	set := func(key, value string) hadoopconf.Setting {
		return hadoopconf.Setting{Key: key, Value: value, Source: "here"}
	}
	return hadoopconf.Service{Protocol: protocol, ACL: set("acl", acl), BlockedACL: set("acl.blocked", blocked),
		Hosts: set("hosts", hosts), BlockedHosts: set("hosts.blocked", blockedHosts)}
}

// TestPolicy: a caller is checked against the ACLs and host lists of its protocol, and denials use Java's messages
// (ServiceAuthorizationManager.authorize).
func TestPolicy(t *testing.T) {
	const user = "User ann (auth:SIMPLE) is not authorized for protocol interface " + protocol
	const host = "Host 10.1.2.3 is not authorized for protocol interface " + protocol
	for _, c := range []struct {
		service  hadoopconf.Service
		protocol string
		user     string
		want     string
	}{
		{service("*", "", "*", ""), protocol, "ann", ""},
		{service("ann", "", "*", ""), protocol, "ann", ""},
		{service(" staff", "", "*", ""), protocol, "ann", ""},
		{service("bob", "", "*", ""), protocol, "ann", user},
		{service(" ", "", "*", ""), protocol, "ann", user},
		{service("*", "ann", "*", ""), protocol, "ann", user},
		{service("*", " staff", "*", ""), protocol, "ann", user},
		{service("ann", "*", "*", ""), protocol, "ann", user},
		{service("*", "", "10.1.0.0/16", ""), protocol, "ann", ""},
		{service("*", "", "10.2.0.0/16", ""), protocol, "ann", host},
		{service("*", "", "*", "10.1.2.3"), protocol, "ann", host},
		{service("bob", "", "10.2.0.0/16", ""), protocol, "ann", user}, // users come first
		{service("*", "", "*", ""), "", "ann", "Null protocol not authorized"},
		{service("*", "", "*", ""), "com.example.Other", "ann", "Unknown protocol: com.example.Other"},
		{service("*", "", "*", ""), protocol, "", "User null is not authorized for protocol interface " + protocol},
	} {
		for release, suffix := range map[compat.Release]string{compat.Hadoop34: ": denied by configured ACL",
			compat.Hadoop27: ", expected client Kerberos principal is null"} {
			p, err := authorize.NewPolicy(hadoopconf.Authorization{Release: release, Services: []hadoopconf.Service{c.service}},
				authorize.Directory{Groups: func(context.Context, string) ([]string, error) { return []string{"staff"}, nil }})
			if err != nil {
				t.Fatal(err)
			}
			want := c.want
			if strings.HasPrefix(want, "User ") {
				want += suffix
			}
			name := "null"
			if c.user != "" {
				name = c.user + " (auth:SIMPLE)"
			}
			err = p.Check(t.Context(), authorize.Caller{User: c.user, ShortUser: c.user, Method: "SIMPLE", Protocol: c.protocol,
				Address: netip.MustParseAddr("10.1.2.3")})
			var denied *authorize.Denied
			if got := errors.As(err, &denied); got != (want != "") || got && denied.Text != want {
				t.Errorf("%+v: %v, want %q", c, err, want)
			}
			if denied != nil && !strings.HasPrefix(denied.LogText, "Authorization failed for "+name+" for protocol=interface "+c.protocol) {
				t.Errorf("log: %s", denied.LogText)
			}
		}
	}
}

// TestPolicyWithoutGroups: a user whose groups are unavailable is refused if a list allows or blocks groups.
func TestPolicyWithoutGroups(t *testing.T) {
	for _, c := range []struct {
		service hadoopconf.Service
		allowed bool
	}{
		{service("*", "", "*", ""), true},
		{service("ann staff", "bob", "*", ""), true},
		{service(" staff", "", "*", ""), false},
		{service("*", " staff", "*", ""), false},
		{service("ann", "bob staff", "*", ""), false},
	} {
		p, err := authorize.NewPolicy(hadoopconf.Authorization{Services: []hadoopconf.Service{c.service}},
			authorize.Directory{Groups: func(context.Context, string) ([]string, error) { return nil, errors.New("no directory") }})
		if err != nil {
			t.Fatal(err)
		}
		err = p.Check(t.Context(), authorize.Caller{User: "ann", ShortUser: "ann", Protocol: protocol})
		var denied *authorize.Denied
		if got := !errors.As(err, &denied); got != c.allowed {
			t.Errorf("%+v: allowed %t", c.service, got)
		}
		if denied != nil && (strings.Contains(denied.Text, "groups") || !strings.Contains(denied.LogText, "user's groups failed")) {
			t.Errorf("told: %s; logged: %s", denied.Text, denied.LogText)
		}
	}
}

// TestPolicyErrors: every invalid host list and every unresolvable host is reported.
func TestPolicyErrors(t *testing.T) {
	conf := hadoopconf.Authorization{Services: []hadoopconf.Service{service("*", "", "10.0.0.0/99", "x/1")}}
	_, err := authorize.NewPolicy(conf, authorize.Directory{})
	var bad *hadoopconf.KeyError
	if !errors.As(err, &bad) ||
		!strings.Contains(err.Error(), "hosts = '10.0.0.0/99' (here): Could not parse [10.0.0.0/99]; list IP addresses") ||
		!strings.Contains(err.Error(), "hosts.blocked = 'x/1' (here): Could not parse [x/1]") {
		t.Errorf("%v", err)
	}
	conf.Services = []hadoopconf.Service{service("a b", "", "gone", "")}
	said := ""
	ask := authorize.Directory{Resolve: func(string) ([]netip.Addr, error) { return nil, errors.New("no such host") },
		OnUnresolved: func(s hadoopconf.Setting, host string, err error) { said += s.Key + " " + host + " " + err.Error() }}
	p, err := authorize.NewPolicy(conf, ask)
	if err != nil || said != "hosts gone no such host" || !p.NeedsGroups() {
		t.Errorf("%v, said %q", err, said)
	}
	set := func(key, value string) hadoopconf.Setting {
		return hadoopconf.Setting{Key: key, Value: value, Source: "here"}
	}
	conf.ProxyUsers = map[string]hadoopconf.ProxyUser{"hue": {Groups: set("groups", "staff"), Hosts: set("proxy.hosts", "10.0.0.0/99")}}
	if _, err := authorize.NewProxies(conf, ask); err == nil || !strings.Contains(err.Error(), "proxy.hosts = '10.0.0.0/99' (here): Could not parse") {
		t.Errorf("proxy users: %v", err)
	}
	conf.ProxyUsers["hue"] = hadoopconf.ProxyUser{Groups: set("groups", "staff"), Hosts: set("hosts", "*")}
	if p, err := authorize.NewProxies(conf, ask); err != nil || !p.NeedsGroups() {
		t.Errorf("proxy users: %v", err)
	}
}

// TestPolicyLog: an authenticated user other than the protocol's expected principal is logged with the same message as
// in Java.
func TestPolicyLog(t *testing.T) {
	s := service("*", "", "*", "")
	s.Client = "nn/_HOST@EXAMPLE.COM"
	for release, cause := range map[compat.Release]string{
		compat.Hadoop34: ": this service is only accessible by nn/localhost@EXAMPLE.COM",
		compat.Hadoop27: ", expected client Kerberos principal is nn/localhost@EXAMPLE.COM",
	} {
		p, err := authorize.NewPolicy(hadoopconf.Authorization{Release: release, Services: []hadoopconf.Service{s}},
			authorize.Directory{NameOf: func(context.Context, netip.Addr, func(string) bool) (string, error) { return "localhost", nil }})
		if err != nil {
			t.Fatal(err)
		}
		err = p.Check(t.Context(), authorize.Caller{User: "alice@EXAMPLE.COM", ShortUser: "alice", Method: "KERBEROS", Protocol: protocol})
		var denied *authorize.Denied
		want := "Authorization failed for alice@EXAMPLE.COM (auth:KERBEROS) for protocol=interface " + protocol + cause
		if !errors.As(err, &denied) || denied.LogText != want {
			t.Errorf("%v: %+v, want %s", release, denied, want)
		}
	}
}

// TestPolicyWithoutDNS: the DNS cache is told to expect only the host in the caller's principal, and the log mentions
// each failed lookup.
func TestPolicyWithoutDNS(t *testing.T) {
	s := service(" staff", "", "*", "")
	s.Client = "nn/_HOST@EXAMPLE.COM"
	down := errors.New("down")
	p, err := authorize.NewPolicy(hadoopconf.Authorization{Services: []hadoopconf.Service{s}}, authorize.Directory{
		Groups: func(context.Context, string) ([]string, error) { return nil, down },
		NameOf: func(_ context.Context, _ netip.Addr, expected func(string) bool) (string, error) {
			if !expected("nn1") || expected("other") {
				t.Error("the wrong host is expected")
			}
			return "nn1", down
		}})
	if err != nil {
		t.Fatal(err)
	}
	err = p.Check(t.Context(), authorize.Caller{User: "nn/nn1@EXAMPLE.COM", ShortUser: "nn", Protocol: protocol})
	denied, ok := errors.AsType[*authorize.Denied](err)
	if !ok || !regexp.MustCompile(`^Authorization failed .*user's groups failed.*reverse DNS lookup`).MatchString(denied.LogText) {
		t.Errorf("%#v", err)
	}
}
