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

	"github.com/dustin/go-humanize/english"

	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/storage"
)

// nameNodeTimeout limits each round of NameNode queries, so that a slow NameNode does not hold up a report about the
// JournalNodes.
const nameNodeTimeout = 3 * time.Second

// A NameNodeState is the state that a NameNode reports, or the reason why it reports none.
type NameNodeState string

// The states of a NameNode. Only NameNodeDown proves that the NameNode is not running.
const (
	NameNodeActive   NameNodeState = "active"
	NameNodeStandby  NameNodeState = "standby"
	NameNodeObserver NameNodeState = "observer"
	NameNodeStarting NameNodeState = "starting" // loading its fsimage and edits
	NameNodeDown     NameNodeState = "down"     // the RPC and HTTP ports both refuse connections
	NameNodeUnknown  NameNodeState = "unknown"  // for example after a timeout, a DNS failure or denied access
)

// A ZKFCState is what a connection to a ZKFC's port has shown. It is empty if the port was not probed.
type ZKFCState string

// The states of a ZKFC. None of them proves that it is stopped.
const (
	ZKFCRunning ZKFCState = "running" // the port accepts connections
	ZKFCRefuses ZKFCState = "refuses" // the port refuses connections, as it also does behind a firewall that rejects them
	ZKFCHidden  ZKFCState = "hidden"  // the port cannot be reached, as behind a firewall or on a dead machine
)

// A NameNode describes a configured NameNode and, once it has been queried, its state.
type NameNode struct {
	ID          string `json:"id"` // empty without HA
	Nameservice string `json:"nameservice"`
	Address     string `json:"address"` // RPC address
	URL         string `json:"url"`
	// IP is the IP address that accepted or refused the connection to Address.
	IP    netip.Addr    `json:"ip,omitzero"`
	State NameNodeState `json:"state"`
	// AutomaticFailover is set if the site files, or those of a standby, leave the choice of the active NameNode to the ZKFCs.
	AutomaticFailover bool `json:"-"`
	// ZKFCAddress is the RPC address that its ZKFC would have. PollNameNodes probes that port and sets ZKFC even without
	// AutomaticFailover, which only the NameNodes' own files need to enable.
	ZKFCAddress string    `json:"-"`
	ZKFC        ZKFCState `json:"-"`
	// Listens is set if the RPC port accepted a connection.
	Listens bool `json:"-"`
	// Unreachable is set if its state is unknown because its machine or process does not respond at all.
	Unreachable bool `json:"-"`

	// The following fields are set only for an active, standby or observer NameNode. If a query fails, its fields
	// remain zero and Error gives the reason.
	SafeMode       bool         `json:"safeMode"`
	LastTxID       storage.TxID `json:"lastTxId"` // last txid applied or written
	CheckpointTxID storage.TxID `json:"checkpointTxId"`
	LastCheckpoint time.Time    `json:"lastCheckpoint,omitzero"`
	ClusterID      string       `json:"clusterId,omitempty"`

	Error string `json:"error,omitempty"`

	// OwnList is nil unless PollNameNodes has found that the NameNode runs with a different list of JournalNodes.
	OwnList *OwnList `json:"-"`
	// FormerList is set instead if the NameNode has the right names, but keeps dialing addresses that some of them no longer have.
	FormerList *OwnList `json:"-"`
	// Segment is the first txid of the segment that the NameNode has open on the JournalNodes, according to itself. It is
	// set by PollNameNodes, and is 0 if there is no such segment or if it is unknown.
	Segment storage.TxID `json:"-"`
	// Tailer and Fencing are set by PollNameNodes for a standby.
	Tailer  Tailer  `json:"-"`
	Fencing Fencing `json:"-"`
	// LongestSilence is how long the NameNode may go without calling the JournalNodes while it is active. It is set by PollNameNodes.
	LongestSilence time.Duration `json:"-"`
}

// Name returns the NameNode's ID, or its address if HA is not configured.
func (n NameNode) Name() string { return cmp.Or(n.ID, n.Address) }

// IsRunning reports whether the NameNode's process is known to be running.
func (n NameNode) IsRunning() bool {
	return n.Listens || (n.State != NameNodeDown && n.State != NameNodeUnknown)
}

