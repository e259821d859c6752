package hadoopconf

import (
	"time"

	"gojn/internal/config/conffile"
)

var rpcKeys = &section{title: "RPC port"}

var (
	rpcAddress = newKey(rpcKeys, Key{
		Name: "dfs.journalnode.rpc-address", Default: "0.0.0.0:8485", File: HDFSDefault,
		Doc: "The RPC address. Without a port, any free port is used.",
	}, conffile.Address(0))
	rpcBindHost = newKey(rpcKeys, Key{
		Name: "dfs.journalnode.rpc-bind-host", File: HDFSDefault, In27: NotIn27,
		Doc: "The bind address, if it differs.",
	}, conffile.BindHost)
	handlerCount = newKey(rpcKeys, Key{
		Name: "dfs.journalnode.handler.count", Default: "5", File: HDFSDefault, In27: NotIn27,
		Doc: "Maximum number of concurrent calls for each journal.",
	}, conffile.Positive(conffile.Integer))
	maxDataLength = newKey(rpcKeys, Key{
		Name: "ipc.maximum.data.length", Default: "134217728", File: CoreDefault,
		Doc: "Maximum request size in bytes. A larger request closes the connection.",
	}, conffile.Positive(conffile.Integer))
	maxResponseSize = newKey(rpcKeys, Key{
		Name: "ipc.server.max.response.size", Default: "1048576", File: CoreDefault, In27: CodeIn27,
		Doc: "Responses above this size in bytes are logged.",
	}, conffile.Integer)
	rpcListenQueue = newKey(rpcKeys, Key{
		Name: "ipc.server.listen.queue.size", Default: "256", File: CoreDefault,
		Doc: "Length of the port's listen queue.",
	}, conffile.Integer)
	maxConnections = newKey(rpcKeys, Key{
		Name: "ipc.server.max.connections", Default: "0", File: CoreDefault,
		Doc: "Maximum number of connections. 0 or less: no limit.",
	}, conffile.Integer)
	idleThreshold = newKey(rpcKeys, Key{
		Name: "ipc.client.idlethreshold", Default: "4000", File: CoreDefault,
		Doc: "Idle connections are only closed if this many connections are open.",
	}, conffile.Integer)
	idleKillMax = newKey(rpcKeys, Key{
		Name: "ipc.client.kill.max", Default: "10", File: CoreDefault,
		Doc: "How many idle connections are closed at once.",
	}, conffile.Integer)
	maxIdleTime = newKey(rpcKeys, Key{
		Name: "ipc.client.connection.maxidletime", Default: "10000", File: CoreDefault,
		Doc: "A connection is idle after twice this many milliseconds without a call.",
	}, conffile.Milliseconds)
	idleScanInterval = newKey(rpcKeys, Key{
		Name: "ipc.client.connection.idle-scan-interval.ms", Default: "10000", File: CoreDefault, In27: CodeIn27,
		Doc: "Interval between scans for idle connections, in milliseconds.",
	}, conffile.Positive(conffile.Milliseconds))
	logSlowRPC = newKey(rpcKeys, Key{
		Name: "ipc.server.log.slow.rpc", Default: "false", File: CoreDefault,
		Doc: "`true`: calls that take much longer than others are logged.",
	}, conffile.Boolean)
	slowRPCThreshold = newKey(rpcKeys, Key{
		Name: "ipc.server.log.slow.rpc.threshold.ms", Default: "0", File: CoreDefault, In27: NotIn27,
		Doc: "Minimum duration of a call that is logged as slow, in milliseconds.",
	}, conffile.Milliseconds)
	purgeInterval = newKey(rpcKeys, Key{
		Name: "ipc.server.purge.interval", Default: "15", File: CoreDefault, In27: NotIn27,
		Doc: "Minutes that a client may take to read a response, and that a NameNode may pause within a request.",
	}, conffile.Positive(conffile.Duration(time.Minute)))
)

// RPCServer is the configuration of the RPC port.
type RPCServer struct {
	Address  SocketAddress // address that other nodes connect to
	BindHost string        // if non-empty, the host to listen on instead of Address.Host

	MaxDataLength   int // maximum request size in bytes; at least 1
	MaxResponseWarn int // responses larger than this many bytes are logged
	ListenQueue     int // 0 or less selects the system default
	MaxConnections  int // 0 means no limit

	// Every IdleScanInterval, if at least IdleThreshold connections are open, the server closes up to IdleKillMax
	// connections that have been idle for 2*MaxIdleTime. See Java's Server.ConnectionManager.
	IdleThreshold    int
	IdleKillMax      int
	MaxIdleTime      time.Duration // always positive
	IdleScanInterval time.Duration

	PurgeInterval time.Duration // how long a client may take to read a response; at least a minute

	// LogSlow enables logging of calls that take much longer than usual and longer than LogSlowThreshold.
	LogSlow          bool
	LogSlowThreshold time.Duration
}

// Listen returns the address to listen on.
func (s RPCServer) Listen() SocketAddress { return s.Address.WithHost(s.BindHost) }

func (r *reader) rpcServer() RPCServer {
	return RPCServer{
		Address:          rpcAddress.read(r),
		BindHost:         rpcBindHost.read(r),
		MaxDataLength:    maxDataLength.read(r),
		MaxResponseWarn:  maxResponseSize.read(r),
		ListenQueue:      rpcListenQueue.read(r),
		MaxConnections:   max(0, maxConnections.read(r)),
		IdleThreshold:    idleThreshold.read(r),
		IdleKillMax:      idleKillMax.read(r),
		MaxIdleTime:      max(1, maxIdleTime.read(r)), // Java accepts 0 or less, which makes every connection idle
		IdleScanInterval: idleScanInterval.read(r),
		PurgeInterval:    purgeInterval.read(r),
		LogSlow:          logSlowRPC.read(r),
		LogSlowThreshold: slowRPCThreshold.read(r),
	}
}
