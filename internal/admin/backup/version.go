package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"

	"gojn/internal/admin"
	"gojn/internal/base/httperr"
	"gojn/internal/cluster/peers"
	"gojn/internal/core/storage"
)

var storageInfoInRefusal = regexp.MustCompile(`has storage info (-\d+):(-?\d+):(\d+):(.*?) but the secondary`)

// learnVersion gets the rest of a NameNode's VERSION file. The one page that has it is the refusal of a client with another one
// (ImageServlet.validateRequest), which the NameNode logs as a warning: so it is asked only before an image is saved.
func (s *saver) learnVersion(ctx context.Context, n *nameNode) error {
	p, err := get(ctx, n.cluster, n.timeout, n.url, imagePage(n.image)+"&storageInfo=journalnode-backup-asks-for-it")
	if err != nil {
		return err
	}
	m := p.message.Find(storageInfoInRefusal)
	if m == nil {
		return s.guessVersion(ctx, n)
	}
	layout, err1 := strconv.ParseInt(m[1], 10, 32)
	id, err2 := strconv.ParseInt(m[2], 10, 32)
	cTime, err3 := strconv.ParseInt(m[3], 10, 64)
	// The refusal loses letters that are not ASCII, and with Jetty 6 nothing shows that it has.
	clusterID, _ := n.attribute(ctx, "ClusterId")
	if clusterID == "" && httperr.Garbled(m[4]) {
		return fmt.Errorf("%s/jmx has no ClusterId, and %q may have lost non-ASCII characters", n.url, m[4])
	}
	n.setVersion(storage.StorageInfo{LayoutVersion: int32(layout), NamespaceID: int32(id), CTime: cTime, ClusterID: cmp.Or(clusterID, m[4])})
	return errors.Join(err1, err2, err3)
}

func (n *nameNode) setVersion(v storage.StorageInfo) {
	n.layout, n.identity.Namespace, n.identity.CTime = v.LayoutVersion, admin.NamespaceOf(v), v.CTime
}

// laterLayouts is how many layout versions a NameNode may be ahead of its journal's VERSION, which a rolling upgrade does not change.
const laterLayouts = 12

// guessVersion is for a NameNode whose refusal has no text. It sends its image only to a client that names its very VERSION, so that
// confirms a guess: first what the backup has, then what the JournalNodes have.
func (s *saver) guessVersion(ctx context.Context, n *nameNode) error {
	var failed error
	tried := map[storage.StorageInfo]bool{}
	confirms := func(v storage.StorageInfo) bool {
		if tried[v] || failed != nil {
			return false
		}
		tried[v] = true
		p, err := get(ctx, n.cluster, n.timeout, n.url, imagePage(n.image)+peers.StorageInfoParam(v))
		if p.status == http.StatusOK {
			n.setVersion(v)
			return true
		}
		failed = err
		return false
	}
	if s.segment != nil && confirms(s.identity.storageInfo(s.segment.Layout)) {
		return nil
	}
	if p, err := get(ctx, n.cluster, n.timeout, n.url, imagePage(n.image)); p.status != http.StatusOK {
		return cmp.Or(err, fmt.Errorf("%s/imagetransfer answers %d %.60q: on a secure cluster run kinit as one of dfs.cluster.administrators",
			n.url, p.status, p.message))
	}
	q, err := s.Look()
	if err != nil {
		return err
	}
	for _, node := range q.Nodes {
		if node.Error != "" || !node.Formatted {
			continue
		}
		v, found := s.Cluster.ShownVersion(ctx, node, s.Journal.ID)
		for last := v.LayoutVersion - laterLayouts; found && v.LayoutVersion >= last; v.LayoutVersion-- {
			if confirms(v) {
				return nil
			}
		}
	}
	return cmp.Or(failed, fmt.Errorf("%s/imagetransfer does not report its VERSION, and accepts none that a JournalNode shows in /jmx", n.url))
}
