package admin

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"sync"

	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/servlet"
	"gojn/storage"
)

// DriftRemedy is the advice to print after a difference between VERSION files found by quorum.Version.Drift.
const DriftRemedy = "that is normal during an HDFS upgrade and does not block writes; finalize the upgrade or roll it back. " +
	"If no upgrade is in progress, find out which node missed an upgrade or a rollback"

// QueryVersion queries a formatted node for the contents of the journal's VERSION file. The rpc argument is nil if RPC
// is unavailable. Older Java JournalNodes, which do not publish VERSION in /jmx, do not report their layout version,
// and report cTime only by RPC. Even when it returns an error, QueryVersion returns the fields that it could determine.
func QueryVersion(ctx context.Context, rpc *peers.Peers, web servlet.Client, peer peers.Peer, j peers.Journal) (quorum.Version, error) {
	if rpc != nil {
		if info, err := rpc.StorageInfo(ctx, peer, j); !errors.Is(err, peers.ErrNoStorageInfo) {
			return quorum.VersionOf(info), err
		}
	}
	// Try the JMX bean first, because probeNamespace makes the Java JournalNode log a warning. However, the bean
	// does not show which VERSION belongs to which journal.
	var info struct {
		JournalsStatus string
		StorageInfos   []string
	}
	_, _ = web.Bean(ctx, "JournalNodeInfo", &info) // /jmx may be restricted to administrators
	var published []storage.StorageInfo
	for _, text := range info.StorageInfos {
		if v, ok := parseStorageInfo(text); ok {
			published = append(published, v)
		}
	}
	if len(published) == 1 && info.JournalsStatus == fmt.Sprintf(`{%q:{"Formatted":"true"}}`, j.ID) {
		return quorum.VersionOf(published[0]), nil
	}
	namespace, err := probeNamespace(ctx, web, j.ID)
	if err != nil {
		return quorum.Version{}, err
	}
	v := namespace.version()
	published = slices.DeleteFunc(published, func(o storage.StorageInfo) bool { return quorum.VersionOf(o).Foreign(v) })
	published = slices.Compact(published)
	switch {
	case len(published) == 1:
		return quorum.VersionOf(published[0]), nil
	case rpc == nil:
		return v, errors.New("the node reports its cTime only by an RPC call that is not available to this command")
	}
	v.CTime, err = rpc.CTime(ctx, peer, j)
	v.HasCTime = err == nil
	return v, err
}

var storageInfoField = regexp.MustCompile(`[{ ](\w+)=([^,}]*)`)

// parseStorageInfo parses the output of Java's StorageInfo.toMapString. It returns false if the text is malformed or
// describes an unformatted journal.
func parseStorageInfo(text string) (info storage.StorageInfo, ok bool) {
	fields := map[string]string{}
	for _, m := range storageInfoField.FindAllStringSubmatch(text, -1) {
		fields[m[1]] = m[2]
	}
	id, errID := strconv.ParseInt(fields["NamespaceId"], 10, 32)
	layout, errLayout := strconv.ParseInt(fields["LayoutVersion"], 10, 32)
	cTime, errTime := strconv.ParseInt(fields["CreationTime"], 10, 64)
	info = storage.StorageInfo{NamespaceID: int32(id), ClusterID: fields["ClusterId"], CTime: cTime, LayoutVersion: int32(layout)}
	return info, id != 0 && errors.Join(errID, errLayout, errTime) == nil
}

// VersionPoller returns a Poller that calls Poll and also fetches each node's VERSION. That query can make the Java
// JournalNode log a warning, so its result is reused until the node's promised epoch changes, as it does after a format
// or an upgrade.
func (c *Cluster) VersionPoller() Poller {
	var previous []Node
	return func(ctx context.Context, j peers.Journal) (Quorum, error) {
		q, err := c.Poll(ctx, j)
		if err != nil {
			return q, err
		}
		var wg sync.WaitGroup
		for i := range q.Nodes {
			n := &q.Nodes[i]
			if !n.Formatted || n.Error != "" || n.Storage.HasCTime {
				continue
			}
			wg.Go(func() {
				k := slices.IndexFunc(previous, func(o Node) bool {
					return o.Peer == n.Peer && o.Promised == n.Promised && o.Storage.NamespaceID != 0
				})
				if k >= 0 {
					n.Storage = previous[k].Storage
					n.StorageError = previous[k].StorageError
				} else {
					var err error
					n.Storage, err = c.versionOf(ctx, *n, j)
					if err != nil {
						n.StorageError = err.Error()
					}
				}
				if n.Storage.NamespaceID != 0 {
					n.Namespace = NamespaceOf(n.Storage.StorageInfo)
				}
			})
		}
		wg.Wait()
		previous = q.Nodes
		return q, nil
	}
}

func (c *Cluster) versionOf(ctx context.Context, n Node, j peers.Journal) (quorum.Version, error) {
	var rpc *peers.Peers
	if c.canUseRPC() {
		rpc = c.peers
	}
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	web, err := c.HTTP(ctx, n.URL)
	if err != nil {
		return quorum.Version{}, err
	}
	return QueryVersion(ctx, rpc, web, n.Peer, j)
}
