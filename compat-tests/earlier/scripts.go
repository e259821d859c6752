package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"gojn/compat-tests/internal/wire"
)

// A script brings the journal jid into the state that left describes.
type script struct {
	jid, left string
	run       func(j *journal)
}

// scripts lists the journals that every version can create.
var scripts = []script{
	{"formatted", "formatted, nothing else", (*journal).format},
	{"nothing", "a segment without a transaction", func(j *journal) {
		j.format()
		j.newEpoch()
		j.start(1)
		j.drop(func(segment) bool { return true }) // the empty segment is moved aside when the journal is opened
	}},
	{"cut", "killed while a segment was open", writeSegments},
	{"accepted", "a recovery accepted and not finalized", func(j *journal) {
		writeSegments(j)
		j.newEpoch()
		j.prepare(9)
		j.accept(9, 12, "http://127.0.0.1:1/unused")
	}},
	{"half-done-accept", "the record of an accepted download is there, the download not renamed yet", func(j *journal) {
		writeSegments(j)
		j.newEpoch()
		j.prepare(9)
		j.saveFile("edits_inprogress_0000000000000000009")
		j.download(9, 14, true)
	}},
	{"cut-download", "killed in the download of an accept", func(j *journal) {
		writeSegments(j)
		j.newEpoch()
		j.prepare(9)
		j.download(9, 14, false)
		j.Files = j.downloads()
	}},
	{"asides", "what newEpoch, purge and discard set aside", moveSegmentsAside},
	{"formatted-again", "a format has replaced a journal with edits, and a segment was written since", func(j *journal) {
		writeSegments(j)
		j.call("format", j.id().Bytes(2, namespace.Message()).Bool(4, true)) // force
		j.Promised, j.Committed, j.Segments = 0, 0, nil
		j.newEpoch()
		j.start(1)
		j.write(1, 1, 2)
	}},
	{"pre-upgrade", "the first half of an upgrade", func(j *journal) {
		writeSegments(j)
		j.call("doPreUpgrade", j.id())
	}},
	{"upgraded", "upgraded, and written since", upgradedAndWritten},
	{"half-done-upgrade", "the new VERSION is there, previous.tmp not renamed yet", upgradedAndWritten},
	{"rolled-back", "upgraded and rolled back", func(j *journal) {
		writeSegments(j)
		before := *j
		before.Segments = append([]segment(nil), j.Segments...)
		j.upgrade()
		j.call("doRollback", j.id())
		j.CTime, j.CanRollBack, j.Segments = before.CTime, false, before.Segments
	}},
	{"half-done-rollback", "current is removed.tmp, previous not renamed yet", upgradedAndWritten},
	{"upgrade-finalized", "upgraded, finalized", func(j *journal) {
		upgradedAndWritten(j)
		j.call("doFinalize", j.id())
		j.CanRollBack = false
	}},
	{"half-done-finalize", "previous is finalized.tmp", func(j *journal) {
		upgradedAndWritten(j)
		j.CanRollBack = false
	}},
}

// writeSegments formats the journal, writes two finalized segments, and leaves a third in progress.
func writeSegments(j *journal) {
	j.format()
	j.newEpoch()
	j.start(1)
	j.write(1, 1, 3)
	j.finalize(1)
	j.start(4)
	j.write(4, 4, 4)
	j.Committed = 4
	j.write(4, 5, 8)
	j.finalize(4)
	j.start(9)
	j.write(9, 9, 9)
	j.Committed = 9
	j.write(9, 10, 12)
}

// moveSegmentsAside makes the node move segments aside as .empty, .stale, and .trash files.
func moveSegmentsAside(j *journal) {
	j.format()
	j.newEpoch()
	j.start(1)
	j.write(1, 1, 3)
	j.finalize(1)
	j.start(4)
	j.newEpoch() // moves the empty segment aside
	j.start(4)
	j.write(4, 4, 6)
	j.newEpoch()
	j.start(7) // leaves segment 4 in progress
	j.write(7, 7, 8)
	j.call("purgeLogs", j.info().Int(2, 2))
	j.call("discardSegments", j.id().Int(2, 7))
	j.drop(func(s segment) bool { return s.First > 1 })
	j.Files = []string{
		"edits_inprogress_0000000000000000004.empty",
		"edits_inprogress_0000000000000000004.stale",
		"edits_inprogress_0000000000000000007.trash",
	}
	j.Committed = 6
}

