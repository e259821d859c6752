package hadoop

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"gojn/compat-tests/internal/wire"
)

const nameNodeClass = "org.apache.hadoop.hdfs.server.namenode.NameNode"

// A NameNode is one of a cluster's NameNodes.
type NameNode struct {
	ID   string // dfs.ha.namenode.id
	RPC  string
	HTTP string

	// JVM holds the JVM flags. If nil, [Installation.QuickJVM] is used.
	JVM []string

	*Process // nil before the first Start

	site    *Site
	conf    string
	nameDir string // dfs.namenode.name.dir
	zkfc    string
}

// nameNode returns a NameNode with the given RPC, HTTP, and ZKFC addresses. It neither configures nor starts it.
func (s *Site) nameNode(id string, address []string) *NameNode {
	return &NameNode{
		ID: id, RPC: address[0], HTTP: address[1], zkfc: address[2],
		site: s, conf: filepath.Join(s.Dir, id, "conf"), nameDir: filepath.Join(s.Dir, id, "name"),
	}
}

// Start starts the NameNode with optional arguments, such as -upgrade. It waits until the NameNode serves HTTP and RPC,
// in any HA state.
func (n *NameNode) Start(ctx context.Context, args ...string) error {
	if err := n.Launch(args...); err != nil {
		return err
	}
	return n.waitServing(ctx)
}

// Launch starts the process without waiting for it to be ready.
func (n *NameNode) Launch(args ...string) (err error) {
	n.Process, err = n.site.startJava(n.ID, javaCommand{
		conf: n.conf, heap: "320m", flags: n.JVM, class: nameNodeClass, args: args,
	})
	return err
}

func (n *NameNode) waitServing(ctx context.Context) error {
	return waitFor(ctx, "start "+n.ID, nameNodeTimeout, func() error {
		if err := dial(n.RPC); err != nil {
			return err
		}
		if _, err := n.State(); err != nil {
			return err
		}
		return n.checkRPCReady(ctx)
	}, n.Process)
}

// checkRPCReady returns nil once the NameNode accepts RPCs. Its port and JMX beans are available earlier, but it
// rejects calls until startup is complete (NameNodeRpcServer.checkNNStartup), and haadmin does not retry.
func (n *NameNode) checkRPCReady(ctx context.Context) error {
	_, err := n.call(ctx, haProtocol, "getServiceStatus", nil)
	var refused *wire.RemoteError
	if errors.As(err, &refused) && refused.Class != "org.apache.hadoop.ipc.RetriableException" {
		return nil // it has started, but may have HA disabled, for example
	}
	return err
}

// Run runs "hdfs namenode" with arguments such as -format, waits for it to exit, and returns its output.
func (n *NameNode) Run(ctx context.Context, args ...string) (string, error) {
	return n.runWithInput(ctx, "", args...)
}

// Format formats the NameNode and its JournalNodes with ClusterID.
func (n *NameNode) Format(ctx context.Context) error {
	_, err := n.Run(ctx, "-format", "-nonInteractive", "-clusterId", ClusterID)
	return err
}

// State returns the HA state reported by JMX, such as "active" or "standby".
func (n *NameNode) State() (string, error) {
	var bean struct{ State string }
	err := n.site.jmx(n.HTTP, "Hadoop:service=NameNode,name=NameNodeStatus", &bean)
	return bean.State, err
}

// WaitState waits until the NameNode is in the given state and has left safe mode. A standby in safe mode would refuse
// to become active.
func (n *NameNode) WaitState(ctx context.Context, state string) error {
	return waitFor(ctx, n.ID+" becomes "+state, startTimeout, func() error {
		now, err := n.State()
		if err != nil {
			return err
		}
		if now != state {
			return fmt.Errorf("is %s", now)
		}
		var bean struct{ Safemode string }
		if err := n.site.jmx(n.HTTP, "Hadoop:service=NameNode,name=NameNodeInfo", &bean); err != nil {
			return err
		}
		if bean.Safemode != "" {
			return errors.New(bean.Safemode)
		}
		return nil
	}, n.Process)
}

// LastTxID returns the last transaction that the active NameNode has written, or that a standby has applied
// (LastAppliedOrWrittenTxId of NameNodeInfo).
func (n *NameNode) LastTxID() (int64, error) {
	var bean struct{ JournalTransactionInfo string }
	if err := n.site.jmx(n.HTTP, "Hadoop:service=NameNode,name=NameNodeInfo", &bean); err != nil {
		return 0, err
	}
	var info struct{ LastAppliedOrWrittenTxID string }
	if err := json.Unmarshal([]byte(bean.JournalTransactionInfo), &info); err != nil {
		return 0, fmt.Errorf("JournalTransactionInfo: %w", err)
	}
	return strconv.ParseInt(info.LastAppliedOrWrittenTxID, 10, 64)
}

