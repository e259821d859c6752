package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"gojn/internal/admin/fsck"
	"gojn/internal/admin/javanode"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
	"gojn/jnserver/peers"
	"gojn/servlet"
)

// httpTimeout limits the HTTP requests to one address. It is short enough to try two addresses before the check times
// out.
const httpTimeout = 4 * time.Second

// A runningNode holds what could be discovered about the JournalNode that gojn would replace.
type runningNode struct {
	isGojn bool // the node already runs gojn
	// These fields describe a Java JournalNode as seen in /proc and over HTTP. Either pointer may be nil.
	process  *javanode.Process
	httpInfo *javanode.HTTPInfo
	httpErr  error // error from reading the HTTP endpoints
	// httpAddr is the listen address at which the HTTP endpoints were read.
	httpAddr netip.AddrPort
	// config is the Java JournalNode's configuration. It is nil if no such node was found, or if configErr is set.
	config    *javaConfig
	configErr error

	// inUseEvidence describes the evidence that some program uses the node's ports or journals. It is empty if there is
	// none.
	inUseEvidence string
	// nonPeerProcesses lists the Java JournalNodes on this machine that were not identified as peers.
	nonPeerProcesses []*javanode.Process
	listeners        []javanode.Listener // all listening TCP sockets
	searchErr        error               // set if the sockets could not be listed or the search timed out
}

func (r *runningNode) isJava() bool { return r.process != nil || r.httpInfo != nil }

// jvmOptions returns the JVM options of the Java JournalNode.
func (r *runningNode) jvmOptions() []string {
	if r.httpInfo != nil {
		return r.httpInfo.Options
	}
	return r.process.Options
}

// properties returns the system properties of the Java JournalNode. If its HTTP endpoints could not be read, the result
// contains only the properties set by -D options.
func (r *runningNode) properties() map[string]string {
	if r.httpInfo != nil {
		return r.httpInfo.Properties
	}
	return javanode.Properties(r.process.Options)
}

// These bits record what a process has in common with the checked configuration. Their sum is a score in which each bit
// outweighs all the lower bits together.
const (
	matchSiteFiles = 1 << iota
	matchHTTPPort
	matchDirectory
	matchRPCPort
)

// findRunningNode looks for the node that gojn would replace. It abandons the search when ctx is done, because the
// files of any process may be on a hung disk.
func (c *checker) findRunningNode(ctx context.Context, others *peers.Peers) *runningNode {
	found := make(chan *runningNode, 1)
	go func() { found <- c.searchRunningNode(ctx, others) }()
	select {
	case r := <-found:
		return r
	case <-ctx.Done():
		return &runningNode{searchErr: context.Cause(ctx)}
	}
}

// searchRunningNode inspects all Java JournalNode processes and picks the one that best matches the configuration. It
// sends HTTP requests only to that process and to the node's own configured port.
func (c *checker) searchRunningNode(ctx context.Context, others *peers.Peers) *runningNode {
	r := &runningNode{}
	r.listeners, r.searchErr = c.proc.Listeners()
	var own []netip.AddrPort // the RPC address comes first
	for _, p := range daemon.Ports(c.settings) {
		own = append(own, resolve(ctx, p.Address))
		if l, taken := r.listenerAt(own[len(own)-1]); taken && r.inUseEvidence == "" {
			r.inUseEvidence = fmt.Sprintf("a program listens on %s", l.Address)
		}
	}
	holders := map[int]bool{}
	for _, dir := range c.settings.UsedDirs() {
		roots, _ := fsck.Roots(dir, nil) // the directory may have no journals yet
		for _, root := range roots {
			if pid, locked := lockHolder(root); locked {
				holders[pid] = true
				r.inUseEvidence = cmp.Or(r.inUseEvidence, "a program has locked "+root)
			}
		}
	}
	all := c.proc.Processes(r.listeners)
	peerAddrs := c.peerAddresses(ctx, others)
	bestScore := matchSiteFiles
	var sameSiteFiles []*javanode.Process // processes that match only by their site files
	for _, p := range all {
		score, addresses := c.matchScore(ctx, p, own, holders[p.PID])
		if score > bestScore {
			r.process = p
			bestScore = score
		}
		if !slices.ContainsFunc(addresses, func(a netip.AddrPort) bool { return overlapsAny(a, peerAddrs) }) {
			r.nonPeerProcesses = append(r.nonPeerProcesses, p)
			if score == matchSiteFiles {
				sameSiteFiles = append(sameSiteFiles, p)
			}
		}
	}
	name := daemon.OwnNames(ctx, c.settings, others)[0]
	if r.process == nil {
		c.queryHTTP(ctx, r, name, c.settings)
		r.process = r.findUninspectableProcess(all, own[0])
	}
	if !r.isGojn && !r.isJava() && len(sameSiteFiles) == 1 {
		r.process = sameSiteFiles[0]
	}
	if r.process != nil && r.httpInfo == nil {
		r.config, r.configErr = c.configFromProcess(r.process)
		if r.config != nil {
			c.queryHTTP(ctx, r, name, r.config.settings)
		}
		if r.httpInfo == nil && r.httpErr == nil {
			c.queryHTTP(ctx, r, name, c.settings)
		}
	}
	if r.httpInfo != nil {
		r.config, r.configErr = configFromHTTP(r.httpInfo)
	}
	return r
}

