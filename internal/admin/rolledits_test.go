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

	"gojn/hadooprpc"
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