func upgradedAndWritten(j *journal) {
	writeSegments(j)
	j.finalize(9)
	j.upgrade()
	j.newEpoch()
	j.start(13)
	j.write(13, 13, 15)
}

// saveFile saves a copy of a file from current/ next to the journal's directory, for simulateInterruptions to restore.
func (j *journal) saveFile(name string) {
	data, err := os.ReadFile(filepath.Join(j.root, "current", name))
	if err == nil {
		err = os.WriteFile(savedFilePath(j.root), data, 0o644)
	}
	j.err = errors.Join(j.err, err)
}

func savedFilePath(root string) string { return filepath.Clean(root) + ".kept" }

// download makes the node accept a recovery that requires a download from a peer. If whole is false, the peer stalls
// halfway, and the RPC is still pending when download returns.
func (j *journal) download(first, last int64, whole bool) {
	if j.err != nil {
		return
	}
	content := binary.BigEndian.AppendUint64(nil, uint64(uint32(namespace.LayoutVersion))<<32)
	content = append(content, frames(j.jid, first, last)...)
	half := len(content) / 2
	url, err := j.n.startPeer(content[:half], content[half:], whole)
	if err != nil {
		j.err = err
		return
	}
	if whole {
		j.accept(first, last, url)
		return
	}
	if j.err, j.busy = j.check(), true; j.err != nil {
		return
	}
	hangs, err := wire.Dial(context.Background(), j.n.rpc, wire.QJournalProtocol, "hdfs")
	if err != nil {
		j.err = err
		return
	}
	request := j.acceptRequest(first, last, url)
	j.n.calls.Go(func() {
		_, err := hangs.Call("acceptRecovery", request) // returns when the node is killed
		_ = errors.Join(err, hangs.Close())
	})
	tmp := filepath.Join(j.root, "current", fmt.Sprintf("edits_inprogress_%019d.epoch=%d", first, j.Promised))
	for deadline := time.Now().Add(time.Minute); j.err == nil; time.Sleep(10 * time.Millisecond) {
		info, err := os.Stat(tmp + ".part") // name of an incomplete download, except in early versions
		if errors.Is(err, fs.ErrNotExist) {
			info, err = os.Stat(tmp)
		}
		if err == nil && info.Size() == int64(half) {
			return
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) || time.Now().After(deadline) {
			j.err = fmt.Errorf("the download has not come half way: %v %w", info, err)
		}
	}
}

// downloads returns the names of the partial and complete recovery downloads in current/.
func (j *journal) downloads() []string {
	paths, err := filepath.Glob(filepath.Join(j.root, "current", "*.epoch=*"))
	if err != nil || len(paths) == 0 {
		j.err = errors.Join(j.err, fmt.Errorf("no download is there: %w", err))
	}
	for i := range paths {
		paths[i] = filepath.Base(paths[i])
	}
	return paths
}

// simulateInterruptions renames files to simulate crashes between two steps of one RPC, where a client cannot stop the
// node. The contents of the files remain as the node wrote them.
func simulateInterruptions(edits string) error {
	at := func(parts ...string) string { return filepath.Join(append([]string{edits}, parts...)...) }
	const segment = "edits_inprogress_0000000000000000009"
	accept := at("half-done-accept", "current", segment)
	for _, names := range [][2]string{
		{accept, accept + ".epoch=2"},
		{savedFilePath(at("half-done-accept")), accept},
		{at("half-done-upgrade", "previous"), at("half-done-upgrade", "previous.tmp")},
		{at("half-done-rollback", "current"), at("half-done-rollback", "removed.tmp")},
		{at("half-done-finalize", "previous"), at("half-done-finalize", "finalized.tmp")},
	} {
		if err := os.Rename(names[0], names[1]); err != nil {
			return err
		}
	}
	return nil
}
