package simtests

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
	"gojn/jnserver/extension/fulldisk"
	"gojn/sim-tests/history"
	"gojn/storage/vfs"
)

// node is a JournalNode's machine.
type node struct {
	world *world
	id    int
	disk  *disk
	// startedWithList is the list of JournalNode hosts with which the node was last started. outdatedList, if set, is a
	// wrong list that the node is configured with instead of the cluster's.
	startedWithList, outdatedList []int
	// extraLatency is the extra delay of the node's responses to NameNodes, in nanoseconds.
	extraLatency atomic.Int64
	// mutatingCalls is the number of NameNode calls in flight to the node, not counting reads.
	mutatingCalls atomic.Int64
	// missedRollback is set if the node still holds a log that the other nodes have rolled back. NameNodes do not
	// contact such a node.
	missedRollback bool
	snapshot       *snapshot

	mu      sync.Mutex
	process *process      // nil if the node is not running
	crashed chan struct{} // closed to make the process shut down
	ended   chan struct{} // closed once the process has shut down and released its file locks
}

// host returns the node's host number in the network.
func (n *node) host() int { return n.world.base + n.id }

// nodeHosts returns the host numbers of the cluster's current JournalNodes.
func (w *world) nodeHosts() (hosts []int) {
	for _, n := range w.nodes[:w.size] {
		hosts = append(hosts, n.host())
	}
	return hosts
}

// fixPeerList corrects the node's configured list of JournalNodes, and stops the node if it was started with a
// different list.
func (n *node) fixPeerList() {
	if n.outdatedList = nil; !slices.Equal(n.startedWithList, n.world.nodeHosts()) {
		n.crash(history.Stop)
	}
}

// conf returns the configuration for the given host, listing the cluster's current JournalNodes.
func (w *world) conf(host int) hadoopconf.Options {
	if list := w.siteFiles[host]; list != nil {
		return w.confWith(host, list)
	}
	return w.confWith(host, w.nodeHosts())
}

func (w *world) confWith(host int, list []int) hadoopconf.Options {
	var nodes []string
	for _, listed := range list {
		nodes = append(nodes, address(listed, rpcPort).String())
	}
	o := hadoopconf.Options{Environ: []string{}, Env: func(string) (string, bool) { return "", false },
		ReadFile: func(string) ([]byte, error) { return nil, os.ErrNotExist }}
	for _, kv := range [][2]any{
		{"dfs.journalnode.rpc-address", address(host, rpcPort)},
		{"dfs.journalnode.http-address", address(host, httpPort)},
		{"dfs.journalnode.edits.dir", editsDir},
		{"dfs.namenode.shared.edits.dir", "qjournal://" + strings.Join(nodes, ";") + "/" + jid},
		{"gojn.compat.release", "3.5"},
		{"dfs.journalnode.enable.sync", w.SyncEvery > 0},
		{"dfs.journalnode.sync.interval", max(w.SyncEvery.Milliseconds(), 1000)},
		{"dfs.journalnode.enable.sync.format", w.SyncFormat},
		{"dfs.ha.tail-edits.in-progress", w.Tailing},
		{"dfs.namenode.edits.noeditlogchannelflush", w.SyncedWrites},
		{"gojn.scrub.interval", w.ScrubEvery.Milliseconds()},
	} {
		o.Defines = append(o.Defines, hadoopconf.KV{Key: fmt.Sprint(kv[0]), Value: fmt.Sprint(kv[1])})
	}
	if n := w.blocked; n != nil && n.host() != host {
		o.Defines = append(o.Defines, hadoopconf.KV{Key: "hadoop.security.authorization", Value: "true"},
			hadoopconf.KV{Key: "security.service.authorization.default.hosts.blocked", Value: address(n.host(), 0).Addr().String()})
	}
	return o
}

// settingsOf parses a configuration. It caches the result across histories because parsing takes longer than starting a
// node.
func settingsOf(o hadoopconf.Options) (*hadoopconf.JournalNode, *hadoopconf.Configuration) {
	key := fmt.Sprint(o.Defines)
	if settingsCache[key] == nil {
		conf, err := hadoopconf.Load(o)
		if err != nil {
			panic(err)
		}
		s, _, err := hadoopconf.ReadJournalNode(conf)
		if err != nil {
			panic(err)
		}
		settingsCache[key] = func() (*hadoopconf.JournalNode, *hadoopconf.Configuration) { return s, conf }
	}
	return settingsCache[key]()
}

var settingsCache = map[string]func() (*hadoopconf.JournalNode, *hadoopconf.Configuration){}

func (n *node) running() *process {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.process
}

func (n *node) paused() bool {
	p := n.running()
	n.world.net.mu.Lock()
	defer n.world.net.mu.Unlock()
	return p != nil && p.paused
}