// matchScore scores how well p matches the checked configuration, whose listen addresses are in own, with the RPC
// address first. It also returns the addresses on which p listens. If p matches only by its site files and its sockets
// cannot be inspected, p's configured RPC address is returned instead.
func (c *checker) matchScore(
	ctx context.Context, p *javanode.Process, own []netip.AddrPort, holdsLock bool,
) (score int, addresses []netip.AddrPort) {
	site, _ := c.configFromProcess(p) // on error, match by ports and locks alone
	known := site != nil && site.confDir != ""
	if overlapsAny(own[0], p.ListenAddrs) {
		score |= matchRPCPort
	}
	pathsComparable := known && p.InspectErr == nil
	usedByGojn := func(dir string) bool { return containsDir(c.settings.UsedDirs(), dir) }
	if holdsLock || (pathsComparable && slices.ContainsFunc(site.settings.UsedDirs(), usedByGojn)) {
		score |= matchDirectory
	}
	if slices.ContainsFunc(own[1:], func(a netip.AddrPort) bool { return overlapsAny(a, p.ListenAddrs) }) {
		score |= matchHTTPPort
	}
	if known && c.Conf.ConfDir != "" && javanode.SameFile(site.confDir, c.Conf.ConfDir) {
		score |= matchSiteFiles
	}
	if score == matchSiteFiles && p.InspectErr != nil {
		return score, []netip.AddrPort{resolve(ctx, site.settings.RPC.Listen())}
	}
	return score, p.ListenAddrs
}

// findUninspectableProcess looks for the node among the processes whose sockets cannot be inspected. It matches the PID
// reported by /jmx or, if /jmx was not read, the user who owns the RPC socket. It returns nil unless exactly one
// process matches.
func (r *runningNode) findUninspectableProcess(all []*javanode.Process, rpc netip.AddrPort) *javanode.Process {
	l, taken := r.listenerAt(rpc)
	all = slices.DeleteFunc(slices.Clone(all), func(p *javanode.Process) bool {
		if p.InspectErr == nil {
			return true
		}
		if r.httpInfo != nil {
			return p.PID != r.httpInfo.PID
		}
		return !taken || p.UID != l.UID
	})
	if len(all) != 1 || r.isGojn {
		return nil
	}
	return all[0]
}

// peerAddresses returns the RPC addresses of the peers that could be running on this machine. It returns nil if the
// local node is not found in any shared edits URI.
func (c *checker) peerAddresses(ctx context.Context, others *peers.Peers) (addresses []netip.AddrPort) {
	if _, listed := others.OwnHosts(ctx); !listed {
		return nil
	}
	journals, _ := others.Journals() // the "peers" check reports these errors
	for _, j := range journals {
		list, _ := others.Of(ctx, j)
		for _, peer := range list.Peers {
			// Assume that a peer with this node's RPC port is on another machine, unless it has a loopback address.
			// Skip remote peers to avoid slow DNS lookups.
			if ip, _ := netip.ParseAddr(peer.Host); peer.Port != c.settings.RPC.Address.Port || ip.IsLoopback() {
				addresses = append(addresses, resolve(ctx, hadoopconf.SocketAddress{Host: peer.Host, Port: peer.Port}))
			}
		}
	}
	return addresses
}

// queryHTTP queries the HTTP or HTTPS port in the given settings, if something listens there, and stores the result in
// r. It never probes a process's other ports, which might belong to a debugger.
func (c *checker) queryHTTP(ctx context.Context, r *runningNode, name string, at *hadoopconf.JournalNode) {
	port := daemon.Ports(at)[1]
	wanted := resolve(ctx, port.Address)
	l, open := r.listenerAt(wanted)
	p := r.process
	ownedByOther := p != nil && p.InspectErr == nil && !slices.Contains(p.ListenAddrs, l.Address)
	if !open || ownedByOther {
		return
	}
	ctx, cancel := context.WithTimeoutCause(ctx, httpTimeout, fmt.Errorf("no answer within %v", httpTimeout))
	defer cancel()
	ip := l.Address.Addr()
	if ip.IsUnspecified() {
		ip = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	// The URL uses the node's host name, to match its certificate and Kerberos principal. The connection goes to the
	// local socket, whatever that name resolves to.
	client, err := c.httpClient(ctx, port.Server+"://"+net.JoinHostPort(name, strconv.Itoa(port.Address.Port)))
	client.Dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, netip.AddrPortFrom(ip, wanted.Port()).String())
	}
	// Do not send the Kerberos ticket to another user's process on an unexpected port. Any user can start a process
	// that looks like a JournalNode, and could replay the ticket to the real one.
	if l.UID != os.Geteuid() && !overlap(l.Address, resolve(ctx, daemon.Ports(c.settings)[1].Address)) {
		client.Identify = nil
	}
	r.httpErr = err
	if err != nil {
		return
	}
	if p == nil && isGojn(ctx, client) {
		r.isGojn = true
		return
	}
	r.httpInfo, r.httpErr = javanode.ReadHTTPInfo(ctx, client)
	// If the sockets of the process cannot be inspected, the port may belong to another node on this machine.
	if r.httpInfo != nil && p != nil && p.InspectErr != nil && r.httpInfo.PID != p.PID {
		r.httpInfo = nil
		r.httpErr = errors.New("a different JournalNode responds at " + client.URL)
	}
	if r.httpInfo != nil {
		r.httpAddr = l.Address
	}
}

func isGojn(ctx context.Context, client servlet.Client) bool {
	_, _, err := client.Health(ctx)
	return err == nil
}

// lockHolder reports whether the journal at root is locked, and by which process, without taking the lock. The pid is
// zero or negative if the kernel does not identify the holder.
func lockHolder(root string) (pid int, locked bool) {
	f, err := os.OpenFile(filepath.Join(root, "in_use.lock"), os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return 0, false
	}
	defer f.Close()
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	err = unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock)
	return int(lock.Pid), err == nil && lock.Type != unix.F_UNLCK
}

func containsDir(dirs []string, dir string) bool {
	return slices.ContainsFunc(dirs, func(d string) bool { return javanode.SameFile(d, dir) })
}
