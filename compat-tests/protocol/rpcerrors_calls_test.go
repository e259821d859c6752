package protocol

import (
	"fmt"
	"slices"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/nodeset"
	"gojn/compat-tests/internal/wire"
)

// errorMatrix returns the calls that are captured in rpc-results.txt and rpc-results-2.txt under jnserver/testdata, in
// the same order.
func errorMatrix(j *hadoop.JournalNode) []nodeset.Step {
	first := &nodeset.Script{JID: "err1"}
	addUnformattedCalls(first)
	addWriteCalls(first)
	addRecoveryCalls(first, "http://"+j.HTTP+"/nope")
	addUpgradeCalls(first)
	addCacheCalls(first)
	second := &nodeset.Script{JID: "err2"}
	addEdgeCases(second)
	third := &nodeset.Script{JID: "err3"}
	addGarbageWrites(third)
	return slices.Concat(first.Steps, second.Steps, third.Steps, protocolErrors())
}

func addUnformattedCalls(s *nodeset.Script) {
	for _, bad := range []string{".x", "", "a/b"} {
		s.Add(fmt.Sprintf("getJournalState jid %q", bad), "getJournalState", wire.Message{}.Bytes(1, wire.JournalID(bad)))
	}
	s.Add("isFormatted unformatted", "isFormatted", s.ID())
	s.Add("getJournalState unformatted", "getJournalState", s.ID())
	s.NewEpoch("newEpoch unformatted", nodeset.Hadoop34Namespace, 1)
	s.Manifest("getEditLogManifest unformatted", 1, true)
	s.Add("getJournalCTime unformatted", "getJournalCTime", s.ID())
	s.Add("heartbeat unformatted", "heartbeat", s.Info(1, -1))
	none := nodeset.Hadoop34Namespace
	none.NamespaceID, none.ClusterID, none.CTime = 0, "c", 0
	s.Format("format nsid 0", none, false)
	s.Format("format", nodeset.Hadoop34Namespace, false)
	s.Format("format again force=false", nodeset.Hadoop34Namespace, false)
	s.Format("format again force=true", nodeset.Hadoop34Namespace, true)
	other := nodeset.Hadoop34Namespace
	other.NamespaceID = 7
	s.NewEpoch("newEpoch wrong nsid", other, 5)
	other = nodeset.Hadoop34Namespace
	other.ClusterID = "x"
	s.NewEpoch("newEpoch wrong cid", other, 5)
}

func addWriteCalls(s *nodeset.Script) {
	s.NewEpoch("newEpoch 5", nodeset.Hadoop34Namespace, 5)
	s.NewEpoch("newEpoch 5 again", nodeset.Hadoop34Namespace, 5)
	s.Journal("journal epoch 4", s.Info(4, -1), 1, 1, 1)
	s.Journal("journal epoch 5 before startLogSegment", s.Info(5, -1), 1, 1, 1)
	s.Journal("journal epoch 5 same serial", s.InfoSerial(5, s.Serial, -1), 1, 1, 1)
	s.Start("startLogSegment 1", s.Info(5, -1), 1)
	s.Journal("journal wrong first txid", s.Info(5, -1), 1, 5, 1)
	s.Journal("journal 1-3", s.Info(5, -1), 1, 1, 3)
	s.Journal("journal numTxns 0", s.Info(5, 3), 1, 4, 0)
	s.Add("heartbeat committed backward", "heartbeat", s.Info(5, 2))
	s.Add("heartbeat serial repeated after failed committed", "heartbeat", s.InfoSerial(5, s.Serial, 3))
	s.Manifest("manifest inProgressOk", 1, true)
	s.Manifest("manifest !inProgressOk", 1, false)
	s.Finalize("finalize 1-4 (too long)", s.Info(5, -1), 1, 4)
	s.Journal("journal after failed finalize", s.Info(5, -1), 1, 4, 1)
	s.Start("startLogSegment 1 over 3 txns", s.Info(5, -1), 1)
	s.Finalize("finalize 1-2 (mismatch on disk)", s.Info(5, -1), 1, 2)
	s.Finalize("finalize 1-3", s.Info(5, -1), 1, 3)
	s.Finalize("finalize 1-3 again", s.Info(5, -1), 1, 3)
	s.Finalize("finalize 1-4 after finalized", s.Info(5, -1), 1, 4)
	s.Finalize("finalize 77-78 none", s.Info(5, -1), 77, 78)
	s.Start("startLogSegment 1 finalized", s.Info(5, -1), 1)
	s.Start("startLogSegment 4", s.Info(5, -1), 4)
	s.Manifest("manifest empty in-progress", 1, true)
	s.Journal("journal wrong segment", s.Info(5, -1), 1, 4, 1)
	s.Journal("journal after wrong segment", s.Info(5, -1), 4, 4, 1)
	s.Start("startLogSegment 4 again (empty)", s.Info(5, -1), 4)
	s.Journal("journal 4-5", s.Info(5, -1), 4, 4, 2)
}