// WaitTxID waits until the NameNode has written or applied txid.
func (n *NameNode) WaitTxID(ctx context.Context, txid int64, timeout time.Duration) error {
	return waitFor(ctx, fmt.Sprintf("%s reaches txid %d", n.ID, txid), timeout, func() error {
		last, err := n.LastTxID()
		if err != nil {
			return err
		}
		if last < txid {
			return fmt.Errorf("is at %d", last)
		}
		return nil
	}, n.Process)
}

// WaitDataNodes waits until the NameNode reports at least the given number of live DataNodes.
func (n *NameNode) WaitDataNodes(ctx context.Context, live int) error {
	return waitFor(ctx, n.ID+" sees the DataNode", startTimeout, func() error {
		var bean struct{ NumLiveDataNodes int }
		if err := n.site.jmx(n.HTTP, "Hadoop:service=NameNode,name=FSNamesystemState", &bean); err != nil {
			return err
		}
		if bean.NumLiveDataNodes < live {
			return fmt.Errorf("%d live", bean.NumLiveDataNodes)
		}
		return nil
	}, n.Process)
}

// configure writes the configuration for the next Start.
func (n *NameNode) configure(properties Properties) error {
	return properties.With(Properties{"dfs.ha.namenode.id": n.ID}).write(n.conf)
}

// Rollback runs "namenode -rollback" and confirms the prompt.
func (n *NameNode) Rollback(ctx context.Context) (string, error) {
	return n.runWithInput(ctx, "Y\n", "-rollback")
}

// Recover runs "namenode -recover -force" and confirms the prompt.
func (n *NameNode) Recover(ctx context.Context) (string, error) {
	return n.runWithInput(ctx, "Y\n", "-recover", "-force")
}

// runWithInput is like Run, with the given standard input.
func (n *NameNode) runWithInput(ctx context.Context, input string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	argv := n.site.Install.argv(javaCommand{conf: n.conf, heap: "320m", class: nameNodeClass, args: args},
		filepath.Join(n.site.Dir, "tmp"))
	p, err := n.site.launcher.start(n.ID+args[0], n.site.Dir, argv, func(cmd *exec.Cmd) {
		cmd.Stdin = strings.NewReader(input)
		n.site.asDaemon(cmd)
		if n.site.Realm != nil && input != "" { // -rollback and -recover do not log in from the keytab.
			cmd.Env = append(cmd.Env, "KRB5CCNAME=FILE:"+n.site.Realm.nameNodeCache)
		}
	})
	if err != nil {
		return "", err
	}
	return outputOf(ctx, p)
}

// ConfDir returns the NameNode's configuration directory.
func (n *NameNode) ConfDir() string { return n.conf }

// Directory returns the NameNode's dfs.namenode.name.dir.
func (n *NameNode) Directory() string { return n.nameDir }

var (
	imageName   = regexp.MustCompile(`^fsimage_(\d+)$`)
	loadedImage = regexp.MustCompile(`Loaded image for txid (\d+) from`)
)

// Images returns the txids of the NameNode's fsimage files in ascending order. It returns an error if there are none.
func (n *NameNode) Images() ([]int64, error) {
	entries, err := os.ReadDir(filepath.Join(n.nameDir, "current"))
	if err != nil {
		return nil, fmt.Errorf("images of %s: %w", n.ID, err)
	}
	var all []int64
	for _, entry := range entries {
		if m := imageName.FindStringSubmatch(entry.Name()); m != nil {
			txid, err := strconv.ParseInt(m[1], 10, 64)
			if err != nil {
				return nil, fmt.Errorf("images of %s: %w", n.ID, err)
			}
			all = append(all, txid)
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("images of %s: none", n.ID)
	}
	slices.Sort(all)
	return all, nil
}

// LoadedImage returns the txid of the fsimage that the NameNode loaded at startup.
func (n *NameNode) LoadedImage() (int64, error) {
	m := loadedImage.FindStringSubmatch(n.FullLog())
	if m == nil {
		return 0, fmt.Errorf("%s does not say which image it has loaded", n.ID)
	}
	return strconv.ParseInt(m[1], 10, 64)
}

// TimeBetween returns the time between two messages in a NameNode's log.
func TimeBetween(log, first, second string) (time.Duration, error) {
	var at [2]time.Time
	for i, message := range []string{first, second} {
		m := regexp.MustCompile(`(?m)^(\S+ \S+) INFO .*` + message).FindStringSubmatch(log)
		if m == nil {
			return 0, fmt.Errorf("the NameNode has not logged %q", message)
		}
		var err error
		if at[i], err = time.Parse("2006-01-02 15:04:05,000", m[1]); err != nil {
			return 0, err
		}
	}
	return at[1].Sub(at[0]), nil
}
