package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
)

// nameNodeTimeout is the most that a question to the NameNodes may delay an answer about the JournalNodes.
const nameNodeTimeout = 3 * time.Second

// NameNodeState is what a NameNode says of itself, or why it says nothing.
type NameNodeState string

// The states of a NameNode. Only one that is down is known not to run.
const (
	NameNodeActive   NameNodeState = "active"
	NameNodeStandby  NameNodeState = "standby"
	NameNodeObserver NameNodeState = "observer"
	NameNodeStarting NameNodeState = "starting" // it loads its image and the edits
	NameNodeDown     NameNodeState = "down"     // both its ports refuse connections
	NameNodeUnknown  NameNodeState = "unknown"  // no answer in time, no such host, no permission
)

// NameNode is a NameNode that the site files name.
type NameNode struct {
	ID          string `json:"id"` // "" without HA
	Nameservice string `json:"nameservice"`
	Address     string `json:"address"` // of RPC
	URL         string `json:"url"`
	// IP is the address that took or refused the connection to Address.
	IP    netip.Addr    `json:"ip,omitzero"`
	State NameNodeState `json:"state"`
	// AutomaticFailover is set if the site files leave the choice of the active NameNode to the ZKFCs.
	AutomaticFailover bool `json:"-"`
	// Listens: its RPC port has taken a connection.
	Listens bool `json:"-"`

	// These are zero unless it is active, standby or observer. Even then they can be, and Error says why.
	SafeMode       bool         `json:"safeMode"`
	LastTxID       storage.TxID `json:"lastTxId"` // applied or written
	CheckpointTxID storage.TxID `json:"checkpointTxId"`
	LastCheckpoint time.Time    `json:"lastCheckpoint,omitzero"`
	ClusterID      string       `json:"clusterId,omitempty"`

	Error string `json:"error,omitempty"`

	// OwnList is nil unless PollNameNodes has found that the NameNode runs with a different list of JournalNodes.
	OwnList *OwnList `json:"-"`
}

// Name is the ID, or without HA the address.
func (n NameNode) Name() string { return cmp.Or(n.ID, n.Address) }

// IsRunning reports whether the NameNode's process is known to be running.
func (n NameNode) IsRunning() bool {
	return n.Listens || (n.State != NameNodeDown && n.State != NameNodeUnknown)
}

// HasReported reports whether the NameNode's safe mode, txids and cluster are known. A busy NameNode may report only its state.
func (n NameNode) HasReported() bool { return n.hasLoaded() && n.Error == "" }

func (n NameNode) hasLoaded() bool {
	return n.State == NameNodeActive || n.State == NameNodeStandby || n.State == NameNodeObserver
}

// Host returns the host part of Address.
func (n NameNode) Host() string {
	host, _, _ := net.SplitHostPort(n.Address)
	return host
}

// AskNameNodes asks the NameNodes of a journal, all at once. There are none if the site files do not name them.
func (c *Cluster) AskNameNodes(ctx context.Context, j peers.Journal) []NameNode {
	all, _ := c.ConfiguredNameNodes(j) // a JournalNode's site files need not
	ctx, cancel := c.forNameNodes(ctx)
	defer cancel()
	var wg sync.WaitGroup
	for i := range all {
		wg.Go(func() { c.askNameNode(ctx, &all[i]) })
	}
	wg.Wait()
	return all
}

func (c *Cluster) forNameNodes(ctx context.Context) (context.Context, context.CancelFunc) {
	limit := min(cmp.Or(c.options.Timeout, nameNodeTimeout), nameNodeTimeout)
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("no answer within %v", limit))
}

func (c *Cluster) askNameNode(ctx context.Context, n *NameNode) {
	var wg sync.WaitGroup
	var rpcErr error
	wg.Go(func() { n.IP, rpcErr = c.knock(ctx, n.Address) })
	var state NameNodeState
	err := c.NameNodeAttribute(ctx, n.URL, "NameNodeStatus", "State", &state)
	switch {
	case errors.Is(err, errNoBean), err == nil && (state == "" || state == "initializing"):
		n.State, err = NameNodeStarting, nil
	case err != nil:
	case state == NameNodeActive, state == NameNodeStandby, state == NameNodeObserver:
		n.State, err = state, c.askProgress(ctx, n)
	default:
		err = fmt.Errorf("its state is %.40q", state)
	}
	wg.Wait()
	n.Listens = rpcErr == nil
	switch {
	case err == nil:
		return
	case n.State != NameNodeUnknown:
	case errors.Is(err, syscall.ECONNREFUSED) && errors.Is(rpcErr, syscall.ECONNREFUSED):
		n.State, err = NameNodeDown, rpcErr
	case rpcErr == nil:
		err = fmt.Errorf("its RPC port is open, but: %w", err)
	}
	n.Error = err.Error()
}

