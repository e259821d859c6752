package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"time"

	"gojn/internal/admin"
	"gojn/storage"
)

// nameNode is a NameNode's web server.
type nameNode struct {
	Origin
	cluster  *admin.Cluster
	timeout  time.Duration
	rpc, url string

	identity Identity     // look sets the block pool, askVersion the rest
	layout   int32        // 0 before askVersion
	image    storage.TxID // the newest
}

// page is an answer with the beginning of its body.
type page struct {
	status int
	reason string // the status line, with the code
	header http.Header
	body   []byte
}

func get(ctx context.Context, c *admin.Cluster, timeout time.Duration, base, path string) (page, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("no answer within %v", timeout))
	defer cancel()
	client, err := c.HTTP(ctx, base)
	if err != nil {
		return page{}, err
	}
	resp, err := client.Get(ctx, path)
	if err != nil {
		return page{}, err
	}
	defer resp.Body.Close()
	// Enough for a small segment with its padding: Java logs each client that leaves early.
	body, err := io.ReadAll(io.LimitReader(resp.Body, 2<<20))
	return page{resp.StatusCode, resp.Status, resp.Header, body}, err
}

// attribute gets one of NameNodeInfo. The whole bean lists all DataNodes, and takes the namespace's lock.
func (n *nameNode) attribute(ctx context.Context, name string) (string, error) {
	p, err := get(ctx, n.cluster, n.timeout, n.url, "/jmx?get=Hadoop:service=NameNode,name=NameNodeInfo::"+name)
	if err != nil {
		return "", err
	}
	var answer struct{ Beans []map[string]string }
	if json.Unmarshal(p.body, &answer) != nil || len(answer.Beans) != 1 || answer.Beans[0][name] == "" {
		return "", fmt.Errorf("%s/jmx has no %s (status %d)", n.url, name, p.status)
	}
	return answer.Beans[0][name], nil
}

func (n *nameNode) look(ctx context.Context) (err error) {
	var values [4]string
	for i, name := range []string{"BlockPoolId", "SoftwareVersion", "JournalTransactionInfo", "NameDirStatuses"} {
		if values[i], err = n.attribute(ctx, name); err != nil {
			return err
		}
	}
	var info struct {
		MostRecentCheckpointTxID storage.TxID `json:",string"`
		Active, Failed           map[string]string
	}
	if err := errors.Join(json.Unmarshal([]byte(values[2]), &info), json.Unmarshal([]byte(values[3]), &info)); err != nil {
		return fmt.Errorf("%s/jmx: %w", n.url, err)
	}
	n.identity.BlockPoolID, n.Release, n.image = values[0], values[1], info.MostRecentCheckpointTxID
	n.Dirs = append(slices.Sorted(maps.Keys(info.Active)), slices.Sorted(maps.Keys(info.Failed))...)
	return nil
}

var storageInfoInRefusal = regexp.MustCompile(`has storage info (-\d+):(-?\d+):(\d+):(.*?) but the secondary`)

// askVersion gets the rest of the VERSION file. The one page that has it is the refusal of a client with another one
// (ImageServlet.validateRequest), which the NameNode logs as a warning: so it is asked only before an image is saved.
func (n *nameNode) askVersion(ctx context.Context) error {
	p, err := get(ctx, n.cluster, n.timeout, n.url, imagePage(n.image)+"&storageInfo=journalnode-backup-asks-for-it")
	if err != nil {
		return err
	}
	// 3.x has the text only in the status line.
	m := storageInfoInRefusal.FindStringSubmatch(p.reason + "\n" + html.UnescapeString(string(p.body)))
	if m == nil {
		return fmt.Errorf("%s/imagetransfer answers %.60q: on a secure cluster run kinit as one of dfs.cluster.administrators",
			n.url, p.reason)
	}
	layout, err1 := strconv.ParseInt(m[1], 10, 32)
	id, err2 := strconv.ParseInt(m[2], 10, 32)
	cTime, err3 := strconv.ParseInt(m[3], 10, 64)
	n.layout, n.identity.ID, n.identity.CTime, n.identity.ClusterID = int32(layout), int32(id), cTime, m[4]
	return errors.Join(err1, err2, err3)
}

func imagePage(txid storage.TxID) string {
	return fmt.Sprintf("/imagetransfer?getimage=1&txid=%d", txid)
}

// has reports whether the NameNode still has that very image.
func (n *nameNode) has(ctx context.Context, image *entry) bool {
	p, _ := get(ctx, n.cluster, n.timeout, n.url, imagePage(image.Last)) // the header is enough
	return p.status == http.StatusOK && p.header.Get("X-MD5-Digest") == image.MD5
}
