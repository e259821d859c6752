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
	"gojn/internal/cluster/nodeclient"
	"gojn/internal/cluster/peers"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon/listen"
)

// pagesTime is how long the pages at one address may take. Two addresses are tried within patience.
const pagesTime = 4 * time.Second

// running is the node that one with the checked configuration would replace, as far as it could be seen.
type running struct {
	gojn bool
	// process and pages are those of Java's node. Either may be nil, and noPages says why.
	process *javanode.Process
	pages   *javanode.Pages
	noPages error
	// answered is the socket that has sent the pages.
	answered netip.AddrPort
	// site is the configuration of Java's node; nil if none was found, or if it cannot be read.
	site   *javaSite
	noSite error

	// sign is what shows that something runs in the node's place; "" if nothing does.
	sign string
	// strangers are Java's nodes of which nothing shows that they are this one, or that they are another node of its quorum.
	strangers   []*javanode.Process
	listeners   []javanode.Listener
	noListeners error
}

func (r *running) java() bool { return r.process != nil || r.pages != nil }

// options returns the JVM options of the Java JournalNode.
func (r *running) options() []string {
	if r.pages != nil {
		return r.pages.Options
	}
	return r.process.Options
}

// properties are the system properties that options set; the pages add those that a JVM has from elsewhere.
func (r *running) properties() map[string]string {
	if r.pages != nil {
		return r.pages.Properties
	}
	return javanode.Properties(r.process.Options)
}

// What ties a process to the checked configuration. Each counts for more than all that are before it together.
const (
	bySiteFiles = 1 << iota
	byWebPort
	byDirectory
	byRPCPort
)

// findRunning gives up when ctx ends, as the files of any process may be on a disk that hangs.
func (c *checker) findRunning(ctx context.Context, others *peers.Peers) *running {
	found := make(chan *running, 1)
	go func() { found <- c.search(ctx, others) }()
	select {
	case r := <-found:
		return r
	case <-ctx.Done():
		return &running{noListeners: context.Cause(ctx)}
	}
}

// search looks at all of Java's processes, but asks only the one that it has chosen, and what listens on this node's own port.
func (c *checker) search(ctx context.Context, others *peers.Peers) *running {
	r := &running{}
	r.listeners, r.noListeners = c.proc.Listeners()
	var own []netip.AddrPort // RPC comes first
	for _, p := range listen.Ports(c.settings) {
		own = append(own, resolve(ctx, p.Address))
		if l, taken := r.listenerAt(own[len(own)-1]); taken && r.sign == "" {
			r.sign = fmt.Sprintf("a program listens on %s", l.Address)
		}
	}
	holders := map[int]bool{}
	for _, dir := range c.settings.UsedDirs() {
		roots, _ := fsck.Roots(dir, nil) // there may be none
		for _, root := range roots {
			if pid, locked := lockHolder(root); locked {
				holders[pid], r.sign = true, cmp.Or(r.sign, "a program has locked "+root)
			}
		}
	}
	all, ofPeers, strongest := c.proc.Processes(r.listeners), c.peerAddresses(ctx, others), bySiteFiles
	var sharing []*javanode.Process // the site files, and nothing else
	for _, p := range all {
		tie, addresses := c.tie(ctx, p, own, holders[p.PID])
		if tie > strongest {
			r.process, strongest = p, tie
		}
		if !slices.ContainsFunc(addresses, func(a netip.AddrPort) bool { return overlapsAny(a, ofPeers) }) {
			if r.strangers = append(r.strangers, p); tie == bySiteFiles {
				sharing = append(sharing, p)
			}
		}
	}
	name := listen.OwnNames(ctx, c.settings, others)[0]
	if r.process == nil {
		c.askAt(ctx, r, name, c.settings)
		r.process = r.owner(all, own[0])
	}
	if !r.gojn && !r.java() && len(sharing) == 1 {
		r.process = sharing[0]
	}
	if r.process != nil && r.pages == nil {
		if r.site, r.noSite = c.siteOfProcess(r.process); r.site != nil {
			c.askAt(ctx, r, name, r.site.settings)
		}
		if r.pages == nil && r.noPages == nil {
			c.askAt(ctx, r, name, c.settings)
		}
	}
	if r.pages != nil {
		r.site, r.noSite = siteOfPages(r.pages)
	}
	return r
}

