package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gojn/internal/monitor/peerwatch"
	"gojn/jnserver"
	"gojn/servlet"
)

// turnedAwayFor is how long a writer counts that was refused by a node without any journal: the node may have lost its disk.
const turnedAwayFor = 10 * time.Minute

// InQuorum is the answer of /in-quorum.
func (r *Reporter) InQuorum() servlet.InQuorum {
	return nodeInQuorum(r.Peers.InQuorum(), r.Start.Pending(), r.Node.TurnedAway(), time.Now())
}

// nodeInQuorum is yes if all journals are in the quorum. Beside one that is, a journal that no majority can serve does not count:
// it would make all nodes look dispensable at once. pending are the disks that the start still waits for.
func nodeInQuorum(journals []peerwatch.Journal, pending []string, refused jnserver.TurnedAway, now time.Time) servlet.InQuorum {
	result := servlet.InQuorum{InQuorum: true}
	serves := slices.ContainsFunc(journals, func(j peerwatch.Journal) bool { return j.InQuorum })
	var yes, no []string
	for _, j := range journals {
		result.Journals = append(result.Journals, j.JournalInQuorum)
		switch {
		case j.InQuorum:
			yes = append(yes, j.JournalID+": "+j.Reason)
		case j.Unserved && serves:
			yes = append(yes, j.JournalID+": is ignored, because no majority of the nodes can serve this journal")
		default:
			no = append(no, j.JournalID+": "+j.Reason)
		}
	}
	if len(pending) > 0 {
		no = append(no, "not known yet: the start waits for the disk of "+shorten(pending))
	}
	if len(result.Journals) == 0 && refused.JournalID != "" && now.Sub(refused.At) < turnedAwayFor {
		no = append(no, fmt.Sprintf("%s wants to write journal %s, which is not here", refused.Client, refused.JournalID))
	}
	switch {
	case len(no) > 0:
		result.InQuorum, result.Reason = false, firstReasons(no)
	case len(yes) > 0:
		result.Reason = firstReasons(yes)
	default:
		result.Reason = "no journal is here, and no NameNode has written to this node"
	}
	return result
}

// firstReasons joins the first reasons; all are in Journals.
func firstReasons(reasons []string) string {
	const most = 3
	if len(reasons) > most {
		reasons = append(reasons[:most:most], fmt.Sprintf("and %d more", len(reasons)-most))
	}
	return strings.Join(reasons, "; ")
}
