package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
	"gojn/storage/smallfile"
	"gojn/storage/storagetest/frame"
)

// busyDirectory is the subject of all operations in the open segment. Its length makes each of them 170 bytes long.
var busyDirectory = "/warehouse/tablespace/managed/" + strings.Repeat("x", 119)

// failoverScenarios returns the scenarios that time how long HDFS is down while a standby NameNode takes over an open segment.
//
// In most of them a stand-in plays the active NameNode, because a real one needs more than a minute for each large segment. The operations
// change permissions, so that the standby's heap does not grow.
func failoverScenarios(s scale) (list []scenario) {
	for _, tails := range []bool{true, false} {
		clusters := map[*side]*failoverCluster{}
		for _, size := range []int64{2 << 20, s.openSegmentBytes} {
			for _, planned := range []bool{false, true} {
				sc := scenario{group: failovers, concurrency: 1, rounds: s.processRounds, warmupRounds: 1}
				if size == s.openSegmentBytes {
					sc.rounds, sc.warmupRounds = min(3, s.processRounds), 0
				}
				sc.name = fmt.Sprintf("%s failover, %s open, %s", map[bool]string{true: "planned", false: "unplanned"}[planned],
					bytesText(size), tailedText(tails))
				sc.round = func(ctx context.Context, b *bench, on *side) (_ values, err error) {
					if clusters[on] == nil {
						if clusters[on], err = b.startFailoverCluster(ctx, on.kind, tails); err != nil {
							return nil, err
						}
					}
					return clusters[on].failOver(ctx, size, planned)
				}
				list = append(list, sc)
			}
		}
		list[len(list)-1].cleanUp = func() { // A standby that tails keeps a CPU busy.
			for _, c := range clusters {
				c.stop()
			}
		}
		list = append(list, realWriterScenario(s, tails))
	}
	return list
}

func tailedText(tails bool) string {
	if tails {
		return "tailed"
	}
	return "not tailed"
}

// newFailoverPair configures a cluster whose NameNodes neither roll nor checkpoint, and whose nodes each have their own disk. Its
// directories have the given name.
func (b *bench) newFailoverPair(name string, kind hadoop.Kind, tails bool) (*hadoop.Cluster, error) {
	// The period is Hadoop's default, or what its guide recommends for tailing.
	keys := hadoop.Properties{"dfs.ha.log-roll.period": "-1", "dfs.ha.standby.checkpoints": "false", "dfs.ha.tail-edits.period": "60",
		"dfs.namenode.checkpoint.txns": "100000000"}
	if tails {
		keys["dfs.ha.tail-edits.in-progress"], keys["dfs.ha.tail-edits.period"] = "true", "0ms"
		keys["dfs.ha.tail-edits.period.backoff-max"] = "100ms"
	}
	pair, err := newHACluster(filepath.Join(b.disks[0], name), b.site.Install, kind, b.binary, keys)
	if err != nil {
		return nil, err
	}
	for i, j := range pair.Journals {
		j.Edits = filepath.Join(b.disks[i], name, "edits")
		if err := j.Configure(keys); err != nil {
			pair.Close()
			return nil, err
		}
	}
	return pair, nil
}

// A failoverCluster has three JournalNodes, a real NameNode that is a standby between the rounds, and the stand-in.
type failoverCluster struct {
	*hadoop.Cluster
	standIn wire.Writer
	tails   bool
	stop    func()
}

func (b *bench) startFailoverCluster(ctx context.Context, kind hadoop.Kind, tails bool) (*failoverCluster, error) {
	pair, err := b.newFailoverPair(fmt.Sprintf("failover-%t-%s", tails, kind), kind, tails)
	if err != nil {
		return nil, err
	}
	c := &failoverCluster{Cluster: pair, tails: tails, stop: sync.OnceFunc(pair.Close)}
	b.cleanups = append(b.cleanups, func() error { c.stop(); return nil })
	for _, j := range pair.Journals {
		c.standIn.Nodes = append(c.standIn.Nodes, j.RPC)
	}
	n := pair.NameNodes[0]
	for _, step := range []func(context.Context) error{pair.StartJournals, n.Format, func(ctx context.Context) error { return n.Start(ctx) }} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	if c.standIn.Namespace, err = namespaceOf(n); err != nil {
		return nil, err
	}
	return c, errors.Join(n.TransitionTo(ctx, "Active"), n.Mkdirs(ctx, busyDirectory), n.TransitionTo(ctx, "Standby"))
}

