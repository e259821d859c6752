package corruption

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/oracle"
)

// editSegment modifies a segment file in place, as a disk fault would, and returns the new contents. The edit function
// receives the old contents and the byte range of transaction txid.
func editSegment(s nodeset.Set, path string, txid int64, edit func(data []byte, from, to int) []byte) []byte {
	s.T.Helper()
	segment := must(oracle.ReadSegment(path))(s.T)
	from := len(segment.Header)
	for _, frame := range segment.Frames {
		if frame.TxID == txid {
			data := edit(must(os.ReadFile(path))(s.T), from, from+len(frame.Bytes))
			f := must(os.OpenFile(path, os.O_WRONLY, 0))(s.T)
			must(f.Write(data))(s.T)
			check(s.T, errors.Join(f.Truncate(int64(len(data))), f.Close()))
			return data
		}
		from += len(frame.Bytes)
	}
	s.T.Fatalf("%s lacks txid %d", path, txid)
	return nil
}

// flipBit changes one bit in the body of a transaction.
func flipBit(s nodeset.Set, path string, txid int64) []byte {
	s.T.Helper()
	return editSegment(s, path, txid, func(data []byte, from, to int) []byte {
		data[(from+to)/2] ^= 1
		return data
	})
}

// A batchState describes how much of the last batch survived a power failure.
type batchState int

const (
	batchWhole  batchState = iota
	batchTorn              // the batch's first page was lost, but later pages were written
	batchAbsent            // no part of the batch was written
)

// cutPower simulates a power failure that leaves the batch starting at txid in the given state. It returns the file's
// new contents.
func cutPower(s nodeset.Set, path string, txid int64, state batchState) []byte {
	s.T.Helper()
	frames := must(oracle.ReadSegment(path))(s.T).Frames
	return editSegment(s, path, txid, func(data []byte, from, _ int) []byte {
		to := map[batchState]int{batchWhole: from, batchTorn: (from/nodeset.PageSize + 1) * nodeset.PageSize, batchAbsent: len(data)}[state]
		copy(data[from:to], bytes.Repeat([]byte{0xff}, to-from))
		if state == batchTorn && !bytes.Contains(data, frames[len(frames)-2].Bytes) {
			s.T.Fatalf("%s: no two whole frames follow the page border", path)
		}
		return data
	})
}

// newBareQuorum starts and formats three nodes that know each other.
func newBareQuorum(t *testing.T, keys hadoop.Properties) *nodeset.BareQuorum {
	t.Helper()
	return newBareQuorumIn(t, keys, "", "", "")
}

// newBareQuorumIn is like newBareQuorum, but starts one node for each edits directory. An empty string selects a
// directory within the site.
func newBareQuorumIn(t *testing.T, keys hadoop.Properties, dirs ...string) *nodeset.BareQuorum {
	t.Helper()
	if harness.IsControlRun() {
		t.Skip("Java's nodes are the control of TestCorruption_NameNode*")
	}
	site := must(hadoop.NewSite(harness.SiteDir(t), nil))(t)
	t.Cleanup(func() {
		site.Close()
		if t.Failed() {
			fmt.Fprintln(t.Output(), strings.Join(site.Logs(15), "\n"))
		}
	})
	return nodeset.StartBareQuorum(t, site, hadoop.Ours, keys, dirs...)
}

// checkSegmentFile returns an error unless the file contains want, ignoring padding. It bypasses the node, because a
// download would make the node verify the file.
func checkSegmentFile(path string, want []byte) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return nodeset.SameSegment(path, data, want)
}
