package simtests

import (
	"encoding/binary"

	"google.golang.org/protobuf/proto"

	"gojn/sim-tests/history"
)

// followers is what the commands that read the open segment have taken.
type followers struct{}

// backUp is the step Backup.
func (w *world) backUp(history.Step) string { return skipped }

// follow is the step Follow.
func (w *world) follow(history.Step) string { return skipped }

// checkFollowers is called when the faults have stopped and a NameNode has written.
func (w *world) checkFollowers() {}

// paceFollowers is called before each step.
func (w *world) paceFollowers(history.Step) {}

// noteBatch is called for each call of a NameNode that is not lost on its way to a node.
func (w *world) noteBatch(*node, proto.Message) {}

// mkdirBody is that of an OP_MKDIR with a time, which the commands can decode. There is none without a path.
func mkdirBody(path []byte) []byte {
	if len(path) == 0 {
		return nil
	}
	body := append(binary.BigEndian.AppendUint16(make([]byte, 8), uint16(len(path))), path...)
	return append(binary.BigEndian.AppendUint64(body, 1), make([]byte, 17)...)
}