func addRecoveryCalls(s *nodeset.Script, missing string) {
	s.Prepare("prepareRecovery 4", s.Info(5, -1), 4)
	s.Prepare("prepareRecovery 1 (finalized)", s.Info(5, -1), 1)
	s.Prepare("prepareRecovery 99", s.Info(5, -1), 99)
	s.Accept("acceptRecovery bad range", s.Info(5, -1), 4, 3, true, missing)
	s.Accept("acceptRecovery 404 url", s.Info(5, -1), 4, 5, true, missing)
	s.Accept("acceptRecovery discard committed", s.Info(5, 5), 4, 4, true, missing)
	s.Accept("acceptRecovery over finalized", s.Info(6, -1), 1, 4, true, missing)
	s.Accept("acceptRecovery same len", s.Info(7, -1), 4, 5, true, missing)
	s.Prepare("prepareRecovery 4 after accept", s.Info(7, -1), 4)
	s.Add("purge 4", "purgeLogs", s.Info(7, -1).Int(2, 4))
	s.Manifest("manifest after purge", 1, true)
	s.Add("getJournalCTime", "getJournalCTime", s.ID())
	s.Add("getJournalState", "getJournalState", s.ID())
}

func addUpgradeCalls(s *nodeset.Script) {
	canRollBack := func(label string, target int64) {
		storage := nodeset.Hadoop34Namespace.StorageInfo()
		s.Add(label, "canRollBack", s.ID().Bytes(2, storage).Bytes(3, storage).Int(4, target))
	}
	canRollBack("canRollBack no previous", -67)
	s.Add("doFinalize no previous", "doFinalize", s.ID())
	s.Add("discardSegments 5 (mid)", "discardSegments", s.ID().Int(2, 5))
	s.Add("doPreUpgrade", "doPreUpgrade", s.ID())
	s.Add("doPreUpgrade twice", "doPreUpgrade", s.ID())
	s.Add("doUpgrade", "doUpgrade", s.ID().Bytes(2, nodeset.Hadoop34Namespace.StorageInfo()))
	s.Add("getJournalState after upgrade", "getJournalState", s.ID())
	canRollBack("canRollBack wrong target", -1)
	canRollBack("canRollBack", -67)
	s.Add("doRollback", "doRollback", s.ID())
	s.Add("doRollback again", "doRollback", s.ID())
	s.Add("discardSegments 4", "discardSegments", s.ID().Int(2, 4))
}

// addCacheCalls adds calls that reformat the journal, write txids 1 to 20, and read from the edits cache.
func addCacheCalls(s *nodeset.Script) {
	get := func(label string, since, most int64) {
		s.Add(label, "getJournaledEdits", s.ID().Int(2, since).Int(3, most))
	}
	s.Format("format force", nodeset.Hadoop34Namespace, true)
	s.NewEpoch("newEpoch after format", nodeset.Hadoop34Namespace, 10)
	s.Start("startLogSegment after format", s.Info(10, -1), 1)
	s.Journal("journal 1-20", s.Info(10, -1), 1, 1, 20)
	get("getJournaledEdits 1 max 100", 1, 100)
	get("getJournaledEdits 21 max 8", 21, 8)
	get("getJournaledEdits 500", 500, 8)
	get("getJournaledEdits 0 max 8", 0, 8)
}

