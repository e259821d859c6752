package backup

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

// A NameNode may put a call off this often in a row. The pauses double up to maxPauses times the first, which makes about three minutes:
// no less than Hadoop's client waits by default.
const (
	maxPutOff = 18
	maxPauses = 150
)

// putOff reports whether a NameNode has not carried out a call, and wants it again later. These are the answers after which
// FailoverOnNetworkExceptionRetry and DFSOutputStream wait. As the call has changed nothing, it needs no entry in the retry cache.
func putOff(method string, err error) bool {
	remote, ok := errors.AsType[*hadooprpc.RemoteError](err)
	if !ok {
		return false
	}
	switch remote.Class[strings.LastIndex(remote.Class, ".")+1:] {
	case "RetriableException": // a full queue, a start, safe mode. A NameNode in safe mode can be read, and no lease expires there
		return method != "renewLease" || !strings.Contains(remote.Message, "SafeModeException")
	case "StandbyException": // a full queue with ipc.PORT.callqueue.overflow.trigger.failover
		return strings.Contains(remote.Message, "too busy")
	case "NotReplicatedYetException", "RetryStartFileException":
		return true
	}
	return false
}

// line makes the calls of a session. It outlasts a connection, which a NameNode closes when its queue is full.
type line struct {
	life     context.Context
	user     *admin.Caller
	nameNode admin.NameNode
	pause    time.Duration // the first
	putOffs  *atomic.Int32 // since this NameNode last carried out a call, in any session

	// mu allows one call at a time: the answer that closes a connection fails all calls on it, also those that are being carried out.
	mu      sync.Mutex
	timeout time.Duration     // of each try
	rpc     *hadooprpc.Client // nil before the first call, and after the NameNode has put one off and hung up
	hangUp  context.CancelFunc
	socket  net.Conn
	secure  bool
}

// ask makes a call of ClientNamenodeProtocol.proto.
func (l *line) ask(method string, request []byte) ([]byte, error) {
	var in, out emptypb.Empty // it keeps the fields that it does not know
	if err := proto.Unmarshal(request, &in); err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		err := l.try(method, &in, &out)
		if err == nil {
			l.putOffs.Store(0)
			return proto.Marshal(&out)
		} else if !putOff(method, err) {
			return nil, err
		}
		if remote, _ := errors.AsType[*hadooprpc.RemoteError](err); remote.Fatal {
			l.hangUp()
			l.rpc = nil
		}
		times := l.putOffs.Add(1)
		if times > maxPutOff {
			return nil, err
		}
		pause := min(l.pause<<(times-1), l.pause*maxPauses)
		if admin.Sleep(l.life, pause/2+rand.N(pause)) != nil { // at random, so that its clients do not all come back at once
			return nil, err
		}
	}
}

func (l *line) try(method string, in, out proto.Message) (err error) {
	var connection context.Context
	if l.rpc == nil {
		connection, l.hangUp = context.WithCancel(l.life)
	}
	late := time.AfterFunc(l.timeout, l.hangUp)
	if l.rpc == nil {
		l.rpc, l.secure, err = l.user.Connect(connection, l.nameNode, func(ctx context.Context, address string) (_ net.Conn, err error) {
			l.socket, err = dialer.DialContext(ctx, "tcp", address)
			return l.socket, err
		})
	}
	if err == nil {
		err = l.rpc.Call(l.life, method, in, out)
	}
	if !late.Stop() && err != nil {
		return fmt.Errorf("no answer within %v", l.timeout)
	}
	return err
}
