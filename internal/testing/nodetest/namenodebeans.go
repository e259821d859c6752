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
}

func (n NameNodeBeans) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	attribute := strings.TrimPrefix(r.FormValue("get"), "Hadoop:service=NameNode,name=")
	value, known := map[string]any{
		"NameNodeStatus::State":            n.State,
		"FSNamesystemState::FSState":       map[bool]string{true: "safeMode", false: "Operational"}[n.SafeMode],
		"FSNamesystem::LastCheckpointTime": max(n.CheckpointTime.UnixMilli(), 0),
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
	case !known:
		w.WriteHeader(http.StatusNotFound)
	default:
		_ = json.NewEncoder(w).Encode(map[string]any{"beans": []any{map[string]any{name: value}}})
	}
}
