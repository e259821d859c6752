package hadoop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// A Kind identifies a JournalNode implementation.
type Kind string

// The implementations are gojn (Ours) and Hadoop's Java JournalNode.
const (
	Ours Kind = "ours"
	Java Kind = "java"
)

// JournalNode is one JournalNode with its own configuration and edits directory.
type JournalNode struct {
	Name  string
	Kind  Kind
	RPC   string // address of QJournalProtocol
	HTTP  string // address of /getJournal and /jmx
	Edits string // dfs.journalnode.edits.dir

	// JVM holds the JVM flags of a Java JournalNode. If nil, [Installation.QuickJVM] is used.
	JVM []string
	// Heap is the maximum heap size if JVM is nil. The default is enough for a few journals; the Java JournalNode needs
	// 1 MiB per open segment.
	Heap string
	// Under is a wrapper command, such as strace with its options. If it is set, PID returns the wrapper's process ID.
	Under []string

	*Process // nil before the first Start

	site   *Site
	conf   string
	binary string
}

// JournalNode configures a node but does not start it. The binary argument is the path of gojn, and is ignored for a
// Java JournalNode. Both kinds get the same configuration: two addresses, the edits directory, and extra.
func (s *Site) JournalNode(name string, kind Kind, binary string, extra Properties) (*JournalNode, error) {
	address, err := s.addresses(2)
	if err != nil {
		return nil, err
	}
	j := &JournalNode{
		Name: name, Kind: kind, RPC: address[0], HTTP: address[1], Edits: filepath.Join(s.Dir, name, "edits"),
		site: s, conf: filepath.Join(s.Dir, name, "conf"), binary: binary,
	}
	return j, errors.Join(s.GiveToDaemons(filepath.Dir(j.Edits)), j.Configure(extra))
}

// Elsewhere configures a node of the given kind that shares j's edits directory but has its own addresses. It does not
// start the node.
func (j *JournalNode) Elsewhere(kind Kind, binary string) (*JournalNode, error) {
	other, err := j.site.JournalNode(j.Name+"-"+string(kind), kind, binary, nil)
	if err != nil {
		return nil, err
	}
	other.Edits = j.Edits
	return other, other.Configure(nil)
}

// Configure rewrites the node's configuration, which takes effect at the next Start.
func (j *JournalNode) Configure(extra Properties) error {
	return Properties{
		"dfs.journalnode.rpc-address":  j.RPC,
		"dfs.journalnode.http-address": j.HTTP,
		"dfs.journalnode.edits.dir":    j.Edits,
		"hadoop.tmp.dir":               filepath.Join(j.site.Dir, j.Name, "tmp"),
	}.With(j.site.Realm.journalNodeConf(), extra).write(j.conf)
}

// Start starts the process and waits until it serves RPC and HTTP.
func (j *JournalNode) Start(ctx context.Context) error {
	if err := j.Launch(); err != nil {
		return err
	}
	return j.WaitServing(ctx)
}

// Launch starts the process without waiting for it to be ready.
func (j *JournalNode) Launch() (err error) {
	argv := []string{j.binary, "--config", j.conf}
	if j.Kind == Java {
		argv = j.site.Install.argv(javaCommand{
			conf: j.conf, heap: cmp.Or(j.Heap, "128m"), flags: j.JVM, class: "org.apache.hadoop.hdfs.qjournal.server.JournalNode",
		}, filepath.Join(j.site.Dir, "tmp"))
	}
	argv = append(append([]string{}, j.Under...), argv...)
	j.Process, err = j.site.launcher.start(j.Name, j.site.Dir, argv, j.site.asDaemon)
	return err
}

// WaitListening waits until the RPC port accepts connections, which is all that many startup scripts check.
func (j *JournalNode) WaitListening(ctx context.Context) error {
	return waitFor(ctx, "start "+j.Name, startTimeout, func() error { return dial(j.RPC) }, j.Process)
}

// WaitServing waits until the RPC port accepts connections and /jmx responds.
func (j *JournalNode) WaitServing(ctx context.Context) error {
	return waitFor(ctx, "start "+j.Name, startTimeout, func() error {
		if err := dial(j.RPC); err != nil {
			return err
		}
		var bean struct{}
		err := j.site.jmx(j.HTTP, "Hadoop:service=JournalNode,name=JournalNodeInfo", &bean)
		if errors.Is(err, errUnauthorized) {
			return nil
		}
		return err
	}, j.Process)
}

// DaemonLog runs "hadoop daemonlog" with the release's own class, and returns what it prints.
func (j *JournalNode) DaemonLog(ctx context.Context, args ...string) (string, error) {
	return j.site.run(ctx, "daemonlog", javaCommand{conf: j.conf, heap: "64m", class: "org.apache.hadoop.log.LogLevel", args: args})
}

// ConfDir returns the node's configuration directory.
func (j *JournalNode) ConfDir() string { return j.conf }

// Current returns the directory of a journal's segments.
func (j *JournalNode) Current(jid string) string { return filepath.Join(j.Edits, jid, "current") }

// ResidentBytes reads VmRSS of the running process.
func (j *JournalNode) ResidentBytes() (int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", j.PID()))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, "VmRSS:"); ok {
			kib, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
			return kib << 10, err
		}
	}
	return 0, fmt.Errorf("no VmRSS for %s", j.Name)
}

// Use sets the gojn binary that the next Start runs.
func (j *JournalNode) Use(binary string) { j.binary = binary }

// Metrics holds the per-journal metrics that tests check.
type Metrics struct {
	// LastWrittenTxID is the last txid written. gojn reports only synced txids. The Java JournalNode's value may be up
	// to ten seconds old.
	LastWrittenTxID int64 `json:"LastWrittenTxId"`
	// TxnsServedViaRPC counts the transactions returned by getJournaledEdits. EmptyResponses counts its responses with
	// no transactions, including those sent because the node is behind. CacheMisses counts the calls that failed
	// because the transactions were not cached.
	TxnsServedViaRPC int64 `json:"TxnsServedViaRpc"`
	EmptyResponses   int64 `json:"RpcEmptyResponses"`
	CacheMisses      int64 `json:"RpcRequestCacheMissAmountNumMisses"`
	// EditLogsSynced counts the segments downloaded from other nodes since startup.
	EditLogsSynced int64 `json:"NumEditLogsSynced"`
}

// Metrics queries the running node for the metrics of a journal.
func (j *JournalNode) Metrics(jid string) (Metrics, error) {
	var m Metrics
	err := j.site.jmx(j.HTTP, "Hadoop:service=JournalNode,name=Journal-"+jid, &m)
	return m, err
}

// BuildJournalNode compiles this repository's cmd/journalnode as for a release, and writes the binary to out.
func BuildJournalNode(ctx context.Context, out string) error { return build(ctx, out, "", "-s -w") }

// BuildFaulty compiles cmd/journalnode with a file system that injects faults according to plan. See
// internal/testing/faultfs.
func BuildFaulty(ctx context.Context, out, plan string) error {
	return build(ctx, out, "faultfs", "-s -w -X main.faultPlan="+plan)
}

func build(ctx context.Context, out, tags, ldflags string) error {
	root, err := RepositoryRoot()
	if err != nil {
		return err
	}
	build := exec.CommandContext(ctx, "go", "build", "-trimpath", "-tags", tags, "-ldflags", ldflags, "-o", out,
		"./cmd/journalnode")
	build.Dir = root
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if output, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build journalnode: %w\n%s", err, output)
	}
	return nil
}
