package authorize

import (
	"context"
	"fmt"
	"net/netip"

	"gojn/internal/config/hadoopconf"
)

// Caller is the client that opens a connection.
type Caller struct {
	User          string // the whole name, nn/host@REALM with Kerberos; "" if anonymous
	ShortUser     string // the name in lists
	RealUser      string // the user who acts for User; "" for none
	ShortRealUser string
	Method        string // "SIMPLE" or "KERBEROS"
	Protocol      string // "" if the connection names none
	Address       netip.Addr
}

// String names the caller as Java does (UserGroupInformation.toString).
func (c Caller) String() string {
	switch {
	case c.User == "":
		return "null"
	case c.RealUser != "":
		return fmt.Sprintf("%s (auth:PROXY) via %s (auth:%s)", c.User, c.RealUser, c.Method)
	}
	return fmt.Sprintf("%s (auth:%s)", c.User, c.Method)
}

// Denied is a refusal in Java's words.
type Denied struct {
	Text string // for the client
	Log  string
}

func (d *Denied) Error() string { return d.Text }

// Directory looks up users and machines.
type Directory struct {
	Groups func(ctx context.Context, user string) ([]string, error)
	// NameOf returns the name of the machine that has an address, as dns.Cache.NameOf does.
	NameOf func(ctx context.Context, address netip.Addr, expected func(name string) bool) (string, error)
	// Resolve returns the addresses of a host in a list. If it fails the host is ignored, and Unknown is called.
	Resolve func(host string) ([]netip.Addr, error)
	Unknown func(list hadoopconf.Setting, host string, err error)
}

// Machines reads the list of hosts in a setting. The error is a *hadoopconf.KeyError.
func (d Directory) Machines(list hadoopconf.Setting) (Machines, error) {
	m, err := ParseMachines(list.Value, d.Resolve, func(host string, err error) { d.Unknown(list, host, err) })
	if err != nil {
		return Machines{}, &hadoopconf.KeyError{Key: list.Key, Value: list.Value, Source: list.Source, Reason: err.Error(),
			Remedy: "set addresses, IPv4 ranges like 10.0.0.0/8 and host names, or *", Err: err}
	}
	return m, nil
}
