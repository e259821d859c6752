// Package workload drives a cluster with concurrent HDFS clients and records what was acknowledged.
package workload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/user"
	"sync"
	"time"

	"github.com/colinmarc/hdfs/v2"

	"gojn/internal/security/kerberos"
)

// callTimeout bounds one exchange with a NameNode or DataNode. It is longer than a NameNode waits for its quorum.
const callTimeout = 40 * time.Second

// Closing a file fails until the DataNode has reported its block, so createFile retries every replicatingPause for up
// to replicatingTimeout. After a failover, the block may never be reported, which leaves the outcome unknown. Hadoop's
// client gives up after about the same time (dfs.client.block.write.locateFollowingBlock.retries).
const (
	replicatingPause   = 5 * time.Millisecond
	replicatingTimeout = 20 * time.Second
)

// A deadlineConn is a connection whose reads time out after callTimeout.
type deadlineConn struct{ net.Conn }

func (c deadlineConn) Read(p []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(callTimeout)); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}

func dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return deadlineConn{conn}, nil
}

// Connect returns a client for the given NameNodes. It connects as HADOOP_USER_NAME if that is set, and as the current
// user otherwise. This must be the user who runs the NameNodes. To read from a standby, use View.
func Connect(addresses ...string) (*hdfs.Client, error) { return ConnectAs(nil, addresses...) }

// ConnectAs is like Connect, but uses Kerberos if login is not nil. The NameNodes' principal must be nn/_HOST.
func ConnectAs(login *kerberos.Login, addresses ...string) (*hdfs.Client, error) {
	if login != nil {
		var services []string
		for _, address := range addresses {
			host, _, _ := net.SplitHostPort(address)
			services = append(services, "nn/"+host)
		}
		client, err := login.Client(context.Background(), services...)
		if err != nil {
			return nil, err
		}
		return hdfs.NewClient(hdfs.ClientOptions{Addresses: addresses, KerberosClient: client, KerberosServicePrincipleName: "nn/_HOST",
			NamenodeDialFunc: dial, DatanodeDialFunc: dial})
	}
	name := os.Getenv("HADOOP_USER_NAME")
	if name == "" {
		me, err := user.Current()
		if err != nil {
			return nil, fmt.Errorf("connect: %w", err)
		}
		name = me.Username
	}
	return hdfs.NewClient(hdfs.ClientOptions{
		Addresses: addresses, User: name, NamenodeDialFunc: dial, DatanodeDialFunc: dial,
	})
}

var errStopped = errors.New("the load is stopped")

// A session is a client that reconnects after every failure. The HDFS library would otherwise keep using a connection
// on which it has missed a response.
type session struct {
	login     *kerberos.Login // nil without Kerberos
	addresses []string
	home      string // an existing directory of this client
	client    *hdfs.Client
	closing   sync.WaitGroup
}

// get returns a client connected to the active NameNode, waiting until there is one. It probes with a chmod, because a
// read would also succeed on a standby that allows stale reads.
func (s *session) get(ctx context.Context, stop <-chan struct{}) (*hdfs.Client, error) {
	for s.client == nil {
		client, err := ConnectAs(s.login, s.addresses...)
		if err == nil {
			s.client = client
			if err = client.Chmod(s.home, 0o755); err == nil {
				break
			}
			s.reset()
		}
		select {
		case <-stop:
			return nil, errStopped
		case <-ctx.Done():
			return nil, errors.Join(ctx.Err(), err)
		case <-time.After(50 * time.Millisecond):
		}
	}
	return s.client, nil
}

// reset drops the connection. It closes the client in the background, because Close may wait for a lease renewal.
func (s *session) reset() {
	if client := s.client; client != nil {
		s.client = nil
		s.closing.Go(func() { _ = client.Close() }) // the client has usually failed already
	}
}

func (s *session) close() {
	s.reset()
	s.closing.Wait()
}

// createFile writes a whole file. It is acknowledged when Close returns nil.
func createFile(client *hdfs.Client, path string, content []byte, mode os.FileMode) error {
	w, err := client.CreateFile(path, 1, 1<<20, mode)
	if err != nil {
		return err
	}
	_, err = w.Write(content)
	closed := w.Close()
	// Retry until the DataNode has reported the block.
	for end := time.Now().Add(replicatingTimeout); hdfs.IsErrReplicating(closed) && time.Now().Before(end); {
		time.Sleep(replicatingPause)
		closed = w.Close()
	}
	return errors.Join(err, closed)
}

// readFile reads a whole file.
func readFile(client *hdfs.Client, path string) ([]byte, error) {
	r, err := client.Open(path)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(r)
	return content, errors.Join(err, r.Close())
}
