package journal

import (
	"testing"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// TestAdmit: a request of a lower epoch, a repeated serial number or a lower committed txid is refused, and a higher epoch is promised
// (Java Journal.checkRequest).
func TestAdmit(t *testing.T) {
	at := fence{promised: 5, writer: 5, serial: 10, committed: 20, committedKnown: true}
	unknown := fence{promised: 5, writer: 5, serial: -1}
	for _, c := range []struct {
		name  string
		f     fence
		r     RequestInfo
		want  admission
		class javaerr.Class
		text  string
	}{
		{"current epoch", at, RequestInfo{Epoch: 5, Serial: 11, Committed: 21, HasCommitted: true},
			admission{takeSerial: true, takeCommit: true}, "", ""},
		{"committed not given", at, RequestInfo{Epoch: 5, Serial: 11}, admission{takeSerial: true}, "", ""},
		{"unchanged committed txid is stored", at, RequestInfo{Epoch: 5, Serial: 12, Committed: 20, HasCommitted: true},
			admission{takeSerial: true, takeCommit: true}, "", ""},
		{"serial gap", at, RequestInfo{Epoch: 5, Serial: 1000}, admission{takeSerial: true}, "", ""},
		{"lower epoch", at, RequestInfo{Epoch: 4, Serial: 11, Committed: 30, HasCommitted: true},
			admission{}, ioe, "IPC's epoch 4 is less than the last promised epoch 5"},
		{"higher epoch raises the promise and forgets the serial", at, RequestInfo{Epoch: 6, Serial: 0},
			admission{raisePromise: true, takeSerial: true}, "", ""},
		{"serial repeated", at, RequestInfo{Epoch: 5, Serial: 10, Client: "10.0.0.7"},
			admission{}, oos, "IPC serial 10 from client /10.0.0.7 was not higher than prior highest IPC serial 10"},
		{"serial lower", at, RequestInfo{Epoch: 5, Serial: 9}, admission{}, oos, "IPC serial 9"},
		{"any serial after a restart", unknown, RequestInfo{Epoch: 5, Serial: 0}, admission{takeSerial: true}, "", ""},
		{"a promise raised by a request that is then refused", at, RequestInfo{Epoch: 7, Serial: -1},
			admission{raisePromise: true}, oos, "IPC serial -1"},
		{"lower committed txid consumes the serial", at, RequestInfo{Epoch: 5, Serial: 11, Committed: 19, HasCommitted: true},
			admission{takeSerial: true}, iae, "Client trying to move committed txid backward from 20 to 19"},
		{"first committed txid", unknown, RequestInfo{Epoch: 5, Serial: 0, Committed: 0, HasCommitted: true},
			admission{takeSerial: true, takeCommit: true}, "", ""},
		{"committed txid stays unknown", unknown, RequestInfo{Epoch: 5, Serial: 0, Committed: storage.InvalidTxID, HasCommitted: true},
			admission{takeSerial: true, takeCommit: true}, "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := admit(c.f, c.r)
			wantErr(t, got.err, c.class, c.text)
			got.err = nil
			if got != c.want {
				t.Errorf("admit = %+v, want %+v", got, c.want)
			}
		})
	}
}

// TestCheckWriter: only the epoch that started the last segment may write (Java Journal.checkWriteRequest).
func TestCheckWriter(t *testing.T) {
	wantErr(t, checkWriter(fence{writer: 3}, RequestInfo{Epoch: 3}), "", "")
	wantErr(t, checkWriter(fence{writer: 3}, RequestInfo{Epoch: 4}), ioe, "IPC's epoch 4 is not the current writer epoch  3")
}

// TestCheckNewEpoch: newEpoch refuses an epoch that is not higher than the promised one (Java Journal.newEpoch).
func TestCheckNewEpoch(t *testing.T) {
	wantErr(t, checkNewEpoch(4, 5), "", "")
	wantErr(t, checkNewEpoch(5, 5), ioe, "Proposed epoch 5 <= last promise 5")
	wantErr(t, checkNewEpoch(5, 4), ioe, "Proposed epoch 4 <= last promise 5")
}

// TestCheckNamespace: a NameNode of another namespace or cluster is refused (Java JNStorage.checkConsistentNamespace).
func TestCheckNamespace(t *testing.T) {
	have := storage.StorageInfo{LayoutVersion: -67, NamespaceID: 1, ClusterID: "c", CTime: 5}
	wantErr(t, CheckNamespace("/d", have, storage.StorageInfo{LayoutVersion: -63, NamespaceID: 1, ClusterID: "c"}), "", "")
	wantErr(t, CheckNamespace("/d", have, storage.StorageInfo{NamespaceID: 2, ClusterID: "c"}), ioe,
		"Incompatible namespaceID for journal Storage Directory root= /d; location= null: NameNode has nsId 2 but storage has nsId 1")
	wantErr(t, CheckNamespace("/d", have, storage.StorageInfo{NamespaceID: 1, ClusterID: "x"}), ioe,
		"Incompatible clusterID for journal Storage Directory root= /d; location= null: NameNode has clusterId 'x' but storage has clusterId 'c'")
}
