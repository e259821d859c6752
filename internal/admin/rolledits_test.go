package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"gojn/hadooprpc"
	"gojn/storage"
)

func TestExplainRollFailure(t *testing.T) {
	remote := func(class, text string) error {
		return &hadooprpc.RemoteError{Class: "org.apache.hadoop." + class, Message: text + "\n\tat a.B.c()"}
	}
	standby := remote("ipc.StandbyException", "JOURNAL is not supported")
	for want, err := range map[string]error{
		"b: not active; see":                         standby,
		"b: closed; see":                             errors.New("closed"),
		"b: NameNode still not started; see":         remote("ipc.RetriableException", "NameNode still not started"),
		"b refuses eve: denied; run this command as": remote("security.AccessControlException", "denied."),
		"security.client.protocol.acl":               remote("security.authorize.AuthorizationException", "not authorized"),
		"NameNode b is in safe mode":                 remote("hdfs.server.namenode.SafeModeException", "Log not rolled"),
		"b is in safe mode":                          remote("ipc.RetriableException", "a.SafeModeException: Log not rolled"),
	} {
		if got := openSite(t).explainRollFailure(NameNode{ID: "b"}, err, "eve"); !strings.Contains(got.Error(), want) {
			t.Errorf("%v, want %s", got, want)
		}
	}
}

func TestRollEdits_NoResponse(t *testing.T) {
	t.Setenv("HADOOP_USER_NAME", "hdfs")
	c := openSite(t)
	c.options.Timeout = time.Millisecond
	c.options.Dial = func(context.Context, string, string) (net.Conn, error) {
		conn, _ := net.Pipe() // nobody reads
		return conn, nil
	}
	if _, err := c.RollEdits(t.Context(), NameNode{ID: "a"}); !strings.Contains(fmt.Sprint(err), "a: no answer within 1ms") {
		t.Error(err)
	}
}

// TestRollEdits_UnknownResult: a NameNode that has received the request may roll although it does not answer in time.
func TestRollEdits_UnknownResult(t *testing.T) {
	t.Setenv("HADOOP_USER_NAME", "hdfs")
	c := openSite(t)
	c.options.Timeout = 200 * time.Millisecond
	c.options.Dial = func(context.Context, string, string) (net.Conn, error) {
		conn, peer := net.Pipe()
		go func() { _, _ = io.Copy(io.Discard, peer) }()
		return conn, nil
	}
	if _, err := c.RollEdits(t.Context(), NameNode{ID: "a"}); !errors.Is(err, ErrRollUnknown) {
		t.Error(err)
	}
}

// TestRollEdits_NamesTheCause: a failed roll reports the connection's error, unless the command was interrupted.
func TestRollEdits_NamesTheCause(t *testing.T) {
	t.Setenv("HADOOP_USER_NAME", "hdfs")
	c := fakeCluster{}.open(t)
	interrupted, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("interrupted"))
	for want, ctx := range map[string]context.Context{"a: connection refused": t.Context(), "a: interrupted": interrupted} {
		if _, err := c.RollEdits(ctx, NameNode{ID: "a", Address: "a:8020"}); !errorMatches(err, want) || errors.Is(err, ErrRollUnknown) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// TestSyncedTxID: the txid is the fourth field of the NameNode's list of events. A response without it is an error, and not txid 0.
func TestSyncedTxID(t *testing.T) {
	t.Setenv("HADOOP_USER_NAME", "hdfs")
	for name, c := range map[string]struct {
		events  string // an EventsListProto
		refusal error
		want    storage.TxID
		wantErr string
	}{
		"after other txids":          {events: "\x10\x01\x18\x02\x20\xac\x02", want: 300},
		"without the field":          {events: "\x10\x01\x18\x02", wantErr: "has not reported its txid"},
		"with a field of other type": {events: "\x22\x01\x07", wantErr: "has not reported its txid"},
		"cut short":                  {events: "\x20\xac", wantErr: "has not reported its txid"},
		"refused":                    {refusal: errors.New("no superuser"), wantErr: "no superuser"},
	} {
		getEdits := func(context.Context, *hadooprpc.Call, *wrapperspb.Int64Value) (*wrapperspb.BytesValue, error) {
			return wrapperspb.Bytes([]byte(c.events)), c.refusal
		}
		server := &hadooprpc.Server{}
		server.Register(&hadooprpc.Protocol{Name: "org.apache.hadoop.hdfs.protocol.ClientProtocol", Version: 1,
			Methods: map[string]hadooprpc.Method{"getEditsFromTxid": hadooprpc.Unary(getEdits, nil)}})
		got, err := openSite(t).SyncedTxID(t.Context(), NameNode{ID: "a", Address: startRPC(t, server)})
		if got != c.want || !errorMatches(err, c.wantErr) {
			t.Errorf("%s: %d, %v; want %d, %q", name, got, err, c.want, c.wantErr)
		}
	}
}