// HasReported reports whether the NameNode's safe mode, txids and cluster are known. A busy NameNode may report only
// its state.
func (n NameNode) HasReported() bool { return n.hasLoaded() && n.Error == "" }

func (n NameNode) hasLoaded() bool {
	return n.State == NameNodeActive || n.State == NameNodeStandby || n.State == NameNodeObserver
}

// Host returns the host part of Address.
func (n NameNode) Host() string {
	host, _, _ := net.SplitHostPort(n.Address)
	return host
}

// QueryNameNodes queries the NameNodes of journal j concurrently. The result is empty if the configuration does not list
// them.
func (c *Cluster) QueryNameNodes(ctx context.Context, j peers.Journal) []NameNode {
	all, _ := c.ConfiguredNameNodes(ctx, j) // a JournalNode's configuration need not list NameNodes
	ctx, cancel := c.withNameNodeTimeout(ctx)
	defer cancel()
	var wg sync.WaitGroup
	for i := range all {
		wg.Go(func() { c.queryNameNode(ctx, &all[i]) })
	}
	wg.Wait()
	return all
}

func (c *Cluster) withNameNodeTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	limit := min(cmp.Or(c.options.Timeout, nameNodeTimeout), nameNodeTimeout)
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("no answer within %v", limit))
}

func (c *Cluster) queryNameNode(ctx context.Context, n *NameNode) {
	var wg sync.WaitGroup
	var rpcErr error
	wg.Go(func() { n.IP, rpcErr = c.probePort(ctx, n.Address) })
	var state NameNodeState
	err := c.NameNodeAttribute(ctx, n.URL, "NameNodeStatus", "State", &state)
	timedOut := ctx.Err() != nil
	switch {
	case errors.Is(err, errNoBean), err == nil && (state == "" || state == "initializing"):
		n.State = NameNodeStarting
		err = nil
	case err != nil:
	case state == NameNodeActive, state == NameNodeStandby, state == NameNodeObserver:
		n.State = state
		err = c.queryNameNodeDetails(ctx, n)
	default:
		err = fmt.Errorf("the NameNode reports the unexpected HA state %.40q", state)
	}
	wg.Wait()
	n.Listens = rpcErr == nil
	switch {
	case err == nil:
		return
	case n.State != NameNodeUnknown:
	case errors.Is(err, syscall.ECONNREFUSED) && errors.Is(rpcErr, syscall.ECONNREFUSED):
		n.State = NameNodeDown
		err = rpcErr
	case rpcErr == nil:
		n.Unreachable = timedOut // The kernel accepts connections for a frozen process too.
		err = fmt.Errorf("its RPC port is open, but the HTTP query failed: %w", err)
	default:
		op, isNetworkError := errors.AsType[*net.OpError](err)
		n.Unreachable = timedOut || (isNetworkError && op.Op == "dial")
	}
	n.Error = err.Error()
}

