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
	pb "gojn/qjournalpb"
	"gojn/storage"
)

// A Config specifies the nodes and how to query them. The zero value of a field selects its default.
type Config struct {
	// SharedEdits holds the configuration keys that list the nodes of each journal.
	SharedEdits hadoopconf.SharedEdits
	// Listen, if not nil, returns the address and port of this node's RPC server, or nil if the server is not listening
	// yet.
	Listen func() net.Addr
	// Process is sent as the client ID of every call, so that a node can recognize calls from itself. It must match
	// jnserver.Config.Process. If it is empty, NewProcessID generates an ID.
	Process []byte
	// User is the user name sent with calls. The default is the result of [User].
	User string
	// Nameservice, if not nil, returns the nameservice ID that a journal's NameNodes have sent, or "" if none has.
	Nameservice func(jid string) string
	// Promised, if not nil, returns this node's promised epoch, which is sent to peers when their state is queried.
	Promised func(jid string) storage.Epoch

	// KeepConnections enables the reuse of connections, which suits a running node. Otherwise each call opens its own
	// connection.
	KeepConnections bool

	// Timeout limits each query, including the time to connect. The default is 30 seconds.
	Timeout time.Duration
	// LookupTimeout limits the wait for a DNS lookup, so that one name cannot use up the 20 seconds that a NameNode
	// allows for a call. The lookup continues in the background. The default of 12 seconds allows for two unresponsive
	// DNS servers.
	LookupTimeout time.Duration
	// VoteTimeout limits the queries of NothingPromised, HighestPromise and Voters; the default is 3 seconds.
	// StateTimeout limits the queries of Sources and Holders, and the first call of [Peers.Poll] and Report; the
	// default is 5 seconds.
	VoteTimeout, StateTimeout time.Duration
	// VotePause is how long NothingPromised waits before it returns success. A negative value disables the pause. In a
	// new cluster, each node must see that the others have promised nothing before any of them promises an epoch. The
	// default exceeds VoteInterval, so that every node polls during the pause.
	VotePause time.Duration
	// MaxResponseSize is the maximum size of a response in bytes. The default is 4 MiB; a manifest of 100,000 segments
	// takes at most 2.6 MB.
	MaxResponseSize int

	// Resolver, Interfaces and Dial provide access to the network. They default to dns.Shared, net.InterfaceAddrs and a
	// net.Dialer. The results of the first two defaults are cached for one second.
	Resolver   Resolver
	Interfaces func() ([]net.Addr, error)
	Dial       func(ctx context.Context, network, address string) (net.Conn, error)
	// Secure authenticates this node on a new connection to the peer with the given host name. It is nil on a cluster
	// without Kerberos. If it is set, all connections declare InterQJournalProtocol, which service authorization allows
	// JournalNodes to use.
	Secure func(ctx context.Context, nc net.Conn, host string) (net.Conn, error)
	Logger *slog.Logger
}

func (c Config) ensureDefaults() Config {
	if len(c.Process) == 0 {
		c.Process = NewProcessID()
	}
	if c.User == "" {
		c.User = User()
	}
	setDefault(&c.Timeout, 30*time.Second)
	setDefault(&c.LookupTimeout, 12*time.Second)
	setDefault(&c.VoteTimeout, 3*time.Second)
	setDefault(&c.StateTimeout, 5*time.Second)
	setDefault(&c.VotePause, VoteInterval*3/2)
	setDefault(&c.MaxResponseSize, 4<<20)
	if c.Resolver == nil {
		c.Resolver = &cachingResolver{Resolver: dns.Shared}
	}
	if c.Interfaces == nil {
		var own lookupCache[[]net.Addr]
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

func setDefault[T int | time.Duration](p *T, v T) {
	if *p == 0 {
		*p = v
	}
}

// A Resolver looks up the addresses of a host. It is implemented by *net.Resolver.
type Resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// NewProcessID returns a random ID that identifies one run of a JournalNode.
func NewProcessID() []byte {
	id := append(make([]byte, 0, pb.ProcessIDLen), pb.ProcessIDPrefix...)
	id = id[:pb.ProcessIDLen]
	_, _ = rand.Read(id[len(pb.ProcessIDPrefix):]) // crypto/rand.Read never returns an error
	return id
}

// User returns the user name that a process without Kerberos sends with its calls: HADOOP_USER_NAME if it is set, or
// else the operating system's user. See Java's UserGroupInformation.HadoopLoginModule.commit.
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
	return "gojn" // a user in a container may have no name; Java fails in that case
}

// ListenAddress returns a value for Config.Listen that reports the configured address a, for commands that run outside
// the node's process. It returns nil if the host does not resolve.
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
