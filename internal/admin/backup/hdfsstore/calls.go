package hdfsstore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"gojn/hadooprpc"
	"gojn/internal/admin"
)

// A client backs off at most maxBackoffs times in a row. The delay doubles up to maxDelayFactor times its initial
// value. That adds up to about three minutes, which is at least as long as Hadoop's client waits by default.
const (
	maxBackoffs    = 18
	maxDelayFactor = 150
)

// shouldBackOff reports whether err means that the NameNode did not execute the call and wants it retried later. These
// are the exceptions after which FailoverOnNetworkExceptionRetry and DFSOutputStream wait. The call has changed
// nothing, so it can be repeated without the retry cache.
func shouldBackOff(method string, err error) bool {
	remote, ok := errors.AsType[*hadooprpc.RemoteError](err)
	if !ok {
		return false
	}
	switch remote.Class[strings.LastIndex(remote.Class, ".")+1:] {
	case "RetriableException":
		// The call queue is full, or the NameNode is starting or in safe mode. renewLease need not wait for safe mode
		// to end, because reads still work and no lease expires.
		return method != "renewLease" || !strings.Contains(remote.Message, "SafeModeException")
	case "StandbyException":
		// A full call queue causes this exception if ipc.PORT.callqueue.overflow.trigger.failover is set.
		return strings.Contains(remote.Message, "too busy")
	case "NotReplicatedYetException", "RetryStartFileException":
		return true
	}
	return false
}

// A nameNodeClient makes RPCs to one NameNode. It reconnects if the NameNode closes the connection because its call
// queue is full.
type nameNodeClient struct {
	ctx          context.Context
	user         *admin.Caller
	nameNode     admin.NameNode
	initialDelay time.Duration // initial backoff delay
	backoffs     *atomic.Int32 // backoffs since the last successful call to this NameNode, in any session

	// mu serializes calls, because a fatal response fails all calls on the connection, even those that the NameNode is
	// already executing.
	mu         sync.Mutex
	timeout    time.Duration     // limits each attempt
	rpc        *hadooprpc.Client // nil before the first call, and after a busy NameNode has disconnected
	disconnect context.CancelFunc
	socket     net.Conn
	secure     bool
}

// call invokes a method of ClientNamenodeProtocol with an encoded request, and returns the encoded response. It backs
// off and retries while the NameNode is busy.
func (c *nameNodeClient) call(method string, request []byte) ([]byte, error) {
	var in, out emptypb.Empty // Empty preserves unknown fields, so it can carry any message
	if err := proto.Unmarshal(request, &in); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for {
		err := c.callOnce(method, &in, &out)
		if err == nil {
			c.backoffs.Store(0)
			return proto.Marshal(&out)
		}
		if !shouldBackOff(method, err) {
			return nil, err
		}
		if remote, _ := errors.AsType[*hadooprpc.RemoteError](err); remote.Fatal {
			c.disconnect()
			c.rpc = nil
		}
		times := c.backoffs.Add(1)
		if times > maxBackoffs {
			return nil, err
		}
		pause := min(c.initialDelay<<(times-1), c.initialDelay*maxDelayFactor)
		pause = pause/2 + rand.N(pause) // jitter keeps clients from all retrying together
		if sleepErr := admin.Sleep(c.ctx, pause); sleepErr != nil {
			return nil, err
		}
	}
}

func (c *nameNodeClient) callOnce(method string, in, out proto.Message) (err error) {
	var connection context.Context
	if c.rpc == nil {
		connection, c.disconnect = context.WithCancel(c.ctx)
	}
	timer := time.AfterFunc(c.timeout, c.disconnect)
	if c.rpc == nil {
		dial := func(ctx context.Context, address string) (_ net.Conn, err error) {
			c.socket, err = dialer.DialContext(ctx, "tcp", address)
			return c.socket, err
		}
		c.rpc, c.secure, err = c.user.Connect(connection, c.nameNode, dial)
	}
	if err == nil {
		err = c.rpc.Call(c.ctx, method, in, out)
	}
	timedOut := !timer.Stop()
	if timedOut && err != nil {
		return fmt.Errorf("timed out after %v", c.timeout)
	}
	return err
}
