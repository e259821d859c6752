package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"gojn/jnserver/peers"
	"gojn/jnserver/quorum"
	"gojn/servlet"
	"gojn/storage"
	"gojn/storage/editlog"
)

// A Namespace identifies the HDFS file system whose edits a journal stores. An ID of 0 means that the ID is unknown;
// only then does an empty ClusterID also mean unknown.
type Namespace struct {
	ID        int32  `json:"namespaceID"`
	ClusterID string `json:"clusterID"`
}

func (n Namespace) String() string {
	if n.ID == 0 {
		return "cluster " + n.ClusterID
	}
	return fmt.Sprintf("namespace %d of cluster %s", n.ID, n.ClusterID)
}

// Differs reports whether the two namespaces are known to differ. If both IDs are known, it compares both fields.
// Otherwise it compares only the cluster IDs, and returns false if either is empty.
func (n Namespace) Differs(o Namespace) bool { return n.version().Foreign(o.version()) }

func (n Namespace) version() quorum.Version {
	return quorum.Version{NamespaceID: n.ID, ClusterID: n.ClusterID}
}

// NamespaceOf returns the namespace recorded in a VERSION file.
func NamespaceOf(info storage.StorageInfo) Namespace {
	return Namespace{info.NamespaceID, info.ClusterID}
}

// CommonNamespace returns the reported namespace that conflicts with the fewest nodes. In a tie, it prefers a report
// that includes the namespace ID to one that has only the cluster ID.
func (q Quorum) CommonNamespace() (common Namespace) {
	fewest := len(q.Nodes)
	for _, n := range q.Nodes {
		conflicts := q.Count(func(o Node) bool { return o.HasOtherNamespace(n.Namespace) })
		better := conflicts < fewest || (conflicts == fewest && common.ID == 0)
		if n.Namespace.ClusterID != "" && better {
			common = n.Namespace
			fewest = conflicts
		}
	}
	return common
}

// HasOtherNamespace reports whether the node's namespace is known to differ from the given namespace.
func (n Node) HasOtherNamespace(namespace Namespace) bool { return n.Namespace.Differs(namespace) }

var namespaceInRefusal = regexp.MustCompile(`This node has namespaceId '(-?\d+) and clusterId '(.*?)' but the requesting node`)

