package workload

import (
	"errors"
	"os"
	"path"
	"strings"
	"time"

	"github.com/colinmarc/hdfs/v2"

	"gojn/compat-tests/internal/oracle"
	"gojn/internal/security/kerberos"
)

const (
	// clientLife is how long a client is reused for reading. The HDFS library renews leases once a second, even if it
	// holds none, and drops a NameNode that responds with a StandbyException.
	clientLife = 500 * time.Millisecond
	// readAttempts is the maximum number of attempts for each read.
	readAttempts = 4
	// reportWait is how long a new view waits for the locations of blocks. A NameNode that has restarted from an fsimage without
	// blocks leaves safe mode before the DataNode has reported.
	reportWait = 10 * time.Second
)

// A NameNode reads the clients' directories from one NameNode, which may be a standby that allows stale reads. It
// implements [oracle.Namespace] and must be closed.
type NameNode struct {
	Login *kerberos.Login // nil without Kerberos

	address string
	roots   []string
	client  *hdfs.Client
	since   time.Time
	created time.Time
}

var _ oracle.Namespace = (*NameNode)(nil)

// View returns a view of the given Load root directories on the NameNode at address.
func View(address string, roots []string) *NameNode {
	return &NameNode{address: address, roots: roots, created: time.Now()}
}

// Close closes the connection.
func (n *NameNode) Close() {
	if n.client != nil {
		_ = n.client.Close() // a read-only connection: nothing can be lost
		n.client = nil
	}
}

// withRetry calls the given function, and retries on a new connection if it fails.
func (n *NameNode) withRetry(question func(*hdfs.Client) error) (err error) {
	for range readAttempts {
		if n.client == nil || time.Since(n.since) > clientLife {
			n.Close()
			if n.client, err = ConnectAs(n.Login, n.address); err != nil {
				return err
			}
			n.since = time.Now()
		}
		if err = question(n.client); err == nil {
			return nil
		}
		n.Close()
	}
	return err
}

// List returns the objects that the clients created, which are three levels below a root.
func (n *NameNode) List() (map[string]oracle.Node, error) {
	all := make(map[string]oracle.Node)
	for _, root := range n.roots {
		if err := n.list(root, strings.Count(root, "/")+2, all); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// list walks dir and adds to all the entries of each directory that is at least depth levels deep.
func (n *NameNode) list(dir string, depth int, all map[string]oracle.Node) error {
	var infos []os.FileInfo
	err := n.withRetry(func(client *hdfs.Client) (err error) {
		infos, err = client.ReadDir(dir)
		return err
	})
	if err != nil {
		return err
	}
	for _, info := range infos {
		child := path.Join(dir, info.Name())
		if strings.Count(dir, "/") >= depth {
			all[child] = oracle.Node{Dir: info.IsDir(), Mode: info.Mode().Perm(), Size: info.Size()}
		}
		if info.IsDir() {
			if err := n.list(child, depth, all); err != nil {
				return err
			}
		}
	}
	return nil
}

// Has reports whether a file or directory exists.
func (n *NameNode) Has(name string) (found bool, err error) {
	err = n.withRetry(func(client *hdfs.Client) error {
		_, err := client.Stat(name)
		if found = err == nil; errors.Is(err, os.ErrNotExist) {
			return nil
		}
		return err
	})
	return found, err
}

// Read returns a file's bytes.
func (n *NameNode) Read(name string) (content []byte, err error) {
	for {
		err = n.withRetry(func(client *hdfs.Client) (err error) {
			content, err = readFile(client, name)
			return err
		})
		if err == nil || !strings.Contains(err.Error(), "no available datanodes") || time.Since(n.created) > reportWait {
			return content, err
		}
		time.Sleep(100 * time.Millisecond)
	}
}
