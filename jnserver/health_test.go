package jnserver_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/fulldisk"
	"gojn/storage/vfs/memfs"
)

// TestHealthOfAFullDisk: a full disk affects only the journal on that disk, and Health does no disk I/O.
func TestHealthOfAFullDisk(t *testing.T) {
	full, hang := false, false
	mem := memfs.NewMem()
	must(t, mem.MkdirAll("/data/2", 0o755))
	must(t, mem.MkdirAll(editsDir, 0o755))
	cfg := newConfig(memfs.Inject(mem, func(op memfs.Op) error {
		if hang {
			t.Errorf("%s %s", op.Kind, op.Path)
		}
		if full && op.Kind == "writeat" && strings.HasPrefix(op.Path, editsDir) {
			return syscall.ENOSPC
		}
		return nil
	}), noFetch)
	cfg.Reserve = fulldisk.DefaultReserve
	cfg.EditsDirByNameservice = map[string]string{"ns2": "/data/2"}
	n := newNode(t, cfg)
	writers := map[string]*writer{}
	journal := func(jid string) *jnserver.Journal {
		j, err := n.Journal(jid, jid)
		must(t, err)
		return j
	}
	for _, jid := range []string{"ns1", "ns2"} {
		must(t, mem.MkdirAll(map[string]string{"ns1": journalRoot, "ns2": "/data/2/ns2"}[jid], 0o755))
		j := journal(jid)
		must(t, j.Format(formatRequest()))
		writers[jid] = newWriter(t, j, 1)
		must(t, j.StartLogSegment(writers[jid].Info(), 1, layout))
	}
	full = true
	if err := journal("ns1").Write(writers["ns1"].Info(), newBatch(1, 1, 3)); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("%v", err)
	}
	must(t, journal("ns2").Write(writers["ns2"].Info(), newBatch(1, 1, 3)))
	hang = true
	health := n.Health()
	hang = false
	if len(health) != 2 || health[0].Space.Problem == nil || health[1].Space.Problem != nil {
		t.Errorf("%+v", health)
	}
}
