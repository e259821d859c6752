package peers

import (
	"context"
	"crypto/rand"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"time"

	"gojn/internal/base/dns"
	"gojn/internal/base/osuser"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/core/storage"
	pb "gojn/qjournalpb"
)

// Config is which nodes there are and how they are asked. The zero value of a field means its default.
type Config struct {
	// SharedEdits are the keys that name the nodes of the journals.
	SharedEdits hadoopconf.SharedEdits
	// Listen returns the address that this node's RPC server is bound to, its port included; nil if it is not bound yet. Optional.
	Listen func() net.Addr
	// Process is the client id of all calls, by which a node recognizes itself, see NewProcess. The RPC server of this process must
	// know it (jnserver.Config.Process). Empty: a new one.
	Process []byte
	// User is the user name that calls carry, default User().
	User string
	// Nameservice returns the nameservice that a journal's NameNodes named, "" if none did. Optional.
	Nameservice func(jid string) string
	// Promised returns what this node has promised, which the others are told with each question for their state. Optional.
	Promised func(jid string) storage.Epoch

	// KeepConnections is for a node, which asks again and again. Without it each question has a connection of its own.
	KeepConnections bool

	// Timeout limits one question, its connection included, if the caller's context does not end earlier; default 30 s.
	Timeout time.Duration
	// LookupTimeout limits the wait for a name, so that one name cannot use up the 20 s of a NameNode's call. The look-up goes on. The
	// default of 12 s allows for two silent DNS servers.
	LookupTimeout time.Duration
	// VoteTimeout limits each question of NothingPromised and HighestPromise, default 3 s; SourceTimeout each of Sources and Look,
	// default 5 s.
	VoteTimeout, SourceTimeout time.Duration
	// VotePause is how long NothingPromised waits before it returns without an error, negative: not at all. The default is
	// longer than VoteInterval: each node of a new cluster must hear that nothing was promised before the first one promises something.
	VotePause time.Duration
	// MaxAnswer is the longest answer in bytes, default 4 MiB: a manifest of 100,000 segments has at most 2.6 MB.
	MaxAnswer int

	// Resolver, Interfaces and Dial are the network; default dns.Shared, net.InterfaceAddrs and net.Dialer. What
	// the first two have answered is then used for a second.
	Resolver   Resolver
	Interfaces func() ([]net.Addr, error)
	Dial       func(ctx context.Context, network, address string) (net.Conn, error)
	// Secure authenticates this node on a new connection to host, as a peer is named; nil on a cluster without Kerberos. All calls
	// then use connections for InterQJournalProtocol, which service authorization opens to JournalNodes.
	Secure func(ctx context.Context, nc net.Conn, host string) (net.Conn, error)
	Logger *slog.Logger
}

func (c Config) ensureDefaults() Config {
	if len(c.Process) == 0 {
		c.Process = NewProcess()
	}
	if c.User == "" {
		c.User = User()
	}
	def(&c.Timeout, 30*time.Second)
	def(&c.LookupTimeout, 12*time.Second)
	def(&c.VoteTimeout, 3*time.Second)
	def(&c.SourceTimeout, 5*time.Second)
	def(&c.VotePause, VoteInterval*3/2)
	def(&c.MaxAnswer, 4<<20)
	if c.Resolver == nil {
		c.Resolver = &recentResolver{Resolver: dns.Shared}
	}
	if c.Interfaces == nil {
		var own recent[[]net.Addr]
		c.Interfaces = func() ([]net.Addr, error) { return own.get("", net.InterfaceAddrs) }
	}
	if c.Dial == nil {
		c.Dial = (&net.Dialer{}).DialContext
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	return c
}

func def[T int | time.Duration](p *T, v T) {
	if *p == 0 {
		*p = v
	}
}

// Resolver is the part of net.Resolver that is used.
type Resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// NewProcess returns a random id for one run of a JournalNode.
func NewProcess() []byte {
	id := append(make([]byte, 0, pb.ProcessIDLen), pb.ProcessIDPrefix...)
	id = id[:pb.ProcessIDLen]
	_, _ = rand.Read(id[len(pb.ProcessIDPrefix):]) // it never fails: package crypto/rand
	return id
}

// User returns the name by which a process without Kerberos calls others (Java UserGroupInformation.HadoopLoginModule.commit):
// HADOOP_USER_NAME, else the operating system's user.
func User() string {
	if name := os.Getenv("HADOOP_USER_NAME"); name != "" {
		return name
	}
	if u, err := osuser.Current(); err == nil && u.Name != "" {
		return u.Name
	}
	if name := os.Getenv("USER"); name != "" {
		return name
	}
	return "gojn" // a container's user without a name, for which Java ends with an error
}

// ListenAddress is Config.Listen for a command: where the node listens when it runs. It is nil if the name does not resolve.
func ListenAddress(ctx context.Context, a hadoopconf.SocketAddress) func() net.Addr {
	addr := &net.TCPAddr{Port: a.Port}
	if a.Host != "" {
		found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", a.Host)
		if err != nil || len(found) == 0 {
			return nil
		}
		addr.IP = found[0].Unmap().AsSlice()
	}
	return func() net.Addr { return addr }
}
