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
	"gojn/jnserver/peers"
	"gojn/servlet"
	"gojn/storage"
)

var storageInfoPattern = regexp.MustCompile(`has storage info (-\d+):(-?\d+):(\d+):(.*?) but the secondary`)

// discoverVersion determines the NameNode's layout version, namespace ID, cluster ID and cTime. Over HTTP, a NameNode
// reveals all of these only when it rejects a request with the wrong storage info (ImageServlet.validateRequest). It
// logs each rejection as a warning, so discoverVersion is called only when there is a new image.
func (l *LiveCluster) discoverVersion(ctx context.Context, n *nameNode) error {
	p, err := httpGet(ctx, n.cluster, n.timeout, n.url, imageURLPath(n.imageTxID)+"&storageInfo=journalnode-backup-asks-for-it")
	if err != nil {
		return err
	}
	m := p.message.Find(storageInfoPattern)
	if m == nil {
		return l.guessVersion(ctx, n)
	}
	layout, err1 := strconv.ParseInt(m[1], 10, 32)
	id, err2 := strconv.ParseInt(m[2], 10, 32)
	cTime, err3 := strconv.ParseInt(m[3], 10, 64)
	// Prefer the cluster ID from JMX. The error message garbles non-ASCII characters, and with Jetty 6 the garbling
	// cannot be detected.
	clusterID, _ := n.jmxAttribute(ctx, "ClusterId")
	if clusterID == "" && servlet.MayBeGarbled(m[4]) {
		return fmt.Errorf("%s/jmx has no ClusterId, and the cluster ID %q from /imagetransfer may have lost non-ASCII characters",
			n.url, m[4])
	}
	n.setVersion(storage.StorageInfo{
		LayoutVersion: int32(layout),
		NamespaceID:   int32(id),
		CTime:         cTime,
		ClusterID:     cmp.Or(clusterID, m[4]),
	})
	return errors.Join(err1, err2, err3)
}

func (n *nameNode) setVersion(v storage.StorageInfo) {
	n.layout = v.LayoutVersion
	n.identity.Namespace = admin.NamespaceOf(v)
	n.identity.CTime = v.CTime
}

// maxLayoutsAhead is the number of layout versions by which a NameNode may be ahead of its journal's VERSION file,
// which a rolling upgrade does not update.
const maxLayoutsAhead = 12

// guessVersion determines the storage info of a NameNode whose error responses have no text. The NameNode rejects an
// image request with the wrong storage info, so a successful request confirms a guess. guessVersion tries the backup's
// values first, and then those of the JournalNodes.
func (l *LiveCluster) guessVersion(ctx context.Context, n *nameNode) error {
	var failed error
	tried := map[storage.StorageInfo]bool{}
	confirms := func(v storage.StorageInfo) bool {
		if tried[v] || failed != nil {
			return false
		}
		tried[v] = true
		p, err := httpGet(ctx, n.cluster, n.timeout, n.url, imageURLPath(n.imageTxID)+peers.StorageInfoParam(v))
		if p.status == http.StatusOK {
			n.setVersion(v)
			return true
		}
		failed = err
		return false
	}
	if l.savedLayout != 0 && confirms(l.identity.storageInfo(l.savedLayout)) {
		return nil
	}
	if p, err := httpGet(ctx, n.cluster, n.timeout, n.url, imageURLPath(n.imageTxID)); p.status != http.StatusOK {
		return cmp.Or(err, fmt.Errorf("%s/imagetransfer returned HTTP %d %.60q: "+
			"on a secure cluster run kinit as one of dfs.cluster.administrators", n.url, p.status, p.message))
	}
	q, err := l.Poll()
	if err != nil {
		return err
	}
	for _, node := range q.Nodes {
		if node.Error != "" || !node.Formatted {
			continue
		}
		v, found := l.Cluster.VersionFromJMX(ctx, node, l.Journal.ID)
		if !found {
			continue
		}
		for last := v.LayoutVersion - maxLayoutsAhead; v.LayoutVersion >= last; v.LayoutVersion-- {
			if confirms(v) {
				return nil
			}
		}
	}
	if failed != nil {
		return failed
	}
	return fmt.Errorf("cannot determine the NameNode's storage info (VERSION): %s/imagetransfer does not report it, "+
		"and no matching storage info was found in the JournalNodes' /jmx",
		n.url)
}

// discoverVersionCached is like discoverVersion, but queries the NameNode only once per image. An image may remain
// unsaved for many calls of Save, and the NameNode logs a warning for every query.
func (l *LiveCluster) discoverVersionCached(ctx context.Context, n *nameNode) error {
	if value, found := l.versions.Load(n.ID); found {
		cached := value.(nameNode)
		sameBlockPool := cached.identity.BlockPoolID == n.identity.BlockPoolID
		if cached.imageTxID == n.imageTxID && sameBlockPool && cached.Release == n.Release {
			n.identity = cached.identity
			n.layout = cached.layout
			return nil
		}
	}
	if err := l.discoverVersion(ctx, n); err != nil {
		return err
	}
	l.versions.Store(n.ID, *n)
	return nil
}
