package monitor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gojn/internal/monitor/peerwatch"
	"gojn/jnserver"
	"gojn/servlet"
)

// rejectedWriteTTL is how long a node with no journals reports itself out of the quorum after it rejects a NameNode's
// write. Such a write suggests that the node has lost its disk.
const rejectedWriteTTL = 10 * time.Minute

// InQuorum returns the response for /in-quorum.
func (r *Reporter) InQuorum() servlet.InQuorum {
	return nodeInQuorum(r.Peers.InQuorum(), r.Startup.Pending(), r.Node.TurnedAway(), time.Now())
}

// nodeInQuorum combines the results for the individual journals. The node is in the quorum if all its journals are, and
// if pending, the list of disks that startup is still waiting for, is empty.
//
// As long as the node is in the quorum of at least one journal, it ignores any journal that has too few usable nodes
// for a majority. Otherwise that journal would put every node out of the quorum, and all nodes would appear safe to
// stop.
func nodeInQuorum(journals []peerwatch.Journal, pending []string, refused jnserver.TurnedAway, now time.Time) servlet.InQuorum {
	result := servlet.InQuorum{InQuorum: true}
	anyInQuorum := slices.ContainsFunc(journals, func(j peerwatch.Journal) bool { return j.InQuorum })
	var reasonsFor, reasonsAgainst []string
	for _, j := range journals {
		result.Journals = append(result.Journals, j.JournalInQuorum)
		switch {
		case j.InQuorum:
			reasonsFor = append(reasonsFor, j.JournalID+": "+j.Reason)
		case j.NoUsableMajority && anyInQuorum:
			reasonsFor = append(reasonsFor, j.JournalID+": this journal is left out of the quorum check, because it is not available "+
				"on a majority of the nodes")
		default:
			reasonsAgainst = append(reasonsAgainst, j.JournalID+": "+j.Reason)
		}
	}
	if len(pending) > 0 {
		reasonsAgainst = append(reasonsAgainst, "not known yet: startup is waiting for the disk of "+joinTruncated(pending))
	}
	if len(result.Journals) == 0 && refused.JournalID != "" && now.Sub(refused.At) < rejectedWriteTTL {
		reason := fmt.Sprintf("%s tried to write to journal %s, which this node does not have", refused.Client, refused.JournalID)
		reasonsAgainst = append(reasonsAgainst, reason)
	}
	switch {
	case len(reasonsAgainst) > 0:
		result.InQuorum = false
		result.Reason = summarizeReasons(reasonsAgainst)
	case len(reasonsFor) > 0:
		result.Reason = summarizeReasons(reasonsFor)
	default:
		result.Reason = "this node has no journals, and no NameNode has written to it"
	}
	return result
}

// summarizeReasons joins the first three reasons and counts the rest. The response lists every journal's reason
// separately.
func summarizeReasons(reasons []string) string {
	const limit = 3
	if len(reasons) > limit {
		reasons = append(reasons[:limit:limit], fmt.Sprintf("and %d more", len(reasons)-limit))
	}
	return strings.Join(reasons, "; ")
}
