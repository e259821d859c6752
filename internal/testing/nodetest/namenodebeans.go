package nodetest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// NameNodeBeans is a fake NameNode web server that reports the NameNode's state through /jmx and /conf.
type NameNodeBeans struct {
	// State is the HA state to report, such as "active". Three special values simulate failures: "starting" returns no
	// beans, "forbidden" returns status 403, and "hangs" never responds.
	State            string
	SafeMode         bool
	TxID, Checkpoint int64
	Segment          int64 // the first txid of the open segment, if not 0
	CheckpointTime   time.Time
	ClusterID        string
	Version          string
	// JournalNodes and Names are semicolon-separated JournalNode addresses, reported in NameJournalStatus and in /conf
	// respectively.
	JournalNodes, Names string
	// SinceLoad is reported as MillisSinceLastLoadedEdits. Conf, if not nil, replaces Names in /conf.
	SinceLoad time.Duration
	Conf      map[string]string
}

func (n NameNodeBeans) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	attribute := strings.TrimPrefix(r.FormValue("get"), "Hadoop:service=NameNode,name=")
	stream := "open for read"
	if n.Segment > 0 {
		stream = fmt.Sprintf("Writing segment beginning at txid %d. ", n.Segment)
	}
	journalStatus := `[{"manager":"QJM to [` + strings.ReplaceAll(n.JournalNodes, ";", ", ") + `]","stream":"` + stream + `"}]`
	value, known := map[string]any{
		"NameNodeStatus::State":                    n.State,
		"FSNamesystemState::FSState":               map[bool]string{true: "safeMode", false: "Operational"}[n.SafeMode],
		"FSNamesystem::LastCheckpointTime":         max(n.CheckpointTime.UnixMilli(), 0),
		"NameNodeInfo::NameJournalStatus":          journalStatus,
		"FSNamesystem::MillisSinceLastLoadedEdits": n.SinceLoad.Milliseconds(),
		"NameNodeInfo::ClusterId":                  n.ClusterID,
		"NameNodeInfo::SoftwareVersion":            n.Version,
		"NameNodeInfo::JournalTransactionInfo": fmt.Sprintf(`{"LastAppliedOrWrittenTxId":"%d","MostRecentCheckpointTxId":"%d"}`,
			n.TxID, n.Checkpoint),
	}[attribute]
	_, name, _ := strings.Cut(attribute, "::")
	switch {
	case n.State == "hangs":
		<-r.Context().Done()
	case n.State == "forbidden":
		w.WriteHeader(http.StatusForbidden)
	case n.State == "starting":
		fmt.Fprint(w, `{"beans": []}`)
	case r.URL.Path == "/conf" && n.Conf != nil:
		fmt.Fprint(w, SiteXML(n.Conf))
	case r.URL.Path == "/conf" && n.Names != "":
		fmt.Fprintf(w, "<value>qjournal://%s/ns1</value>", n.Names)
	case !known:
		w.WriteHeader(http.StatusNotFound)
	default:
		_ = json.NewEncoder(w).Encode(map[string]any{"beans": []any{map[string]any{name: value}}})
	}
}
