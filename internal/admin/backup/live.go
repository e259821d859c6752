package backup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gojn/internal/admin"
	"gojn/jnserver/peers"
)

// A Source describes a live journal and how to query it.
type Source struct {
	Cluster *admin.Cluster
	Journal peers.Journal
	// Poll polls the JournalNodes. Save calls it after reading the target, so that the target cannot appear to be ahead
	// of the nodes.
	Poll func() (admin.Quorum, error)
	// PollAgain polls the nodes that responded to an earlier poll. If it is nil, Cluster.PollAgain is used.
	PollAgain func(context.Context, admin.Quorum) (admin.Quorum, error)
	// Timeout limits each HTTP request other than a download.
	Timeout time.Duration
	// NameDirs lists the NameNode storage directories from which a first backup copies older images. If it is empty,
	// the NameNodes' own directories are used, provided they exist on this machine.
	NameDirs []string
	// Session, if not nil, carries state over from the previous call of Save.
	*Session

	metricsDelay time.Duration // if zero, javaMetricsAge is used
}

// A LiveCluster queries the JournalNodes and NameNodes of a Source, and holds what they have reported. It compares their
// files with those of a backup, but never changes the backup.
type LiveCluster struct {
	Source
	// Quorum is the latest poll of the JournalNodes, completed by probing. Nodes that cannot be used are cleared.
	Quorum admin.Quorum
	// Notes lists informational messages, such as why a node is skipped.
	Notes []string

	identity      Identity    // the backup's namespace; a first backup takes it from the NameNodes
	savedLayout   int32       // layout version of the last saved segment, or 0
	configured    []*nameNode // all NameNodes of the journal
	nameNodes     []*nameNode // the responding NameNodes, the one with the newest image first
	nameNodesDown bool        // set if the NameNodes were polled, and none responded
}

// NewLiveCluster returns the cluster of from, which is expected to have the given identity. It queries nothing yet.
func NewLiveCluster(from Source, identity Identity) *LiveCluster {
	return &LiveCluster{Source: from, identity: identity}
}

// OnlyNode returns a view of the cluster in which n is the only JournalNode.
func (l *LiveCluster) OnlyNode(n admin.Node) *LiveCluster {
	one := NewLiveCluster(l.Source, l.identity)
	one.Quorum.Nodes = []admin.Node{n}
	return one
}

func (l *LiveCluster) notef(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(l.Notes, text) {
		l.Notes = append(l.Notes, text)
	}
}
