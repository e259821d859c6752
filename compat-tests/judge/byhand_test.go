package judge_test

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/nodetest"
	"gojn/sim-tests/history"
)

// A file is an entry in an in-memory copy of a directory tree.
type file struct {
	name    string
	dir     bool
	content []byte
}

// copyOf reads a node's edits directory into memory, in lexical order.
func (s *side) copyOf(node int) (files []file) {
	root := os.DirFS(s.nodes[node].Edits)
	nodetest.Must(s.t, fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		var content []byte
		if err == nil && !entry.IsDir() {
			content, err = fs.ReadFile(root, name)
		}
		if err == nil {
			files = append(files, file{name, entry.IsDir(), content})
		} else if errors.Is(err, fs.ErrNotExist) { // the running node has removed or renamed the file
			return nil
		}
		return err
	}))
	return files
}

func (s *side) put(node int, files ...file) {
	for _, f := range files {
		if path := filepath.Join(s.nodes[node].Edits, f.name); f.dir {
			nodetest.Must(s.t, os.MkdirAll(path, 0o755))
		} else {
			nodetest.Must(s.t, os.WriteFile(path, f.content, 0o644))
		}
	}
}

// A diskImage is the copy of a node's directory taken by a Snapshot step. An administrative step or a wipe discards it.
type diskImage struct {
	files       []file
	overwritten []int64
}

func (s *side) snapshot(node int) {
	if s.images[node] = nil; !s.forgot[node] && s.unfinished == nil {
		s.images[node] = &diskImage{s.copyOf(node), slices.Clone(s.overwritten[node])}
	}
}

// mayRevert reports whether the node can safely be reverted to its disk image. Both other nodes must have the
// transactions and the promise that it would forget.
func (s *side) mayRevert(node int) bool {
	return s.images[node] != nil && s.mayWipe(node) &&
		!slices.ContainsFunc(others(node), func(other int) bool { return s.promised[other] < s.promised[node] }) &&
		!slices.ContainsFunc(s.segments(node), func(file segment) bool { return !s.isRedundant(node, file) })
}

func (s *side) revert(node int) {
	s.wipe(node)
	s.do(request{Action: "loseHeld"})
	s.put(node, s.images[node].files...)
	s.overwritten[node], s.stale[node], s.harmed[node] = s.images[node].overwritten, true, true
	s.start(node)
}

// copyIn wipes and restarts a node, then copies its files back while it is running. Unless step.For is zero, it
// requests a manifest after each file, so that the node sees every intermediate state.
func (s *side) copyIn(step history.Step) {
	node := step.Node
	s.kill(node)
	files := s.copyOf(node)
	s.wipe(node)
	s.do(request{Action: "loseHeld"})
	s.start(node)
	standby := wire.Writer{Journal: journalID, Nodes: s.addresses()}
	for _, f := range files {
		if s.put(node, f); !f.dir && step.For > 0 {
			_, _ = standby.Manifest(s.t.Context(), node) // the node may reject an incomplete directory
			time.Sleep(step.For / speedup)
		}
	}
	s.forgot[node], s.harmed[node], s.images[node] = true, true, nil
	if step.N == 1 {
		s.stop(node)
		s.start(node)
	}
}

func (s *side) empty(node int) {
	s.recordWipe(node)
	paths, err := filepath.Glob(filepath.Join(s.nodes[node].Edits, journalID, "*"))
	nodetest.Must(s.t, err)
	for _, path := range paths {
		if os.RemoveAll(path) != nil { // the node has just created a file there
			nodetest.Must(s.t, os.RemoveAll(path))
		}
	}
}

func (s *side) misconfigurePeers(node, how int) {
	list, next := s.addresses(), (node+1)%nodeCount
	switch how {
	case 0:
		list = slices.Delete(list, next, next+1)
	case 1:
		list[next] = s.origin.nodes[next].RPC
	default:
		list = slices.Delete(list, node, node+1)
	}
	s.wrongLists[node] = list
	s.stop(node)
	s.start(node)
}

func (s *side) mayClone() bool {
	return !s.cloned && s.unfinished == nil && s.forgot == [nodeCount]bool{} &&
		s.wrongLists[0] == nil && s.wrongLists[1] == nil && s.wrongLists[2] == nil
}

// originsWriter is the writer ID in the edits that the original cluster writes after it has been cloned.
const originsWriter = -1

// cloneCluster copies the nodes' directories, writes the given number of segments to the original cluster, and
// continues the history on the copy.
func (s *side) cloneCluster(segments int) {
	s.endAll()
	var copies [nodeCount][]file
	for node := range nodeCount {
		s.stop(node)
		copies[node] = s.copyOf(node)
	}
	for node := range nodeCount {
		s.start(node)
		s.wrongLists[node] = s.addresses()
	}
	r := request{
		Action: "activate", NameNode: history.NameNodes, Namespace: s.namespace, CTime: s.ctime, TxID: s.image + 1, Order: allNodes,
		Writer: originsWriter,
	}
	s.do(r)
	for range segments {
		r.Action, r.Count, r.Size = "write", 1, 10
		s.do(r)
		r.Action = "roll"
		s.do(r)
	}
	s.do(request{Action: "endAll"})
	s.swap()
	for node := range nodeCount {
		s.put(node, copies[node]...)
		s.start(node)
	}
	s.cloned = true
}

// initialize formats the nodes and rewrites the edits that follow the fsimage, as -initializeSharedEdits does.
func (s *side) initialize(r request) outcome {
	for _, txid := range slices.Sorted(maps.Keys(s.edits)) {
		if txid > s.image {
			r.Edits = append(r.Edits, s.edits[txid])
		}
	}
	s.resetForFormat()
	r.Action = "initialize"
	return s.runOnAllNodes(r)
}
