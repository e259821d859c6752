package authorize

import (
	"context"
	"fmt"
	"net/netip"

	"gojn/internal/config/hadoopconf"
)

// A Caller describes a client that opens an RPC connection.
type Caller struct {
	User          string // full name, such as nn/host@REALM; empty if anonymous
	ShortUser     string // name to match against ACLs
	RealUser      string // user who impersonates User, if any
	ShortRealUser string
	Method        string // "SIMPLE" or "KERBEROS"
	Protocol      string // empty if the client did not specify a protocol
	Address       netip.Addr
}

// String formats the caller like Java's UserGroupInformation.toString.
func (c Caller) String() string {
	switch {
	case c.User == "":
		return "null"
	case c.RealUser != "":
		return fmt.Sprintf("%s (auth:PROXY) via %s (auth:%s)", c.User, c.RealUser, c.Method)
	}
	return fmt.Sprintf("%s (auth:%s)", c.User, c.Method)
}

// Denied is the error for an unauthorized caller. Its messages follow those of the Java JournalNode.
type Denied struct {
	Text    string // message sent to the client
	LogText string
}

func (d *Denied) Error() string { return d.Text }

// A Directory provides the group and DNS lookups that authorization needs.
type Directory struct {
	Groups func(ctx context.Context, user string) ([]string, error)
	// NameOf returns the host name of address. The expected function controls caching; see dns.Cache.NameOf.
	NameOf func(ctx context.Context, address netip.Addr, expected func(name string) bool) (string, error)
	// Resolve returns the addresses of a host named in a host list. If it fails, the host is ignored.
	Resolve func(host string) ([]netip.Addr, error)
	// OnUnresolved is called for each host for which Resolve fails.
	OnUnresolved func(list hadoopconf.Setting, host string, err error)
}

// Machines parses a configured host list. Any error is a *hadoopconf.KeyError.
func (d Directory) Machines(list hadoopconf.Setting) (Machines, error) {
	m, err := ParseMachines(list.Value, d.Resolve, func(host string, err error) { d.OnUnresolved(list, host, err) })
	if err != nil {
		return Machines{}, &hadoopconf.KeyError{Key: list.Key, Value: list.Value, Source: list.Source, Reason: err.Error(),
			Remedy: "list IP addresses, IPv4 ranges like 10.0.0.0/8 or host names, or use *", Err: err}
	}
	return m, nil
}
