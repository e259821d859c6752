package nodetest

import (
	"cmp"
	"crypto/md5"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
)

// NameNode is a fake NameNode web server with a single fsimage. It implements only the endpoints that a backup uses.
type NameNode struct {
	BlockPoolID string
	CTime       int64
	Namespace   string // ID:cTime:clusterID, if it is not that of the test nodes
	TxID        int64  // last txid in the image
	Image       string
	Damaged     bool // if set, the served image does not match its MD5 digest
}

func (n NameNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	own := fmt.Sprintf("%d:%s", LayoutVersion, cmp.Or(n.Namespace, fmt.Sprintf("4711:%d:CID-test", n.CTime)))
	switch theirs := r.FormValue("storageInfo"); {
	case r.URL.Path == "/jmx":
		_, name, _ := strings.Cut(r.FormValue("get"), "::")
		value := map[string]string{
			"BlockPoolId":            n.BlockPoolID,
			"SoftwareVersion":        "3.4.2",
			"JournalTransactionInfo": fmt.Sprintf(`{"MostRecentCheckpointTxId":"%d"}`, n.TxID),
			"NameDirStatuses":        `{"active":{"/data/name":"IMAGE_AND_EDITS"},"failed":{}}`,
		}[name]
		_ = json.NewEncoder(w).Encode(map[string]any{"beans": []any{map[string]string{name: value}}})
	case theirs != "" && theirs != own:
		http.Error(w, "This namenode has storage info "+own+" but the secondary expected "+theirs, http.StatusForbidden)
	case r.FormValue("txid") != fmt.Sprint(n.TxID):
		w.WriteHeader(http.StatusGone)
	default:
		w.Header().Set("X-MD5-Digest", fmt.Sprintf("%x", md5.Sum([]byte(n.Image))))
		fmt.Fprint(w, n.Image)
		if n.Damaged {
			fmt.Fprint(w, "!")
		}
	}
}