// tie also returns where the process listens, or else where its site files and arguments say that it does.
func (c *checker) tie(ctx context.Context, p *javanode.Process, own []netip.AddrPort, locks bool) (tie int, addresses []netip.AddrPort) {
	site, _ := c.siteOfProcess(p) // then its ports and files must tell
	known := site != nil && site.confDir != ""
	if overlapsAny(own[0], p.Listens) {
		tie |= byRPCPort
	}
	if locks || known && p.Hidden == nil && slices.ContainsFunc(site.settings.UsedDirs(), func(dir string) bool {
		return containsDir(c.settings.UsedDirs(), dir)
	}) {
		tie |= byDirectory
	}
	if slices.ContainsFunc(own[1:], func(a netip.AddrPort) bool { return overlapsAny(a, p.Listens) }) {
		tie |= byWebPort
	}
	if known && c.Conf.ConfDir != "" && javanode.SameFile(site.confDir, c.Conf.ConfDir) {
		tie |= bySiteFiles
	}
	if tie == bySiteFiles && p.Hidden != nil {
		return tie, []netip.AddrPort{resolve(ctx, site.settings.RPC.Listen())}
	}
	return tie, p.Listens
}

// owner finds the node among the processes whose sockets cannot be seen: by the pid on its pages, or else as the only one of the user
// who has the RPC port.
func (r *running) owner(all []*javanode.Process, rpc netip.AddrPort) *javanode.Process {
	l, taken := r.listenerAt(rpc)
	all = slices.DeleteFunc(slices.Clone(all), func(p *javanode.Process) bool {
		return p.Hidden == nil || r.pages != nil && p.PID != r.pages.PID || r.pages == nil && (!taken || p.UID != l.UID)
	})
	if len(all) != 1 || r.gojn {
		return nil
	}
	return all[0]
}

// peerAddresses returns the addresses of the other nodes, if the lists name this one too.
func (c *checker) peerAddresses(ctx context.Context, others *peers.Peers) (addresses []netip.AddrPort) {
	if _, listed := others.Dialed(ctx); !listed {
		return nil
	}
	journals, _ := others.Journals() // the line of the peers has the errors
	for _, j := range journals {
		list, _ := others.Of(ctx, j)
		for _, peer := range list.Peers {
			// A name with this node's port is another machine's, unless it is on loopback. Looking it up would only take time.
			if ip, _ := netip.ParseAddr(peer.Host); peer.Port != c.settings.RPC.Address.Port || ip.IsLoopback() {
				addresses = append(addresses, resolve(ctx, hadoopconf.SocketAddress{Host: peer.Host, Port: peer.Port}))
			}
		}
	}
	return addresses
}

// askAt reads the pages on the web port of a configuration, if that is open. No other port is tried: it may be that of a debugger.
func (c *checker) askAt(ctx context.Context, r *running, name string, at *hadoopconf.JournalNode) {
	port := listen.Ports(at)[1]
	wanted := resolve(ctx, port.Address)
	l, open := r.listenerAt(wanted)
	p := r.process
	if !open || p != nil && p.Hidden == nil && !slices.Contains(p.Listens, l.Address) {
		return
	}
	ctx, cancel := context.WithTimeoutCause(ctx, pagesTime, fmt.Errorf("no answer within %v", pagesTime))
	defer cancel()
	ip := l.Address.Addr()
	if ip.IsUnspecified() {
		ip = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	// Certificates and tickets are for the node's name, and the connection stays on this machine whatever that name resolves to.
	client, err := c.web(ctx, port.Server+"://"+net.JoinHostPort(name, strconv.Itoa(port.Address.Port)))
	client.Dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, netip.AddrPortFrom(ip, wanted.Port()).String())
	}
	// Any user can start a process that looks like a node, and could show the ticket to the real one.
	if l.UID != os.Geteuid() && !overlap(l.Address, resolve(ctx, listen.Ports(c.settings)[1].Address)) {
		client.Identify = nil
	}
	if r.noPages = err; err != nil {
		return
	}
	if p == nil && isGojn(ctx, client) {
		r.gojn = true
		return
	}
	r.pages, r.noPages = javanode.ReadPages(ctx, client)
	// The process was found by its lock or its site files, and the port may be that of a node beside it.
	if r.pages != nil && p != nil && p.Hidden != nil && r.pages.PID != p.PID {
		r.pages, r.noPages = nil, errors.New("another node answers at "+client.URL)
	}
	if r.pages != nil {
		r.answered = l.Address
	}
}

func isGojn(ctx context.Context, client nodeclient.Client) bool {
	_, _, err := client.Health(ctx)
	return err == nil
}

// lockHolder asks who has locked a journal, without locking it. The pid is 0 or less if the kernel does not tell.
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
