package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"gojn/internal/admin"
	"gojn/internal/admin/backup/filestore"
	"gojn/jnserver/peers"
	"gojn/servlet"
	"gojn/storage"
)

// A nameNode holds a NameNode's addresses and the state that it has reported over HTTP.
type nameNode struct {
	Origin
	cluster         *admin.Cluster
	timeout         time.Duration
	rpcAddress, url string

	identity  Identity     // initially the backup's; queryJMX sets the block pool ID, discoverVersion the rest
	layout    int32        // set by discoverVersion; reset to 0 by startNextImage
	imageTxID storage.TxID // txid of the most recent checkpoint
}

// configuredNameNodes returns the NameNodes that are configured to write to journal j.
func configuredNameNodes(ctx context.Context, c *admin.Cluster, j peers.Journal) ([]*nameNode, error) {
	configured, err := c.ConfiguredNameNodes(ctx, j)
	if err != nil {
		return nil, filestore.Refusef("%w; the backup needs the NameNodes' addresses to download fsimages", err)
	}
	s := &admin.Site{Conf: c.Conf}
	var all []*nameNode
	for _, n := range configured {
		if n.ID == "" {
			return nil, filestore.Refusef("dfs.ha.namenodes is not set: backup requires NameNodes with HA")
		}
		origin := Origin{
			Nameservice:       n.Nameservice,
			ID:                n.ID,
			Host:              n.Host(),
			AutomaticFailover: strings.EqualFold(s.Get("dfs.ha.automatic-failover.enabled", n.Nameservice), "true"),
		}
		all = append(all, &nameNode{cluster: c, rpcAddress: n.Address, url: n.URL, Origin: origin})
	}
	return all, s.Err
}

// An httpResponse is an HTTP response without its body.
type httpResponse struct {
	status  int
	message servlet.ErrorText // text of an error response
	header  http.Header
}

func httpGet(ctx context.Context, c *admin.Cluster, timeout time.Duration, base, path string) (httpResponse, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %v", timeout))
	defer cancel()
	client, err := c.HTTP(ctx, base)
	if err != nil {
		return httpResponse{}, err
	}
	resp, err := client.Get(ctx, path)
	if err != nil {
		return httpResponse{}, err
	}
	defer resp.Body.Close()
	// Read enough to consume a small segment and its padding, because a Java server logs every client that disconnects
	// early.
	body, err := io.ReadAll(io.LimitReader(resp.Body, 2<<20))
	return httpResponse{resp.StatusCode, servlet.ResponseError(resp, body), resp.Header}, err
}

func (n *nameNode) jmxAttribute(ctx context.Context, name string) (value string, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, n.timeout, fmt.Errorf("timed out after %v", n.timeout))
	defer cancel()
	err = n.cluster.NameNodeAttribute(ctx, n.url, "NameNodeInfo", name, &value)
	if err == nil && value == "" {
		err = fmt.Errorf("%s/jmx has no attribute %s", n.url, name)
	}
	return value, err
}

func (n *nameNode) queryJMX(ctx context.Context) (err error) {
	var values [4]string
	for i, name := range []string{"BlockPoolId", "SoftwareVersion", "JournalTransactionInfo", "NameDirStatuses"} {
		if values[i], err = n.jmxAttribute(ctx, name); err != nil {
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
	n.identity.BlockPoolID = values[0]
	n.Release = values[1]
	n.imageTxID = info.MostRecentCheckpointTxID
	n.Dirs = append(slices.Sorted(maps.Keys(info.Active)), slices.Sorted(maps.Keys(info.Failed))...)
	return nil
}

func imageURLPath(txid storage.TxID) string {
	return fmt.Sprintf("/imagetransfer?getimage=1&txid=%d", txid)
}

// hasImage reports whether the NameNode still serves an image with the same txid and MD5 digest as image.
func (n *nameNode) hasImage(ctx context.Context, image *Entry) bool {
	p, _ := httpGet(ctx, n.cluster, n.timeout, n.url, imageURLPath(image.Last)) // only the status and the header matter
	return p.status == http.StatusOK && p.header.Get("X-MD5-Digest") == image.MD5
}
