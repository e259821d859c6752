package jnserver_test

import (
	"encoding/hex"
	"testing"

	"google.golang.org/protobuf/proto"

	"gojn/hadooprpc"
	jt "gojn/jnserver/journal/journaltest"
	pb "gojn/qjournalpb"
	"gojn/storage/vfs/memfs"
)

// callHex makes a call and returns the encoded response in hex. It decodes into a message without fields, which
// preserves all bytes in order as unknown fields.
func callHex(t *testing.T, client *hadooprpc.Client, method string, req proto.Message) string {
	t.Helper()
	resp := &pb.JournalResponseProto{}
	jt.Must(t, client.Call(t.Context(), method, req, resp))
	return hex.EncodeToString(resp.ProtoReflect().GetUnknown())
}

// TestGoldenResponses: responses are encoded exactly as by Java's protobuf. Fields are in numeric order, required
// fields are always present, and an unknown committed txid is -12345 as a ten-byte varint.
func TestGoldenResponses(t *testing.T) {
	n := newNode(t, newConfig(memfs.New(), jt.FetchBytes(jt.SegmentFile(1, 3))))
	client := newClient(t, n)
	c := nameNode(t, client, "ns1")
	// 1a 16 "http://localhost:21111" is fromURL, 10 f7a401 the port 21111
	const http = "10f7a401" + "1a16" + "687474703a2f2f6c6f63616c686f73743a3231313131"
	jid := c.id()
	info := func(epoch uint64, committed int64) *pb.RequestInfoProto { return c.info(epoch, committed) }
	manifest := func(since uint64) *pb.GetEditLogManifestRequestProto {
		return &pb.GetEditLogManifestRequestProto{Jid: jid, SinceTxId: &since, InProgressOk: new(true)}
	}
	canRollBack := func() proto.Message {
		space := c.storageInfo(nil)
		return &pb.CanRollBackRequestProto{Jid: jid, Storage: space, PrevStorage: space, TargetLayoutVersion: proto.Int32(jt.Layout)}
	}
	prepare := func(epoch, first uint64) *pb.PrepareRecoveryRequestProto {
		return &pb.PrepareRecoveryRequestProto{ReqInfo: info(epoch, -1), SegmentTxId: &first}
	}
	for _, step := range []struct {
		name, method string
		req          func() proto.Message
		want         string
	}{
		{"not formatted", "isFormatted", func() proto.Message { return &pb.IsFormattedRequestProto{Jid: jid} }, "0800"},
		{"empty", "format", func() proto.Message { return &pb.FormatRequestProto{Jid: jid, NsInfo: c.namespace(nil)} }, ""},
		{"formatted", "isFormatted", func() proto.Message { return &pb.IsFormattedRequestProto{Jid: jid} }, "0801"},
		{"epoch 0 is written", "getJournalState", func() proto.Message { return &pb.GetJournalStateRequestProto{Jid: jid} }, "0800" + http},
		{"committed unknown", "getEditLogManifest", func() proto.Message { return manifest(1) }, "0a0b" + "10c79fffffffffffffff01" + http},
		{"no segment", "newEpoch", func() proto.Message {
			return &pb.NewEpochRequestProto{Jid: jid, NsInfo: c.namespace(nil), Epoch: proto.Uint64(300)}
		}, ""},
		{"epoch 300", "getJournalState", func() proto.Message { return &pb.GetJournalStateRequestProto{Jid: jid} }, "08ac02" + http},
		{"empty", "startLogSegment", func() proto.Message {
			return &pb.StartLogSegmentRequestProto{ReqInfo: info(300, -1), Txid: proto.Uint64(1), LayoutVersion: proto.Int32(jt.Layout)}
		}, ""},
		{"empty", "journal", func() proto.Message {
			return &pb.JournalRequestProto{ReqInfo: info(300, -1), SegmentTxnId: proto.Uint64(1), FirstTxnId: proto.Uint64(1),
				NumTxns: proto.Uint32(3), Records: jt.Frames(1, 3)}
		}, ""},
		{"empty", "heartbeat", func() proto.Message { return &pb.HeartbeatRequestProto{ReqInfo: info(300, 2)} }, ""},
		{"in progress", "getEditLogManifest", func() proto.Message { return manifest(1) },
			"0a0a" + "0a06" + "080110031801" + "1002" + http},
		{"last segment", "newEpoch", func() proto.Message {
			return &pb.NewEpochRequestProto{Jid: jid, NsInfo: c.namespace(nil), Epoch: proto.Uint64(301)}
		}, "0801"},
		{"of disk", "prepareRecovery", func() proto.Message { return prepare(301, 1) }, "0a06080110031801" + "18ac02" + "2002"},
		{"nothing there", "prepareRecovery", func() proto.Message { return prepare(301, 9) }, "18ac02" + "2002"},
		{"empty", "acceptRecovery", func() proto.Message {
			return &pb.AcceptRecoveryRequestProto{ReqInfo: info(301, -1), FromURL: new("x"), StateToAccept: &pb.SegmentStateProto{
				StartTxId: proto.Uint64(1), EndTxId: proto.Uint64(3), IsInProgress: new(true)}}
		}, ""},
		{"accepted", "prepareRecovery", func() proto.Message { return prepare(302, 1) }, "0a06080110031801" + "10ad02" + "18ac02" + "2002"},
		{"empty", "finalizeLogSegment", func() proto.Message {
			return &pb.FinalizeLogSegmentRequestProto{ReqInfo: info(302, -1), StartTxId: proto.Uint64(1), EndTxId: proto.Uint64(3)}
		}, ""},
		{"finalized", "prepareRecovery", func() proto.Message { return prepare(302, 1) }, "0a06080110031800" + "18ac02" + "2002"},
		{"finalized", "getEditLogManifest", func() proto.Message { return manifest(1) }, "0a0a" + "0a06" + "080110031800" + "1002" + http},
		{"nothing since", "getEditLogManifest", func() proto.Message { return manifest(4) }, "0a02" + "1002" + http},
		{"cTime", "getJournalCTime", func() proto.Message { return &pb.GetJournalCTimeRequestProto{Jid: jid} }, "0880b0def7d32b"},
		{"no way back", "canRollBack", canRollBack, "0800"},
		{"empty", "purgeLogs", func() proto.Message {
			return &pb.PurgeLogsRequestProto{ReqInfo: info(302, -1), MinTxIdToKeep: proto.Uint64(0)}
		}, ""},
		{"empty", "discardSegments", func() proto.Message { return &pb.DiscardSegmentsRequestProto{Jid: jid, StartTxId: proto.Uint64(4)} }, ""},
		{"empty", "doPreUpgrade", func() proto.Message { return &pb.DoPreUpgradeRequestProto{Jid: jid} }, ""},
		{"empty", "doUpgrade", func() proto.Message { return &pb.DoUpgradeRequestProto{Jid: jid, SInfo: c.storageInfo(nil)} }, ""},
		{"the way back", "canRollBack", canRollBack, "0801"},
		{"empty", "doRollback", func() proto.Message { return &pb.DoRollbackRequestProto{Jid: jid} }, ""},
		{"empty", "doFinalize", func() proto.Message { return &pb.DoFinalizeRequestProto{Jid: jid} }, ""},
	} {
		if got := callHex(t, client, step.method, step.req()); got != step.want {
			t.Errorf("%s, %s: %s, want %s", step.method, step.name, got, step.want)
		}
	}
}
