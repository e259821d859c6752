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
	"gojn/sim-tests/history"
	"gojn/storage/reserve"
	"gojn/storage/vfs"
)

// node is a JournalNode's machine.
type node struct {
	world *world
	id    int
	disk  *disk
	// listed is the list of hosts with which it was last started, outdated the one that it has in place of the cluster's.
	listed, outdated []int
	// far is how much longer its answers to NameNodes take.
	far atomic.Int64
	// changing counts the NameNodes' calls that it has not answered, except those of readers.
	changing atomic.Int64
	// missedRollback: it has a log that was rolled back, and no NameNode knows of it.
	missedRollback bool
	snapshot       *snapshot

	mu      sync.Mutex
	process *process      // nil if none runs
	crashed chan struct{} // closed when the goroutines of the process are to end
	ended   chan struct{} // closed when they have, and their locks on the disk are free
}

// host is its number in the network.
func (n *node) host() int { return n.world.base + n.id }

// list has the hosts of the nodes that the cluster has now.
func (w *world) list() (hosts []int) {
	for _, n := range w.nodes[:w.size] {
		hosts = append(hosts, n.host())
	}
	return hosts
}

// relist stops a node whose list is not the cluster's, and corrects its configuration.
func (n *node) relist() {
	if n.outdated = nil; !slices.Equal(n.listed, n.world.list()) {
		n.crash(history.Stop)
	}
}

// conf is the configuration of a machine, with the nodes that the cluster has now.
func (w *world) conf(host int) hadoopconf.Options { return w.confWith(host, w.list()) }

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

// settingsOf reads a configuration once for all histories: that takes longer than the start.
func settingsOf(o hadoopconf.Options) (*hadoopconf.JournalNode, *hadoopconf.Configuration) {
	key := fmt.Sprint(o.Defines)
	if readSettings[key] == nil {
		conf, err := hadoopconf.Load(o)
		if err != nil {
			panic(err)
		}
		s, _, err := hadoopconf.ReadJournalNode(conf)
		if err != nil {
			panic(err)
		}
		readSettings[key] = func() (*hadoopconf.JournalNode, *hadoopconf.Configuration) { return s, conf }
	}
	return readSettings[key]()
}

var readSettings = map[string]func() (*hadoopconf.JournalNode, *hadoopconf.Configuration){}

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

// start reports whether it had to.
func (n *node) start() bool {
	if n.running() != nil {
		return false
	}
	if n.ended != nil {
		<-n.ended
	}
	w := n.world
	if n.listed = n.outdated; n.listed == nil {
		n.listed = w.list()
	}
	p, crashed, ended := &process{net: w.net, host: n.host()}, make(chan struct{}), make(chan struct{})
	n.mu.Lock()
	n.process, n.crashed, n.ended = p, crashed, ended
	n.mu.Unlock()
	fsys := n.disk.mount(p, func(how history.Kind) { n.crash(how) }, w.count)
	settings, conf := settingsOf(w.confWith(n.host(), n.listed))
	o := daemon.Options{Listen: p.listen, Dial: p.dial, Version: "simulated",
		OpenFileSystem: func(*slog.Logger) (vfs.FS, error) { return fsys, nil }, CheckFileSystem: func(vfs.FS, string, *slog.Logger) {}}
	o.GrowAhead = func(string) float64 { return float64(n.id%3) / 3 }
	if !w.FullSize {
		o.Padding, o.Reserve = 12<<10, reserve.Size{Promises: 64 << 10, Segment: 64 << 10}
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

// crash ends the process in the way of Stop, Kill or PowerCut, and reports whether one ran.
func (n *node) crash(how history.Kind) bool {
	n.mu.Lock()
	p, crashed, ended := n.process, n.crashed, n.ended
	n.process = nil
	n.mu.Unlock()
	if p != nil && how == history.Stop && !n.disk.faults().hangs { // else systemd loses patience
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

// remembers reports whether the disk has all that the node has ever promised and acknowledged, or a writer has made up for it.
func (n *node) remembers() bool {
	return !n.missedRollback && n.disk.has(currentDir+"last-promised-epoch") && !n.disk.has(journalDir+"/gojn.vote")
}

// nodeLog counts what a node logs: that is how the report knows which repairs were reached.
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
	// The node had another copy than was chosen, and cannot know that what it has in memory was not dropped.
	if r.Message == "accepted recovery" && strings.Contains(attributes(r), "downloaded=true") {
		l.process.cachedFrom, l.process.cachedTo = 0, 0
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

// repairPaths are the ways in which a node repairs something, by its line in the log.
var repairPaths = []struct{ name, message, detail string }{
	{"holes filled from other nodes", "a damaged segment was repaired", "peers=10."},
	{"a decided copy replaces one in progress", "the end of a damaged segment was cut off", "has decided on"},
	{"cut for a later writer", "the end of a damaged segment was cut off", "from a later NameNode"},
	{"torn batch cut", "the end of a damaged segment was cut off", "each hole looks unwritten"},
	{"repair fails, and is tried again", "a damaged segment cannot be repaired", ""},
	{"holes of a recovery's download filled", "cannot download the segment of a recovery", "come from other copies"},
	{"a recovery's download from another source", "cannot download the segment of a recovery", "error=Image transfer"},
	{"a recovery's download", "accepted recovery", "downloaded=true"},
	{"segment trusted again", "log segment is complete again", ""},
	{"removed file noticed", "log segments are missing", ""},
	{"gaps filled by sync", "gaps are filled", ""},
	{"stale segment set aside", "log segment set aside", ".stale"},
	{"empty segment set aside", "log segment set aside", ".empty"},
	{"half an upgrade undone", "an unfinished upgrade was undone", ""},
	{"formatted after another node", "the journal is formatted after another node", ""},
	{"vote given back", "the journal votes again", ""},
	{"promise learned from other nodes", "promised epoch raised", "other JournalNodes"},
	{"full disk has room again", "enough disk space again", ""},
}