// Namespace queries node n, which must be formatted, for the namespace of journal j.
func (c *Cluster) Namespace(ctx context.Context, n Node, j peers.Journal) (Namespace, error) {
	if c.canUseRPC() {
		if info, err := c.peers.StorageInfo(ctx, n.Peer, j); !errors.Is(err, peers.ErrNoStorageInfo) {
			return NamespaceOf(info), err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	client, err := c.HTTP(ctx, n.URL)
	if err != nil {
		return Namespace{}, err
	}
	namespace, err := probeNamespace(ctx, client, j.ID)
	if !errors.Is(err, errGarbledClusterID) {
		return namespace, err
	}
	// The cluster ID in the node's error message is garbled. Try the IDs that the NameNodes report.
	var guesses []storage.StorageInfo
	for _, n := range c.QueryNameNodes(ctx, j) {
		if n.ClusterID != "" {
			guesses = append(guesses, storage.StorageInfo{NamespaceID: namespace.ID, ClusterID: n.ClusterID})
		}
	}
	if v, found := firstAcceptedNamespace(ctx, client, j.ID, guesses); found {
		return NamespaceOf(v), nil
	}
	return Namespace{}, err
}

// WhoMayReadEdits explains a refusal of /getJournal (GetJournalEditServlet.isValidRequestor).
const WhoMayReadEdits = "on a secure cluster only the HDFS superuser may read edits. That is the user to whom " +
	"hadoop.security.auth_to_local maps dfs.journalnode.kerberos.principal, usually hdfs, " +
	"and membership in the superuser group is not enough"

var errGarbledClusterID = errors.New("the node's response has '?' in place of non-ASCII characters in the cluster ID")

// probeNamespace learns a journal's namespace by requesting /getJournal with a deliberately wrong one. The node
// names its own namespace in the error response, and logs a warning
// (GetJournalEditServlet.checkStorageInfoOrSendError). This is needed for nodes older than Hadoop 3.5.0, and when RPC
// is unavailable.
//
// If the response has no message, or the cluster ID in it is garbled, probeNamespace tests which of the namespaces
// in /jmx the node accepts.
func probeNamespace(ctx context.Context, client servlet.Client, jid string) (Namespace, error) {
	wrong := storage.StorageInfo{ClusterID: "asking-for-the-namespace"}
	resp, err := client.Get(ctx, peers.SegmentRequest{JournalID: jid, StorageInfo: &wrong}.Path())
	if err != nil {
		return Namespace{}, err
	}
	defer resp.Body.Close()
	page, err := io.ReadAll(io.LimitReader(resp.Body, 4<<10))
	if err != nil {
		return Namespace{}, err
	}
	m := servlet.ResponseError(resp, page).Find(namespaceInRefusal)
	if resp.StatusCode == http.StatusForbidden && (m == nil || servlet.MayBeGarbled(m[2])) {
		if v, found := firstAcceptedNamespace(ctx, client, jid, versionsInJMX(ctx, client)); found {
			return NamespaceOf(v), nil
		}
	}
	if m == nil {
		return Namespace{}, fmt.Errorf("%s/getJournal returned %d %s: %s",
			client.URL, resp.StatusCode, http.StatusText(resp.StatusCode), WhoMayReadEdits)
	}
	id, err := strconv.ParseInt(m[1], 10, 32)
	namespace := Namespace{int32(id), m[2]}
	if err == nil && strings.Contains(namespace.ClusterID, "?") {
		if _, found := firstAcceptedNamespace(ctx, client, jid, []storage.StorageInfo{namespace.version().StorageInfo}); !found {
			err = fmt.Errorf("%s/getJournal: %w %q", client.URL, errGarbledClusterID, namespace.ClusterID)
		}
	}
	return namespace, err
}

// VersionFromJMX returns the contents of a journal's VERSION file if the node publishes them in /jmx, as gojn and
// recent Java JournalNodes do. No RPC is needed.
func (c *Cluster) VersionFromJMX(ctx context.Context, n Node, jid string) (_ storage.StorageInfo, found bool) {
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	client, err := c.HTTP(ctx, n.URL)
	if err != nil {
		return storage.StorageInfo{}, false
	}
	return firstAcceptedNamespace(ctx, client, jid, versionsInJMX(ctx, client))
}

// versionsInJMX returns the VERSION contents that a node publishes in /jmx. The node does not report which entry
// belongs to which journal.
func versionsInJMX(ctx context.Context, client servlet.Client) (all []storage.StorageInfo) {
	var bean struct{ StorageInfos []string }
	_, _ = client.Bean(ctx, "JournalNodeInfo", &bean) // on failure, the result is empty
	for _, text := range bean.StorageInfos {
		if v, ok := parseStorageInfo(text); ok {
			all = append(all, v)
		}
	}
	return all
}

// firstAcceptedNamespace returns the first guess that the node accepts as the namespace of journal jid. It requests a
// nonexistent segment with each guess; a 404 response shows that the namespace check passed.
func firstAcceptedNamespace(
	ctx context.Context, client servlet.Client, jid string, guesses []storage.StorageInfo,
) (storage.StorageInfo, bool) {
	for _, v := range guesses {
		status, _, _ := getBodyPrefix(ctx, client, peers.SegmentRequest{JournalID: jid, StorageInfo: &v}.Path())
		if status == http.StatusNotFound {
			return v, true
		}
	}
	return storage.StorageInfo{}, false
}

// StorageInfo queries node n for the full contents of its VERSION file. It requires RPC. A node older than Hadoop 3.5.0
// must also have a segment: it does not report its layout version by RPC, so the version is read from the header of its
// newest segment.
func (c *Cluster) StorageInfo(ctx context.Context, n Node, j peers.Journal) (storage.StorageInfo, error) {
	if !c.canUseRPC() {
		return storage.StorageInfo{}, fmt.Errorf("querying a node's storage info requires the JournalNode's keytab %s: "+
			"run the command as the node's user",
			c.Settings.Security.Keytab.Value)
	}
	info, err := c.peers.StorageInfo(ctx, n.Peer, j)
	if !errors.Is(err, peers.ErrNoStorageInfo) {
		return info, err
	}
	namespace, err := c.Namespace(ctx, n, j)
	if err != nil {
		return info, err
	}
	info.NamespaceID = namespace.ID
	info.ClusterID = namespace.ClusterID
	if info.CTime, err = c.peers.CTime(ctx, n.Peer, j); err != nil {
		return info, err
	}
	newest := n.Segment
	if newest == 0 && len(n.Segments) > 0 {
		newest = n.Segments[len(n.Segments)-1].First
	}
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	client, err := c.HTTP(ctx, n.URL)
	if err != nil {
		return info, err
	}
	status, body, err := getBodyPrefix(ctx, client, peers.SegmentRequest{JournalID: j.ID, First: newest}.Path())
	if err != nil {
		return info, err
	}
	scan, err := editlog.ScanSegment(strings.NewReader(body), editlog.HeaderLen)
	if status != http.StatusOK || err != nil || scan.CorruptHeader {
		return info, fmt.Errorf("%s did not return a valid header for segment %d (status %d)", n.URL, newest, status)
	}
	info.LayoutVersion = scan.LayoutVersion
	return info, nil
}

// getBodyPrefix sends a GET request and returns the status and the first 4 KiB of the response body.
func getBodyPrefix(ctx context.Context, client servlet.Client, page string) (status int, body string, err error) {
	resp, err := client.Get(ctx, page)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(io.LimitReader(resp.Body, 4<<10))
	return resp.StatusCode, string(data), err
}
