package nodetest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// NameNodeBeans is the /jmx of a NameNode, as far as it tells its state.
type NameNodeBeans struct {
	// State is Hadoop's word; or "starting": no beans yet; "forbidden": status 403; "hangs": no answer.
	State            string
	SafeMode         bool
	TxID, Checkpoint int64
	CheckpointTime   time.Time
	ClusterID        string
	// JournalNodes are the addresses in NameJournalStatus, and Names those in /conf, both with semicolons between them.
	JournalNodes, Names string
}

func (n NameNodeBeans) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	attribute := strings.TrimPrefix(r.FormValue("get"), "Hadoop:service=NameNode,name=")
	value, known := map[string]any{
		"NameNodeStatus::State":            n.State,
		"FSNamesystemState::FSState":       map[bool]string{true: "safeMode", false: "Operational"}[n.SafeMode],
		"FSNamesystem::LastCheckpointTime": max(n.CheckpointTime.UnixMilli(), 0),
		"NameNodeInfo::NameJournalStatus":  `[{"manager":"QJM to [` + strings.ReplaceAll(n.JournalNodes, ";", ", ") + `]"}]`,
		"NameNodeInfo::ClusterId":          n.ClusterID,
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
	case r.URL.Path == "/conf" && n.Names != "":
		fmt.Fprintf(w, "<value>qjournal://%s/ns1</value>", n.Names)
	case !known:
		w.WriteHeader(http.StatusNotFound)
	default:
		_ = json.NewEncoder(w).Encode(map[string]any{"beans": []any{map[string]any{name: value}}})
	}
}
