package simtests

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"os"
	"slices"

	"gojn/sim-tests/history"
	"gojn/storage"
)

func sortSegments(list []storage.Segment) {
	slices.SortFunc(list, func(a, b storage.Segment) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Name, b.Name))
	})
}

// damage runs a WrongBit, WrongPlace, LostWrite or LostFile step and reports whether the step was applied.
func (w *world) damage(s history.Step) bool {
	n := w.nodes[s.Node]
	segments := n.disk.segments()
	if len(segments) == 0 {
		return false
	}
	segment := segments[max(len(segments)-1-s.N, 0)]
	file := n.disk.read(segment.Name)
	if s.Kind == history.LostFile {
		if segment.InProgress || !w.canLoseFrames(n, history.Frames(file)) ||
			segment == segments[len(segments)-1] && !w.finalizedElsewhere(n, segment) {
			return false
		}
		w.trace("  %s is removed", segment.Name)
		n.disk.markSuspect()
		return n.disk.content().Remove(currentDir+segment.Name) == nil
	}
	var others [][]byte
	for _, other := range segments[max(len(segments)-3, 0):] {
		others = append(others, n.disk.read(other.Name))
	}
	wrong, at := s.Spoil(file, others...)
	frames := history.Frames(file)
	hit := slices.DeleteFunc(slices.Clone(frames), func(f history.Frame) bool {
		return f.At+len(f.Bytes) <= at || f.At > max(at+len(wrong)-1, headerLen)
	})
	if wrong == nil || s.Kind == history.LostWrite && segment.InProgress && !w.canLoseFrames(n, hit) {
		return false
	}
	f, err := n.disk.content().OpenFile(currentDir+segment.Name, os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	if _, err := f.WriteAt(wrong, int64(at)); err != nil || f.Sync() != nil {
		return false
	}
	w.trace("  %s: %d bytes at %d change, in %d transactions", segment.Name, len(wrong), at, len(hit))
	last := frames[len(frames)-1]
	w.ledger.markCorrupted(n.id, segment.First)
	n.disk.markSuspect()
	w.corruptions = append(w.corruptions, corruption{node: n, frames: hit, overwritten: s.Kind != history.WrongBit || at < headerLen,
		hidesEnd: s.Kind == history.WrongPlace && last.At+len(last.Bytes) < at+len(wrong)})
	return true
}

// A corruption records the transactions that one injected corruption destroyed on a node.
type corruption struct {
	node   *node
	frames []history.Frame
	// overwritten is set if more than one bit changed or the file header was hit. hidesEnd is set if padding was
	// overwritten too, so that the node cannot tell where the transactions ended.
	overwritten, hidesEnd bool
}

// canLoseFrames reports whether every majority would still have an intact copy of the decided frames if the given node
// lost them without a trace. If not, the loss would be the kind of corruption that the manual lists as undetectable.
func (w *world) canLoseFrames(from *node, frames []history.Frame) bool {
	if slices.ContainsFunc(w.nameNodes[:], (*nameNode).isBusy) { // an acknowledgement may be on its way
		return false
	}
	for _, s := range w.corruptions { // The evidence of earlier corruption may vanish too.
		if s.node == from {
			frames = slices.Concat(frames, s.frames)
		}
	}
	var others []map[int64][][]byte
	for _, n := range w.nodes[:w.size] {
		if n != from && n.retainsState() {
			others = append(others, n.goodFrames())
		}
	}
	for _, f := range frames {
		copies := 0
		for _, good := range others {
			if hasFrame(good, f) {
				copies++
			}
		}
		if w.ledger.has(f) && copies <= w.size-history.Majority(w.size) {
			return false
		}
	}
	return true
}

// finalizedElsewhere reports whether every majority would still contain the finalized segment s if the given node lost
// its copy. The file matters beyond its edits because it also records the decision of a recovery.
func (w *world) finalizedElsewhere(without *node, s storage.Segment) bool {
	have := slices.DeleteFunc(slices.Clone(w.nodes[:w.size]), func(n *node) bool {
		return n == without || !n.retainsState() || !n.disk.has(currentDir+s.Name)
	})
	return len(have) > w.size-history.Majority(w.size)
}

// goodFrames returns the intact transactions in the node's segments, keyed by txid.
func (n *node) goodFrames() map[int64][][]byte {
	good := map[int64][][]byte{}
	for _, s := range n.disk.segments() {
		addFrames(good, n.disk.read(s.Name))
	}
	return good
}

// addFrames adds the intact frames of file to good. It treats the first frame as corrupt if the file header is corrupt.
func addFrames(good map[int64][][]byte, file []byte) {
	for _, f := range history.Frames(file) {
		if f.At > headerLen || hasHeader(file) {
			good[f.TxID] = append(good[f.TxID], f.Bytes)
		}
	}
}

func hasFrame(good map[int64][][]byte, f history.Frame) bool {
	return slices.ContainsFunc(good[f.TxID], func(b []byte) bool { return bytes.Equal(b, f.Bytes) })
}

// endsInChecksum reports whether a failed write has left an in-progress segment ending in the middle of a frame's
// checksum. Such a frame can be mistaken for one with a flipped bit.
func (n *node) endsInChecksum() bool {
	return slices.ContainsFunc(n.disk.segments(), func(s storage.Segment) bool {
		file, at := n.disk.read(s.Name), headerLen
		for f, ok := history.FrameAt(file, at); ok; f, ok = history.FrameAt(file, at) {
			at += len(f.Bytes)
		}
		if len(file) < at+5 {
			return false
		}
		end := at + 5 + int(binary.BigEndian.Uint32(file[at+1:]))
		return s.InProgress && end <= len(file) && file[end-1] == 0xFF && file[end-4] != 0xFF
	})
}

// isIntact reports whether file contains all transactions of the finalized segment s, intact and in sequence.
func isIntact(file []byte, s storage.Segment) bool {
	frames, err := readFrames(file, int64(s.First), int64(s.Last))
	return err == nil && len(frames) == int(s.Last-s.First+1)
}