// start starts the node unless it is already running, and reports whether it did.
func (n *node) start() bool {
	if n.running() != nil {
		return false
	}
	if n.ended != nil {
		<-n.ended
	}
	w := n.world
	if n.startedWithList = n.outdatedList; n.startedWithList == nil {
		n.startedWithList = w.nodeHosts()
	}
	p, crashed, ended := &process{net: w.net, host: n.host()}, make(chan struct{}), make(chan struct{})
	n.mu.Lock()
	n.process, n.crashed, n.ended = p, crashed, ended
	n.mu.Unlock()
	fsys := n.disk.mount(p, func(how history.Kind) { n.crash(how) }, w.count)
	settings, conf := settingsOf(w.confWith(n.host(), n.startedWithList))
	o := daemon.Options{Listen: p.listen, Dial: p.dial, Version: "simulated",
		OpenFileSystem: func(*slog.Logger) (vfs.FS, error) { return fsys, nil }, CheckFileSystem: func(vfs.FS, string, *slog.Logger) {}}
	o.GrowAhead = func(string) float64 { return float64(n.id%3) / 3 }
	if !w.FullSize {
		o.Padding, o.Reserve = 12<<10, fulldisk.ReserveSize{Promises: 64 << 10, Segment: 64 << 10}
	}
	w.tasks.Go(func() {
		defer close(ended)
		if stop, err := daemon.Start(o, settings, conf, slog.New(nodeLog{w, p})); err != nil {
			w.trace("%s does not start: %v", history.Host(n.id), err)
		} else {
			<-crashed
			stop()
		}
		p.kill()
		fsys.unlock()
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.process == p {
			n.process = nil
		}
	})
	time.Sleep(time.Millisecond)
	return true
}

// crash terminates the node's process by Stop, Kill or PowerCut, and reports whether the node was running.
func (n *node) crash(how history.Kind) bool {
	n.mu.Lock()
	p, crashed, ended := n.process, n.crashed, n.ended
	n.process = nil
	n.mu.Unlock()
	if p != nil && how == history.Stop && !n.disk.faults().hangs { // With a hung disk, systemd would kill the process.
		p.setPaused(false)
		close(crashed)
		<-ended
		return true
	}
	if p != nil {
		p.kill()
	}
	if how == history.PowerCut {
		n.disk.cutPower()
	}
	if p != nil {
		close(crashed)
	}
	if ended != nil && how == history.Stop {
		<-ended
	}
	return p != nil
}

// retainsState reports whether the node has kept its promises and acknowledged edits, or has regained its vote since
// losing them.
func (n *node) retainsState() bool {
	return !n.missedRollback && n.disk.has(currentDir+"last-promised-epoch") && !n.disk.has(journalDir+"/gojn.vote")
}

// A nodeLog is a slog.Handler that traces a node's log and counts its repair messages, so that the report can show
// which repairs were exercised.
type nodeLog struct {
	world   *world
	process *process
}

func (nodeLog) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }
func (l nodeLog) WithAttrs([]slog.Attr) slog.Handler             { return l }
func (l nodeLog) WithGroup(string) slog.Handler                  { return l }

func (l nodeLog) Handle(_ context.Context, r slog.Record) error {
	l.world.net.mu.Lock()
	dead := l.process.dead
	l.world.net.mu.Unlock()
	if dead {
		return nil
	}
	for _, path := range repairPaths {
		if strings.HasPrefix(r.Message, path.message) && (path.detail == "" || strings.Contains(attributes(r), path.detail)) {
			l.world.count("repair: " + path.name)
		}
	}
	// The recovery chose a copy that differs from this node's, so the node's cached edits may have been dropped.
	if r.Message == "accepted recovery" && strings.Contains(attributes(r), "downloaded=true") {
		l.process.cachedFrom, l.process.cachedTo = 0, 0
	}
	if hear := l.world.overhear; hear != nil && r.Level >= slog.LevelWarn {
		hear(l.process.host, r.Message+attributes(r))
	}
	if l.world.traces != nil {
		l.world.trace("  %s: %s%s", history.Host(l.process.host-l.world.base), r.Message, attributes(r))
	}
	return nil
}

func attributes(r slog.Record) (text string) {
	r.Attrs(func(a slog.Attr) bool {
		text += " " + a.String()
		return true
	})
	return text
}

// repairPaths lists the ways in which a node repairs itself, each with the log message that identifies it.
var repairPaths = []struct{ name, message, detail string }{
	{"holes filled from other nodes", "a damaged segment was repaired", "peers=10."},
	{"a decided copy replaces one in progress", "the end of a damaged segment was cut off", "finalized or recovered"},
	{"cut for a later writer", "the end of a damaged segment was cut off", "from a later NameNode"},
	{"torn batch cut", "the end of a damaged segment was cut off", "partly written on every node"},
	{"repair fails, and is tried again", "a damaged segment cannot be repaired", ""},
	{"holes of a recovery's download filled", "cannot download the segment of a recovery", "has been repaired with"},
	{"a recovery's download from another source", "cannot download the segment of a recovery", "error=Image transfer"},
	{"a recovery's download", "accepted recovery", "downloaded=true"},
	{"segment trusted again", "log segment is complete again", ""},
	{"removed file noticed", "log segments are missing", ""},
	{"gaps filled by sync", "gaps are filled", ""},
	{"stale segment set aside", "log segment set aside", ".stale"},
	{"empty segment set aside", "log segment set aside", ".empty"},
	{"half an upgrade undone", "an unfinished upgrade was undone", ""},
	{"formatted after another node", "the journal was formatted automatically", ""},
	{"vote given back", "the journal takes part in failovers and recoveries again", ""},
	{"promise learned from other nodes", "promised epoch raised", "other JournalNodes"},
	{"full disk has room again", "enough disk space again", ""},
}
