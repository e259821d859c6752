package migration

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
)

// TestReserve_JavaIgnoresIt: a Java JournalNode can use a directory created by gojn and leaves gojn.reserve untouched.
// The Java node writes, upgrades, finalizes, rolls back, and formats, and then gojn takes over again.
func TestReserve_JavaIgnoresIt(t *testing.T) {
	harness.Run(t, harness.Releases{Long: "all"}, func(t *testing.T, ctx context.Context, site *hadoop.Site) {
		ours := must(site.JournalNode("jn", harness.KindUnderTest(), harness.Binary(t), nil))(t)
		check(t, ours.Start(ctx))
		id := wire.Message{}.Bytes(1, wire.JournalID("ns1"))
		w := nodeset.Dial(t, ctx, ours)
		w.Must("format", id.Bytes(2, nodeset.Namespace.Message()))
		w.Must("newEpoch", id.Bytes(2, nodeset.Namespace.Message()).Int(3, 1))
		w.Start(1)
		w.Write(1, 3, 1)
		check(t, ours.Stop())
		path := filepath.Join(ours.Edits, "ns1", "gojn.reserve")
		if harness.IsControlRun() {
			check(t, os.WriteFile(path, []byte("as if"), 0o600))
		}
		reserve := must(os.ReadFile(path))(t)

		java := must(ours.Elsewhere(hadoop.Java, ""))(t)
		check(t, java.Start(ctx))
		w = nodeset.Dial(t, ctx, java)
		serial := int64(0)
		info := func(epoch int64) wire.Message {
			serial++
			return wire.Message{}.Bytes(1, wire.RequestInfo("ns1", epoch, serial, -1))
		}
		layout := int64(nodeset.Namespace.LayoutVersion)
		w.Must("newEpoch", id.Bytes(2, nodeset.Namespace.Message()).Int(3, 2))
		w.Must("finalizeLogSegment", info(2).Int(2, 1).Int(3, 3))
		w.Must("startLogSegment", info(2).Int(2, 4).Sint(3, layout))
		w.Must("journal", info(2).Int(2, 4).Int(3, 1).Bytes(4, wire.Mkdir(4, "/a")).Int(5, 4))
		w.Must("finalizeLogSegment", info(2).Int(2, 4).Int(3, 4))
		upgraded := nodeset.Namespace
		for i := range 2 {
			upgraded.CTime++
			w.Must("doPreUpgrade", id)
			w.Must("doUpgrade", id.Bytes(2, upgraded.StorageInfo()))
			if i == 0 {
				w.Must("doFinalize", id)
			} else {
				w.Must("doRollback", id)
			}
		}
		check(t, java.Stop())
		check(t, java.Start(ctx)) // A restart makes the node analyze the whole directory again.
		w = nodeset.Dial(t, ctx, java)
		w.Must("newEpoch", id.Bytes(2, withCTime(nodeset.Namespace, nodeset.Namespace.CTime+1).Message()).Int(3, 3))
		// 2.7 has no force flag and always formats.
		refused, err := w.Call("format", id.Bytes(2, nodeset.Namespace.Message()).Bool(4, true))
		t.Logf("format: %q, %v", refused, err)
		w.Must("newEpoch", id.Bytes(2, nodeset.Namespace.Message()).Int(3, 8)) // Java's format leaves no promise, which gojn needs.
		check(t, java.Stop())
		if now := must(os.ReadFile(path))(t); !bytes.Equal(now, reserve) {
			t.Errorf("the reserve had %d bytes and has %d, or others", len(reserve), len(now))
		}

		check(t, ours.Start(ctx))
		w = nodeset.Dial(t, ctx, ours)
		w.Must("newEpoch", id.Bytes(2, nodeset.Namespace.Message()).Int(3, 9))
		serial = 0
		w.Must("startLogSegment", info(9).Int(2, 1).Sint(3, layout))
		w.Must("journal", info(9).Int(2, 1).Int(3, 1).Bytes(4, wire.Mkdir(1, "/a")).Int(5, 1))
		if now := must(os.ReadFile(path))(t); !harness.IsControlRun() && !bytes.Equal(now, reserve) {
			t.Error("the reserve was made again")
		}
	})
}

func withCTime(n wire.Namespace, ctime int64) wire.Namespace {
	n.CTime = ctime
	return n
}
