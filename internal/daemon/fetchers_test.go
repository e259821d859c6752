package daemon

import (
	"errors"
	"io"
	"net/http"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	"gojn/internal/testing/nodetest"
	pb "gojn/qjournalpb"
)

// TestTricklingRecovery: a source that sends almost nothing does not block the journal: acceptRecovery fails, and the next
// writer's newEpoch is answered. Java waits for all of it under its lock.
func TestTricklingRecovery(t *testing.T) {
	l := nodetest.Listen(t)
	source := &http.Server{ReadHeaderTimeout: nodetest.Patience, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Length", "1000000")
		tick := time.NewTicker(10 * time.Millisecond)
		defer tick.Stop()
		for err := error(nil); err == nil; err = http.NewResponseController(w).Flush() {
			select {
			case <-tick.C:
			case <-r.Context().Done():
				return
			}
			if _, err := io.WriteString(w, "x"); err != nil {
				return
			}
		}
	})}
	served := make(chan error, 1)
	go func() { served <- source.Serve(l) }()
	defer func() {
		_ = source.Close()
		if err := <-served; !errors.Is(err, http.ErrServerClosed) {
			t.Error(err)
		}
	}()
	n, _ := on(t, "dfs.image.transfer.timeout", "500")
	c := nodetest.Dial(t, n.addr(), "j1")
	nodetest.Must(t, c.Format())
	c.NewEpoch()
	err := c.Call("acceptRecovery", &pb.AcceptRecoveryRequestProto{ReqInfo: c.Info(), StateToAccept: nodetest.SegmentState(1, 3, true),
		FromURL: proto.String("http://" + l.Addr().String() + "/getJournal?jid=j1&segmentTxId=1")}, &pb.AcceptRecoveryResponseProto{})
	var remote *hadooprpc.RemoteError
	if !errors.As(err, &remote) || remote.Class != "java.net.SocketTimeoutException" {
		t.Errorf("%v", err)
	}
	nodetest.Must(t, c.Call("newEpoch", &pb.NewEpochRequestProto{Jid: c.ID(), NsInfo: nodetest.Namespace(), Epoch: proto.Uint64(99)},
		&pb.NewEpochResponseProto{}))
}