func (c *Cluster) dial(ctx context.Context, address string) (net.Conn, error) {
	if c.options.Dial != nil {
		return c.options.Dial(ctx, "tcp", address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// probePort opens and immediately closes a TCP connection, which a NameNode does not log. It returns the remote IP
// address, if known, even when the connection fails.
func (c *Cluster) probePort(ctx context.Context, address string) (netip.Addr, error) {
	var remote net.Addr
	conn, err := c.dial(ctx, address)
	if err == nil {
		remote = conn.RemoteAddr()
		_ = conn.Close() // nothing was sent
	} else if op, ok := errors.AsType[*net.OpError](err); ok {
		remote = op.Addr
	}
	tcp, _ := remote.(*net.TCPAddr)
	return tcp.AddrPort().Addr().Unmap(), err
}

// probeZKFC returns the state of the ZKFC at address. A reachable host responds at once, so it does not wait long for a
// port that a firewall hides.
func (c *Cluster) probeZKFC(ctx context.Context, address string) ZKFCState {
	ctx, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	switch _, err := c.probePort(ctx, address); {
	case err == nil:
		return ZKFCRunning
	case errors.Is(err, syscall.ECONNREFUSED):
		return ZKFCRefuses
	}
	return ZKFCHidden
}

// queryNameNodeDetails fills in the NameNode's safe mode, txids, cluster ID and checkpoint time. It fetches the
// attributes concurrently, so that one blocked request does not delay the others. The checkpoint time is a metric, and
// early Hadoop releases collect metrics under the namespace lock.
func (c *Cluster) queryNameNodeDetails(ctx context.Context, n *NameNode) error {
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
	if errs[1] == nil {
		if err := json.Unmarshal([]byte(transactions), &info); err != nil {
			errs[1] = fmt.Errorf("%s/jmx returned an invalid JournalTransactionInfo: %.80q", n.URL, transactions)
		}
	}
	n.LastTxID = info.LastAppliedOrWrittenTxID
	n.CheckpointTxID = info.MostRecentCheckpointTxID
	return cmp.Or(errs[:]...)
}

// InRollingUpgrade reports whether the NameNodes' nameservice is in a rolling upgrade, or Unknown if they do not
// respond. It relies on the standbys only if no NameNode is active, because a standby that has missed a rollback still
// reports the upgrade.
func (c *Cluster) InRollingUpgrade(ctx context.Context, all []NameNode) quorum.Verdict {
	if active := InState(all, NameNodeActive); len(active) > 0 {
		all = active
	}
	ctx, cancel := c.withNameNodeTimeout(ctx)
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

// errNoBean indicates that a NameNode is still starting. Its web server runs before the namespace is loaded.
var errNoBean = errors.New("the NameNode has not loaded its namespace yet")

// NameNodeAttribute fetches one attribute from /jmx on the NameNode at base, and decodes it into value. Fetching the
// whole bean could list every DataNode and take the namespace lock.
func (c *Cluster) NameNodeAttribute(ctx context.Context, base, bean, name string, value any) error {
	page, err := c.getFromNameNode(ctx, base, "/jmx?get=Hadoop:service=NameNode,name="+bean+"::"+name)
	if err != nil {
		return err
	}
	status := page.status
	errMissing := fmt.Errorf("%s/jmx %w %s (status %d)", base, errNoAttribute, name, status)
	if status == http.StatusNotFound {
		return errMissing
	}
	if status != http.StatusOK { // A refusal or a failure does not show that the attribute is missing.
		return fmt.Errorf("%s/jmx did not return the attribute %s (status %d)", base, name, status)
	}
	var response struct{ Beans []map[string]json.RawMessage }
	if err := json.Unmarshal(page.body, &response); err != nil || response.Beans == nil {
		return errMissing
	}
	if len(response.Beans) == 0 {
		return errNoBean
	}
	if err := json.Unmarshal(response.Beans[0][name], value); err != nil {
		return errMissing
	}
	return nil
}

type webPage struct {
	status int
	date   time.Time // on the server's clock
	body   []byte
}

func (c *Cluster) getFromNameNode(ctx context.Context, base, path string) (webPage, error) {
	var page webPage
	client, err := c.HTTP(ctx, base)
	if err != nil {
		return page, err
	}
	client.ServerTime = &page.date
	resp, err := client.Get(ctx, path)
	if err != nil {
		return page, err
	}
	defer resp.Body.Close()
	page.status = resp.StatusCode
	page.body, err = io.ReadAll(io.LimitReader(resp.Body, 4<<20))
	return page, err
}

// IsAt reports whether client is the NameNode's IP address. All loopback addresses are considered equal.
func (n NameNode) IsAt(client string) bool {
	ip, err := netip.ParseAddr(client)
	if err != nil {
		return false
	}
	return ip.Unmap() == n.IP || (ip.IsLoopback() && n.IP.IsLoopback())
}

// InState returns the NameNodes that are in one of the states.
func InState(all []NameNode, states ...NameNodeState) []NameNode {
	return slices.DeleteFunc(slices.Clone(all), func(n NameNode) bool { return !slices.Contains(states, n.State) })
}

// WithZKFC returns the NameNodes whose ZKFC is in one of the states.
func WithZKFC(all []NameNode, states ...ZKFCState) []NameNode {
	return slices.DeleteFunc(slices.Clone(all), func(n NameNode) bool { return !slices.Contains(states, n.ZKFC) })
}

// Names returns the names of the NameNodes as an English list, such as "nn1 and nn2".
func Names(all []NameNode) string {
	var names []string
	for _, n := range all {
		names = append(names, n.Name())
	}
	return english.WordSeries(names, "and")
}
