package hadoop

import (
	"context"
	"time"

	"gojn/compat-tests/internal/wire"
)

// The methods in this file call a NameNode's RPC port directly, which avoids starting a JVM for an admin command. With
// Kerberos they need SecureRealm.Authenticate.

const (
	clientProtocol = "org.apache.hadoop.hdfs.protocol.ClientProtocol"
	haProtocol     = "org.apache.hadoop.ha.HAServiceProtocol"
)

// dial connects as the user who runs the NameNode. The call timeout is long so that the NameNode's own timeouts expire
// first.
func (n *NameNode) dial(ctx context.Context, protocol string) (*wire.Client, error) {
	me, err := n.site.Superuser()
	if err != nil {
		return nil, err
	}
	var conn *wire.Client
	if realm := n.site.Realm; realm != nil && realm.Authenticate != nil {
		conn, err = wire.DialSecure(ctx, n.RPC, protocol, "hdfs@"+Realm, realm.Authenticate)
	} else {
		conn, err = wire.Dial(ctx, n.RPC, protocol, me)
	}
	if err == nil {
		conn.Timeout = 5 * time.Minute
	}
	return conn, err
}

func (n *NameNode) call(ctx context.Context, protocol, method string, request wire.Message) ([]byte, error) {
	conn, err := n.dial(ctx, protocol)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.Call(method, request)
}

// Connect opens a ClientProtocol connection that can be used for several calls.
func (n *NameNode) Connect(ctx context.Context) (*wire.Client, error) {
	return n.dial(ctx, clientProtocol)
}

// Call makes a single ClientProtocol call.
func (n *NameNode) Call(ctx context.Context, method string, request wire.Message) ([]byte, error) {
	return n.call(ctx, clientProtocol, method, request)
}

// TransitionTo makes the NameNode "Active" or "Standby", even if automatic failover is configured.
func (n *NameNode) TransitionTo(ctx context.Context, state string) error {
	const forcedByUser = 1 // HARequestSource
	_, err := n.call(ctx, haProtocol, "transitionTo"+state, wire.Message{}.Bytes(1, wire.Message{}.Int(1, forcedByUser)))
	return err
}

// RollEdits starts a new segment.
func (n *NameNode) RollEdits(ctx context.Context) error {
	_, err := n.Call(ctx, "rollEdits", nil)
	return err
}

// SetSafeMode enters or leaves safe mode.
func (n *NameNode) SetSafeMode(ctx context.Context, on bool) error {
	const leave, enter = 1, 2 // SafeModeActionProto
	_, err := n.Call(ctx, "setSafeMode", wire.Message{}.Int(1, map[bool]int64{false: leave, true: enter}[on]))
	return err
}

// Mkdirs creates a directory and its parents.
func (n *NameNode) Mkdirs(ctx context.Context, path string) error {
	_, err := n.Call(ctx, "mkdirs", wire.Message{}.String(1, path).Bytes(2, wire.Message{}.Int(1, 0o755)).Bool(3, true))
	return err
}

// Missing returns the given paths that do not exist in HDFS.
func (n *NameNode) Missing(ctx context.Context, paths ...string) (missing []string, err error) {
	conn, err := n.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	for _, path := range paths {
		info, err := conn.Call("getFileInfo", wire.Message{}.String(1, path))
		if err != nil {
			return nil, err
		}
		if len(info) == 0 {
			missing = append(missing, path)
		}
	}
	return missing, nil
}
