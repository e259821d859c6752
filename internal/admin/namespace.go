package admin

import (
	"context"
	"errors"
	"fmt"
	"html"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"gojn/internal/cluster/nodeclient"
	"gojn/internal/cluster/peers"
	"gojn/internal/cluster/quorum"
	"gojn/internal/core/storage"
	"gojn/storage/editlog"
)

// Namespace is whose edits a journal has.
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

// differs compares what is known of both.
func (n Namespace) differs(o Namespace) bool { return n.version().Foreign(o.version()) }

func (n Namespace) version() quorum.Version {
	return quorum.Version{StorageInfo: storage.StorageInfo{NamespaceID: n.ID, ClusterID: n.ClusterID}}
}

// NamespaceOf is the namespace that a VERSION file names.
func NamespaceOf(info storage.StorageInfo) Namespace {
	return Namespace{info.NamespaceID, info.ClusterID}
}

var namespaceInRefusal = regexp.MustCompile(`This node has namespaceId '(-?\d+) and clusterId '(.*?)' but the requesting node`)

// Namespace asks a formatted node for its namespace.
func (c *Cluster) Namespace(ctx context.Context, n Node, j peers.Journal) (Namespace, error) {
	if c.mayCall() {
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
	return namespaceByRefusal(ctx, client, j.ID)
}

// namespaceByRefusal is for nodes before 3.5.0, and for those that cannot be called. They name a journal's namespace when /getJournal
// refuses a client with another one (GetJournalEditServlet.checkStorageInfoOrSendError), which they log as a warning.
func namespaceByRefusal(ctx context.Context, client nodeclient.Client, jid string) (Namespace, error) {
	other := storage.StorageInfo{ClusterID: "asking-for-the-namespace"}
	status, body, err := beginningOf(ctx, client, peers.Download{JournalID: jid, Of: &other}.Page())
	if err != nil {
		return Namespace{}, err
	}
	if m := namespaceInRefusal.FindStringSubmatch(html.UnescapeString(body)); m != nil {
		id, err := strconv.ParseInt(m[1], 10, 32)
		return Namespace{int32(id), m[2]}, err
	}
	return Namespace{}, fmt.Errorf("%s/getJournal answers %d %s: on a secure cluster only the HDFS superuser may read edits",
		client.URL, status, http.StatusText(status))
}

// StorageInfo asks a node that has edits for all that its VERSION says. It needs RPC. Nodes before 3.5.0 do not report the layout
// version: it is that of their newest segment.
func (c *Cluster) StorageInfo(ctx context.Context, n Node, j peers.Journal) (storage.StorageInfo, error) {
	if !c.mayCall() {
		return storage.StorageInfo{}, fmt.Errorf("this needs the JournalNode's key from its keytab %s: run the command as the node's user",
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
	info.NamespaceID, info.ClusterID = namespace.ID, namespace.ClusterID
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
	status, body, err := beginningOf(ctx, client, peers.Download{JournalID: j.ID, First: newest}.Page())
	if err != nil {
		return info, err
	}
	scan, err := editlog.ScanSegment(strings.NewReader(body), editlog.HeaderLen)
	if status != http.StatusOK || err != nil || scan.CorruptHeader {
		return info, fmt.Errorf("%s does not send segment %d with a layout version (status %d)", n.URL, newest, status)
	}
	info.LayoutVersion = scan.LayoutVersion
	return info, nil
}

// beginningOf reads the first 4 KiB of a page.
func beginningOf(ctx context.Context, client nodeclient.Client, page string) (status int, body string, err error) {
	resp, err := client.Get(ctx, page)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(io.LimitReader(resp.Body, 4<<10))
	return resp.StatusCode, string(data), err
}
