package main

import (
	"testing"

	"gojn/internal/base/logging"
	"gojn/internal/testing/nodetest"
	"gojn/storage/vfs"
)

// The functions below let filesystemkinds_test.go check nameFileSystem without a node.

var (
	must     = nodetest.Must
	with     = nodetest.With
	loopback = nodetest.Loopback
)

type checkedDir struct{ log fileSystemLog }

type fileSystemLog struct{ *nodetest.Log }

func (l fileSystemLog) matching(parts ...string) []string { return l.Matching(parts...) }

func startHere(_ *testing.T, fsys vfs.FS, keys map[string]string) checkedDir {
	log := nodetest.NewLog()
	nameFileSystem(fsys, keys["dfs.journalnode.edits.dir"], logging.NewLogger(log))
	return checkedDir{fileSystemLog{log}}
}
