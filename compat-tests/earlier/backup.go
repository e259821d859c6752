package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http/httptest"

	"gojn/compat-tests/internal/wire"
	"gojn/internal/testing/nodetest"
	"gojn/storage/storagetest/frame"
)

// writeBackup has the binary back up a journal twice into the directory target. The result has the segments 1-3 and 4-6, fsimages
// at txids 0 and 6, and a tail with txids 7 and 8. The contents are those that the fixture of package backup serves for the log
// ".12 .34 .5+", so that TestEarlierBackups can continue the backup.
func writeBackup(ctx context.Context, command, edits, target string) (err error) {
	n, err := start(command, edits)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.kill()) }()
	j, err := dial(ctx, n, "ns1", edits+"/ns1")
	if err != nil {
		return err
	}
	ns := wire.Namespace{LayoutVersion: nodetest.LayoutVersion, NamespaceID: 4711, ClusterID: "CID-test", SoftwareVersion: "3.4.2"}
	j.Promised = 1
	j.call("format", j.id().Bytes(2, ns.Message()))
	j.call("newEpoch", j.id().Bytes(2, ns.Message()).Int(3, j.Promised))
	j.writeDeletes(1, 1, 2)
	j.finalize(1)
	j.writeDeletes(4, 3, 4)
	j.backUp(0, target)
	j.finalize(4)
	j.writeDeletes(7, 5)
	j.backUp(6, target)
	return j.err
}

// writeDeletes starts a segment, and writes OP_START_LOG_SEGMENT and a delete at each of the given seconds after the Unix epoch.
func (j *journal) writeDeletes(first int64, seconds ...uint64) {
	const opDelete, opStart = 2, 24
	j.start(first)
	batch, last := frame.Encode(opStart, first, nil), first
	for _, s := range seconds {
		last++
		body := binary.BigEndian.AppendUint64([]byte("\x00\x02/d"), s*1000)
		batch = frame.Append(batch, opDelete, last, append(body, make([]byte, 6)...))
	}
	j.call("journal", j.info().Int(2, first).Int(3, last-first+1).Bytes(4, batch).Int(5, first))
	j.segmentAt(first).Last, j.Committed = last, last
	j.call("heartbeat", j.info())
}

// backUp runs the backup command beside a fake NameNode whose fsimage ends at txid image.
func (j *journal) backUp(image int64, target string) {
	nameNode := httptest.NewServer(nodetest.NameNode{BlockPoolID: "BP-1", TxID: image, Image: fmt.Sprint("image ", image)})
	defer nameNode.Close()
	address := nameNode.Listener.Addr().String()
	j.err = errors.Join(j.err, j.runCommand("backup", "-Ddfs.nameservices=ns1", "-Ddfs.ha.namenodes.ns1=nn1",
		"-Ddfs.namenode.rpc-address.ns1.nn1="+address, "-Ddfs.namenode.http-address.ns1.nn1="+address, target))
}