func addEdgeCases(s *nodeset.Script) {
	s.Format("err2 format", nodeset.Hadoop34Namespace, false)
	s.NewEpoch("err2 newEpoch 1", nodeset.Hadoop34Namespace, 1)
	s.Start("err2 startLogSegment 1", s.Info(1, -1), 1)
	s.Journal("err2 journal 1-1", s.Info(1, -1), 1, 1, 1)
	s.Start("err2 startLogSegment 1 again over 1 txn", s.Info(1, -1), 1)
	s.Journal("err2 journal 1-5", s.Info(1, -1), 1, 1, 5)
	s.Add("err2 heartbeat committed 4", "heartbeat", s.Info(1, 4))
	s.Manifest("err2 manifest", 1, true)
	s.Manifest("err2 manifest since 4", 4, true)
	s.Manifest("err2 manifest since 100", 100, true)
	s.NewEpoch("err2 newEpoch 2", nodeset.Hadoop34Namespace, 2)
	s.Prepare("err2 prepareRecovery 1", s.Info(2, -1), 1)
	s.Accept("err2 acceptRecovery 1-3 would discard committed 4", s.Info(2, -1), 1, 3, true, "http://127.0.0.1:1/x")
	s.Accept("err2 acceptRecovery 1-9 bad url", s.Info(2, -1), 1, 9, true, "http://127.0.0.1:1/x")
	s.Accept("err2 acceptRecovery malformed url", s.Info(2, -1), 1, 9, true, "no url")
	s.Accept("err2 acceptRecovery 1-5 same length: no download", s.Info(2, -1), 1, 5, true, "http://127.0.0.1:1/x")
	s.Prepare("err2 prepareRecovery 1 epoch 3", s.Info(3, -1), 1)
	s.Finalize("err2 finalize 1-5", s.Info(3, -1), 1, 5)
	s.Accept("err2 acceptRecovery 1-5 on finalized same", s.Info(3, -1), 1, 5, true, "http://127.0.0.1:1/x")
	s.Prepare("err2 prepareRecovery 1 finalized+paxos", s.Info(3, -1), 1)
	s.Journal("err2 journal by epoch 4 w/o startLogSegment", s.Info(4, -1), 6, 6, 1)
	s.Start("err2 startLogSegment 6 epoch 4", s.Info(4, -1), 6)
	s.Start("err2 startLogSegment 20 skipping", s.Info(4, -1), 20)
	s.Journal("err2 journal 20", s.Info(4, -1), 20, 20, 1)
	s.Manifest("err2 manifest with two segments in progress", 1, true)
	s.Add("err2 purge 10", "purgeLogs", s.Info(4, -1).Int(2, 10))
	s.Manifest("err2 manifest after purge 10", 1, true)
	s.Add("err2 discardSegments 20", "discardSegments", s.ID().Int(2, 20))
	s.Add("err2 heartbeat of epoch 9", "heartbeat", s.Info(9, -1))
	s.Add("err2 getJournalState", "getJournalState", s.ID())
}

// addGarbageWrites adds calls that write records that are not valid transactions.
func addGarbageWrites(s *nodeset.Script) {
	s.Format("err3 format", nodeset.Hadoop34Namespace, false)
	s.NewEpoch("err3 newEpoch 1", nodeset.Hadoop34Namespace, 1)
	s.Start("err3 startLogSegment 1", s.Info(1, -1), 1)
	s.Journal("err3 journal 1-5", s.Info(1, -1), 1, 1, 5)
	s.JournalBytes("err3 journal garbage bytes 6-6 (not validated)", s.Info(1, 4), 1, 6, 1, []byte{1, 2, 3})
	s.JournalBytes("err3 journal empty records numTxns=1 (7)", s.Info(1, 4), 1, 7, 1, nil)
	s.Manifest("err3 manifest", 1, true)
	s.NewEpoch("err3 newEpoch 2", nodeset.Hadoop34Namespace, 2)
	s.Prepare("err3 prepareRecovery 1", s.Info(2, -1), 1)
}

// protocolErrors returns well-framed calls that trigger errors in org.apache.hadoop.ipc.Server, followed by calls of
// InterQJournalProtocol.
func protocolErrors() []nodeset.Step {
	state := wire.Message{}.Bytes(1, wire.JournalID("err2"))
	none := wire.Message{}.Bytes(1, wire.JournalID("none"))
	return []nodeset.Step{
		{Label: "unknown method", Method: "noSuchMethod", Request: state},
		{Label: "unknown protocol", Method: "getJournalState", Request: state, Protocol: "no.such.Protocol"},
		{Label: "other version", Method: "getJournalState", Request: state, Version: 2},
		{Label: "missing field", Method: "getJournalState", Request: wire.Message{}},
		{Label: "unknown field", Method: "isFormatted", Request: state.Int(99, 1)},
		{Label: "garbage", Method: "getJournalState", Request: wire.Message{0xff, 0xff, 0xff}},
		{Label: "manifest for a peer", Method: "getEditLogManifestFromJournal", Request: state.Int(2, 1).Bool(4, true),
			Protocol: wire.InterQJournalProtocol},
		{Label: "manifest of an unformatted journal for a peer", Method: "getEditLogManifestFromJournal", Request: none.Int(2, 1),
			Protocol: wire.InterQJournalProtocol},
		{Label: "storage info for a peer", Method: "getStorageInfo", Request: state, Protocol: wire.InterQJournalProtocol},
		{Label: "storage info of an unformatted journal", Method: "getStorageInfo", Request: none,
			Protocol: wire.InterQJournalProtocol},
	}
}
