package jnserver_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"gojn/jnserver"
	"gojn/jnserver/extension/fulldisk"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/storage/vfs/memfs"
)

// TestHealthOfAFullDisk: a full disk affects only the journal on that disk, and Health does no disk I/O.
func TestHealthOfAFullDisk(t *testing.T) {
	full, hang := false, false
	mem := memfs.New()
	jt.Must(t, mem.MkdirAll("/data/2", 0o755))
	jt.Must(t, mem.MkdirAll(jt.EditsDir, 0o755))
	cfg := newConfig(memfs.Inject(mem, func(op memfs.Op) error {
		if hang {
			t.Errorf("%s %s", op.Kind, op.Path)
		}
		if full && op.Kind == "writeat" && strings.HasPrefix(op.Path, jt.EditsDir) {
			return syscall.ENOSPC
		}
		return nil
	}), jt.NoFetch)
	cfg.Reserve = fulldisk.DefaultReserve
	cfg.EditsDirByNameservice = map[string]string{"ns2": "/data/2"}
	n := newNode(t, cfg)
	writers := map[string]*jt.Writer{}
	journal := func(jid string) *jnserver.Journal {
		j, err := n.Journal(jid, jid)
		jt.Must(t, err)
		return j
	}
	for _, jid := range []string{"ns1", "ns2"} {
		jt.Must(t, mem.MkdirAll(map[string]string{"ns1": jt.Root, "ns2": "/data/2/ns2"}[jid], 0o755))
		j := journal(jid)
		jt.Must(t, j.Format(jt.FormatRequest()))
		writers[jid] = jt.NewWriter(t, j, 1)
		jt.Must(t, j.StartLogSegment(writers[jid].Info(), 1, jt.Layout))
	}
	full = true
	if err := journal("ns1").Write(writers["ns1"].Info(), jt.Writes(1, 1, 3)); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("%v", err)
	}
	jt.Must(t, journal("ns2").Write(writers["ns2"].Info(), jt.Writes(1, 1, 3)))
	hang = true
	health := n.Health()
	hang = false
	if len(health) != 2 || health[0].SpaceError == "" || health[1].SpaceError != "" {
		t.Errorf("%+v", health)
	}
}