func (c *Cluster) dial(ctx context.Context, address string) (net.Conn, error) {
	if c.options.Dial != nil {
		return c.options.Dial(ctx, "tcp", address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// knock opens a connection and closes it, which a NameNode does not log.
func (c *Cluster) knock(ctx context.Context, address string) (netip.Addr, error) {
	var remote net.Addr
	var op *net.OpError
	conn, err := c.dial(ctx, address)
	if err == nil {
		remote = conn.RemoteAddr()
		_ = conn.Close() // nothing was sent
	} else if errors.As(err, &op) {
		remote = op.Addr
	}
	tcp, _ := remote.(*net.TCPAddr)
	return tcp.AddrPort().Addr().Unmap(), err
}

// askProgress gets each attribute by itself, so that one that waits costs no other. The time is among the metrics, which early
// releases collect under the namespace's lock.
func (c *Cluster) askProgress(ctx context.Context, n *NameNode) error {
	var mode, transactions string
	var millis int64
	var errs [4]error
	var wg sync.WaitGroup
	wg.Go(func() { errs[0] = c.NameNodeAttribute(ctx, n.URL, "FSNamesystemState", "FSState", &mode) })
	wg.Go(func() {
		errs[1] = c.NameNodeAttribute(ctx, n.URL, "NameNodeInfo", "JournalTransactionInfo", &transactions)
	})
	wg.Go(func() { errs[2] = c.NameNodeAttribute(ctx, n.URL, "NameNodeInfo", "ClusterId", &n.ClusterID) })
	wg.Go(func() { errs[3] = c.NameNodeAttribute(ctx, n.URL, "FSNamesystem", "LastCheckpointTime", &millis) })
	wg.Wait()
	n.SafeMode = mode == "safeMode"
	if millis > 0 {
		n.LastCheckpoint = time.UnixMilli(millis)
	}
	var info struct {
		LastAppliedOrWrittenTxID, MostRecentCheckpointTxID storage.TxID `json:",string"`
	}
	if errs[1] == nil && json.Unmarshal([]byte(transactions), &info) != nil {
		errs[1] = fmt.Errorf("%s/jmx has %.80q as JournalTransactionInfo", n.URL, transactions)
	}
	n.LastTxID, n.CheckpointTxID = info.LastAppliedOrWrittenTxID, info.MostRecentCheckpointTxID
	return cmp.Or(errs[:]...)
}

// InRollingUpgrade reports whether the NameNodes' nameservice is in a rolling upgrade, or Unknown if they do not respond. It relies on the
// standbys only if no NameNode is active, because a standby that has missed a rollback still reports the upgrade.
func (c *Cluster) InRollingUpgrade(ctx context.Context, all []NameNode) quorum.Verdict {
	if active := InState(all, NameNodeActive); len(active) > 0 {
		all = active
	}
	ctx, cancel := c.forNameNodes(ctx)
	defer cancel()
	verdict := quorum.Unknown
	for _, n := range all {
		if !n.hasLoaded() {
			continue
		}
		var upgrade struct{ StartTime, FinalizeTime int64 }
		// Without an upgrade the attribute is null, which Hadoop's servlet reports as a missing attribute.
		err := c.NameNodeAttribute(ctx, n.URL, "NameNodeInfo", "RollingUpgradeStatus", &upgrade)
		switch {
		case err != nil && !errors.Is(err, errNoAttribute):
			return quorum.Unknown
		case upgrade.StartTime > 0 && upgrade.FinalizeTime == 0:
			return quorum.Yes
		}
		verdict = quorum.No
	}
	return verdict
}

// errNoAttribute is wrapped by the error for a response that lacks the requested attribute.
var errNoAttribute = errors.New("has no attribute")

// errNoBean is the answer of a NameNode that starts: its web server runs before the namespace is loaded.
var errNoBean = errors.New("the NameNode has not loaded its namespace yet")

// NameNodeAttribute decodes one attribute of /jmx. A whole bean may list all DataNodes, and take the namespace's lock.
func (c *Cluster) NameNodeAttribute(ctx context.Context, base, bean, name string, value any) error {
	body, status, err := c.nameNodePage(ctx, base, "/jmx?get=Hadoop:service=NameNode,name="+bean+"::"+name)
	if err != nil {
		return err
	}
	var answer struct{ Beans []map[string]json.RawMessage }
	switch {
	case status != http.StatusOK || json.Unmarshal(body, &answer) != nil || answer.Beans == nil:
	case len(answer.Beans) == 0:
		return errNoBean
	case json.Unmarshal(answer.Beans[0][name], value) == nil:
		return nil
	}
	return fmt.Errorf("%s/jmx %w %s (status %d)", base, errNoAttribute, name, status)
}

func (c *Cluster) nameNodePage(ctx context.Context, base, page string) (body []byte, status int, err error) {
	client, err := c.HTTP(ctx, base)
	if err != nil {
		return nil, 0, err
	}
	resp, err := client.Get(ctx, page)
	if err != nil {
		return nil, 0, err
	}
	defer resp.Body.Close()
	body, err = io.ReadAll(io.LimitReader(resp.Body, 4<<20))
	return body, resp.StatusCode, err
}

// IsAt reports whether a client's address is the NameNode's.
func (n NameNode) IsAt(client string) bool {
	ip, err := netip.ParseAddr(client)
	return err == nil && (ip.Unmap() == n.IP || ip.IsLoopback() && n.IP.IsLoopback())
}

// InState returns the NameNodes that are in one of the states.
func InState(all []NameNode, states ...NameNodeState) []NameNode {
	return slices.DeleteFunc(slices.Clone(all), func(n NameNode) bool { return !slices.Contains(states, n.State) })
}