func namespaceOf(n *hadoop.NameNode) (wire.Namespace, error) {
	text, err := os.ReadFile(filepath.Join(n.Directory(), "current", "VERSION"))
	if err != nil {
		return wire.Namespace{}, err
	}
	version, err := smallfile.ParseProperties(text)
	found := wire.Namespace{LayoutVersion: layoutVersion, ClusterID: version["clusterID"], SoftwareVersion: namespace.SoftwareVersion}
	_, scanErr := fmt.Sscan(version["namespaceID"]+" "+version["cTime"], &found.NamespaceID, &found.CTime)
	return found, errors.Join(err, scanErr)
}

// fill has the stand-in write an open segment of the given size, and returns its first and last txid.
func (c *failoverCluster) fill(ctx context.Context, size int64) (first, last int64, err error) {
	c.standIn = wire.Writer{Journal: hadoop.JournalID, Namespace: c.standIn.Namespace, Nodes: c.standIn.Nodes, Reach: []int{0, 1, 2}}
	recovered, err := c.standIn.Recover(ctx)
	if err != nil {
		return 0, 0, err
	}
	first = recovered.Last + 1
	err = errors.Join(c.standIn.Purge(ctx, first), c.standIn.Start(ctx, first),
		c.standIn.Write(ctx, first, frame.Encode(wire.OpStartLogSegment, first, nil)))
	const opSetPermissions = 7
	chmod := append(append(binary.BigEndian.AppendUint16(nil, uint16(len(busyDirectory))), busyDirectory...), 0x01, 0xed)
	for last = first; err == nil && size > 0; {
		batch := make([][]byte, 2000)
		for i := range batch {
			last++
			batch[i] = frame.Encode(opSetPermissions, last, chmod)
			size -= int64(len(batch[i]))
		}
		err = c.standIn.Write(ctx, last+1-int64(len(batch)), batch...)
	}
	if err != nil {
		return 0, 0, err
	}
	last++ // The nodes learn with this batch that the earlier ones are committed.
	return first, last, c.standIn.Write(ctx, last, frame.Encode(opSetPermissions, last, chmod))
}

// failOver runs one round. The time begins when the stand-in dies or is told to step down, and ends with the NameNode's first edit.
func (c *failoverCluster) failOver(ctx context.Context, size int64, planned bool) (values, error) {
	n := c.NameNodes[0]
	_, last, err := c.fill(ctx, size)
	if err == nil && c.tails {
		err = n.WaitTxID(ctx, last-1, 5*time.Minute)
	}
	if err := errors.Join(err, pause(ctx, pauseAfterRoll)); err != nil {
		return nil, err
	}
	v, err := timeFailover(ctx, c.Cluster, n, size, func() (int64, error) {
		if !planned {
			return last, nil
		}
		end := last + 1
		return end, errors.Join(c.standIn.Write(ctx, end, frame.Encode(wire.OpEndLogSegment, end, nil)), c.standIn.Finalize(ctx, end))
	})
	return v, errors.Join(err, n.TransitionTo(ctx, "Standby"))
}

// timeFailover times stopWriter, which returns the old writer's last txid, and then n's takeover up to its first edit. The open segment
// has the given size.
func timeFailover(ctx context.Context, c *hadoop.Cluster, n *hadoop.NameNode, size int64, stopWriter func() (int64, error)) (values, error) {
	logged := len(n.FullLog())
	readBefore, readErr := nodes(c.Journals).bytesRead()
	from := time.Now()
	last, err := stopWriter()
	err = errors.Join(readErr, err, n.TransitionTo(ctx, "Active"), n.Mkdirs(ctx, fmt.Sprint("/after-", last)))
	took := time.Since(from)
	readAfter, readErr := nodes(c.Journals).bytesRead()
	if err := errors.Join(err, readErr, n.WaitTxID(ctx, last+2, time.Minute)); err != nil {
		return nil, err
	}
	log := n.FullLog()[logged:]
	recovering, recoveryErr := hadoop.TimeBetween(log, "Starting recovery process for unclosed journal segments",
		"Catching up to latest edits")
	replaying, replayErr := hadoop.TimeBetween(log, "Catching up to latest edits", "Will take over writing edit logs")
	v := values{downtime: micros(took) / 1000, recovery: micros(recovering) / 1000, replay: micros(replaying) / 1000,
		reads: float64(readAfter-readBefore) / float64(3*size)}
	return v, errors.Join(recoveryErr, replayErr)
}

// bytesRead returns how many bytes the nodes have read from files and sockets.
func (n nodes) bytesRead() (sum int64, err error) {
	for _, node := range n {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", node.PID()))
		if err != nil {
			return 0, err
		}
		read, err := strconv.ParseInt(strings.Fields(string(text))[1], 10, 64) // rchar
		if err != nil {
			return 0, err
		}
		sum += read
	}
	return sum, nil
}
