package hdfsstore

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/testing/hdfstest"
	"gojn/internal/testing/nodetest"
)

func errorHeader(status, class, message string) string {
	return fmt.Sprintf("status:%s exceptionClassName:%q errorMsg:%q", status, class, message)
}

const retriable = "org.apache.hadoop.ipc.RetriableException"

// TestHDFSWaitsForABusyNameNode: each RPC is retried individually, so operations succeed even if the NameNode accepts
// only one call in four.
func TestHDFSWaitsForABusyNameNode(t *testing.T) {
	for _, busy := range []string{
		errorHeader("FATAL", retriable, "Server too busy - disconnecting"),
		errorHeader("ERROR", retriable, "Server too busy"),
		errorHeader("FATAL", "org.apache.hadoop.ipc.StandbyException", "Server too busy - disconnect and failover"),
	} {
		var calls atomic.Int32
		s := newTestStore(t.Context(), t, hdfstest.ScriptedNameNode(t, func(string, []byte) string {
			if calls.Add(1)%4 != 0 {
				return busy
			}
			return ""
		}, hdfstest.DataNode(t, -1, -1)))
		if err := errors.Join(readAndCompare(s), s.RenameDir("/saved/a", "/saved/b"), s.RemoveAll("/saved/b")); err != nil {
			t.Errorf("%s: %v", busy, err)
		}
	}
}

func TestHDFSGivesUp(t *testing.T) {
	for _, c := range []struct {
		answer, want string
		calls        int32
	}{
		{errorHeader("FATAL", retriable, "Server too busy"), "Server too busy", maxBackoffs + hdfsTries},
		{errorHeader("FATAL", "org.apache.hadoop.security.authorize.AuthorizationException", "not you"), "access is denied: not you", 1},
	} {
		var calls atomic.Int32
		err := readAndCompare(newTestStore(t.Context(), t, hdfstest.ScriptedNameNode(t, func(string, []byte) string { calls.Add(1); return c.answer })))
		if err == nil || filestore.IsDamage(err) || !strings.HasSuffix(err.Error(), c.want) || strings.Count(err.Error(), "denied") != strings.Count(c.want, "denied") ||
			calls.Load() != c.calls {
			t.Errorf("%v after %d calls; want %v", err, calls.Load(), c)
		}
	}
}

func TestHDFSIsReadInSafeMode(t *testing.T) {
	var renewals atomic.Int32
	err := readAndCompare(newTestStore(t.Context(), t, hdfstest.ScriptedNameNode(t, func(method string, _ []byte) string {
		if method != "renewLease" {
			return ""
		}
		renewals.Add(1)
		return errorHeader("ERROR", retriable, "org.apache.hadoop.hdfs.server.namenode.SafeModeException: Cannot renew lease")
	}, hdfstest.DataNode(t, -1, -1))))
	if err != nil || renewals.Load() != 1 {
		t.Errorf("%v after %d renewals", err, renewals.Load())
	}
}

func TestShouldBackOff(t *testing.T) {
	for class, want := range map[string]bool{"a.NotReplicatedYetException": true, "a.RetryStartFileException": true, retriable: true,
		"a.StandbyException": false, "a.SafeModeException": false, "java.io.IOException": false} {
		if shouldBackOff("create", &hadooprpc.RemoteError{Class: class}) != want {
			t.Errorf("%s: want %t", class, want)
		}
	}
}

// TestHDFSRenameSurvivesLostResponse: a rename whose response is lost is not repeated if the destination has the
// source's file ID.
func TestHDFSRenameSurvivesLostResponse(t *testing.T) {
	for _, carriedOut := range []bool{true, false} {
		var renames atomic.Int32
		s := newTestStore(t.Context(), t, hdfstest.ScriptedNameNode(t, func(method string, request []byte) string {
			gone := errorHeader("ERROR", "java.io.FileNotFoundException", "no such file")
			switch {
			case method == "rename2" && renames.Add(1) == 1:
				return "lost"
			case method == "rename2" && carriedOut, method == "getFileInfo" && !carriedOut && string(protoField(request, 1)) == "/saved/b":
				return gone
			}
			return ""
		}))
		nodetest.Must(t, s.RenameDir("/saved/a", "/saved/b"))
		if (renames.Load() == 1) != carriedOut {
			t.Errorf("carried out: %t; %d renames", carriedOut, renames.Load())
		}
	}
}

// TestHDFSWaitsForAFailover: the store retries for longer during a failover than after other failures.
func TestHDFSWaitsForAFailover(t *testing.T) {
	for standbyFor, succeeds := range map[int32]bool{hdfsTries + 2: true, 1000: false} {
		var calls atomic.Int32
		s := newTestStore(t.Context(), t, hdfstest.ScriptedNameNode(t, func(string, []byte) string {
			if calls.Add(1) <= standbyFor {
				return errorHeader("ERROR", "org.apache.hadoop.ipc.StandbyException", "Operation category WRITE is not supported in state standby")
			}
			return ""
		}))
		s.initialDelay = time.Microsecond
		if err := s.RenameDir("/saved/a", "/saved/b"); (err == nil) != succeeds {
			t.Errorf("a standby for %d calls: %v", standbyFor, err)
		}
	}
}
