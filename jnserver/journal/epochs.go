package journal

import (
	"fmt"
	"strconv"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// RequestInfo identifies the writer of a request and gives the order of its requests (Java qjournal.protocol.RequestInfo).
type RequestInfo struct {
	JournalID string
	// NameServiceID selects the base directory of a journal that is not open yet; "" from 2.x clients.
	NameServiceID string
	Epoch         storage.Epoch
	// Serial is the IPC serial number: it only has to rise within one epoch; gaps are fine.
	Serial int64
	// Committed is the last transaction that a quorum has acknowledged, if HasCommitted.
	Committed    storage.TxID
	HasCommitted bool
	// Client is the caller's address without the port, for messages.
	Client string
}

// fence is the state that decides whether a request is accepted: the promised epoch, the writer's epoch, the IPC serial number and the
// committed txid. It is a plain value and does no I/O.
type fence struct {
	promised storage.Epoch
	writer   storage.Epoch
	// serial is the highest IPC serial number seen in the promised epoch, -1 if none. Memory only, as in Java: after a
	// restart any serial is accepted.
	serial         int64
	committed      storage.TxID
	committedKnown bool
	// overheard is the highest committed txid in a request that was refused for its low epoch, 0 if there was none. A node that has
	// promised an epoch above the active writer's learns of new edits only in this way. A committed txid is valid whatever the sender's
	// epoch, but the sender may date from before a rollback. So the value is kept only in memory, and is used only to fetch finalized
	// segments from other nodes.
	overheard storage.TxID
}

// committedTxID is the committed transaction with Hadoop's sentinel for "unknown".
func (f fence) committedTxID() storage.TxID {
	if !f.committedKnown {
		return storage.InvalidTxID
	}
	return f.committed
}

// admission lists the changes that a request makes to the fence. They apply even if err or a later check refuses the request: a refused
// call still raises the promised epoch and consumes its serial number.
type admission struct {
	raisePromise bool // make r.Epoch durable and forget the serial, before anything else
	takeSerial   bool
	takeCommit   bool
	err          error
}

// admit is Java's Journal.checkRequest. That method also changes state; admit returns those changes for begin to apply. The order of the
// checks is part of the protocol.
func admit(f fence, r RequestInfo) admission {
	var a admission
	if r.Epoch < f.promised {
		a.err = refuse(javaerr.IOException, "IPC's epoch %d is less than the last promised epoch %d", r.Epoch, f.promised)
		return a
	}
	serial := f.serial
	if r.Epoch > f.promised {
		a.raisePromise = true
		serial = -1
	}
	if r.Serial <= serial {
		a.err = refuse(javaerr.JournalOutOfSync, "IPC serial %d from client /%s was not higher than prior highest IPC serial %d",
			r.Serial, r.Client, serial)
		return a
	}
	a.takeSerial = true
	if !r.HasCommitted {
		return a
	}
	if r.Committed < f.committedTxID() {
		a.err = refuse(javaerr.IllegalArgument, "Client trying to move committed txid backward from %d to %d",
			f.committedTxID(), r.Committed)
		return a
	}
	a.takeCommit = true
	return a
}

// checkWriter is the second half of Java's Journal.checkWriteRequest: only the epoch that started a segment may write.
func checkWriter(f fence, r RequestInfo) error {
	if r.Epoch != f.writer {
		// Two blanks before the epoch, as Java prints it.
		return refuse(javaerr.IOException, "IPC's epoch %d is not the current writer epoch  %d", r.Epoch, f.writer)
	}
	return nil
}

// checkNewEpoch is the check of Java's Journal.newEpoch. It refuses an equal epoch too, because two NameNodes that propose the same epoch
// must not both win.
func checkNewEpoch(promised, proposed storage.Epoch) error {
	if proposed <= promised {
		return refuse(javaerr.IOException, "Proposed epoch %d <= last promise %d", proposed, promised)
	}
	return nil
}

// CheckNamespace is Java's JNStorage.checkConsistentNamespace: layout version, cTime and block pool are not compared.
func CheckNamespace(root string, have, want storage.StorageInfo) error {
	if want.NamespaceID != have.NamespaceID {
		return javaerr.New(javaerr.IOException, "Incompatible namespaceID for journal %s: NameNode has nsId %d but storage has nsId %d",
			storageDirectory(root), want.NamespaceID, have.NamespaceID)
	}
	if want.ClusterID != have.ClusterID {
		return javaerr.New(javaerr.IOException, "Incompatible clusterID for journal %s: NameNode has clusterId '%s' but storage has clusterId '%s'",
			storageDirectory(root), want.ClusterID, have.ClusterID)
	}
	return nil
}

// storageDirectory is how Java 3.x prints a StorageDirectory.
func storageDirectory(root string) string {
	return fmt.Sprintf("Storage Directory root= %s; location= null", root)
}

// readFence loads the two epochs and the committed txid. It stores errors in epochErr and committedErr, so that only the calls that need
// the unreadable value fail.
func (j *Journal) readFence() {
	j.epochErr, j.committedErr, j.fence.overheard = nil, nil, 0
	if j.dir.State() != storage.Normal {
		return
	}
	var err error
	if j.fence.promised, err = j.dir.PromisedEpoch(); err != nil {
		j.epochErr = err
	}
	if j.fence.writer, err = j.dir.WriterEpoch(); err != nil {
		j.epochErr = err
	}
	if j.fence.committed, j.fence.committedKnown, err = j.dir.Committed(); err != nil {
		j.committedErr = err
	}
}

// begin is the first step of every call that carries a RequestInfo. It checks that the journal is usable, and applies the changes that
// admit returns. A higher promised epoch is made durable; the committed txid is only written. mu is held.
func (j *Journal) begin(r RequestInfo) error {
	if err := j.checkUsable(); err != nil {
		return err
	}
	a := admit(j.fence, r)
	if r.Epoch < j.fence.promised && r.HasCommitted {
		j.fence.overheard = max(j.fence.overheard, r.Committed)
	}
	if a.raisePromise {
		if err := j.raisePromise(r.Epoch, r.Client); err != nil {
			return err
		}
	}
	if a.takeSerial {
		j.fence.serial = r.Serial
	}
	if a.takeCommit {
		j.noteWriter(r.Epoch)
		if err := j.dir.SetCommitted(r.Committed); err != nil {
			return err
		}
		j.fence.committed, j.fence.committedKnown = r.Committed, r.Committed != storage.InvalidTxID
	}
	return a.err
}

// raisePromise makes a new promised epoch durable, and only then sets it in memory and resets the IPC serial number.
func (j *Journal) raisePromise(e storage.Epoch, client string) error {
	old := j.fence.promised
	if err := j.abandonUpgrade("a NameNode is taking over with epoch " + strconv.FormatInt(int64(e), 10)); err != nil {
		return err
	}
	if err := j.dir.SetPromisedEpoch(e); err != nil {
		return err
	}
	j.fence.promised, j.fence.serial = e, -1
	j.endTakeover()
	j.emit(PromiseRaised{Old: old, New: e, Client: client})
	return nil
}

// NewEpoch promises that no request of a lower epoch will be accepted any more (Java Journal.newEpoch). It answers the
// first txid of the last segment here, if there is one. The promise is durable when it returns.
func (j *Journal) NewEpoch(info storage.StorageInfo, epoch storage.Epoch, client string) (lastSegment storage.TxID, ok bool, err error) {
	err = j.withLock(opNewEpoch, rewritesLast, func() error {
		if err := j.checkEpochs(); err != nil {
			return err
		}
		if err := CheckNamespace(j.dir.Root(), j.dir.Info(), info); err != nil {
			return err
		}
		if err := j.checkVote(); err != nil {
			return err
		}
		if err := checkNewEpoch(j.fence.promised, epoch); err != nil {
			return err
		}
		if err := j.raisePromise(epoch, client); err != nil {
			return err
		}
		j.electedCTime = info.CTime
		j.abortSegment(fmt.Sprintf("a NameNode is taking over with epoch %d", epoch))
		lastSegment, _, ok, err = j.lastSegment()
		if ok || err != nil {
			return err
		}
		return j.recallRecovery()
	})
	if err == nil { // prepare the files now: a NameNode's timeout for newEpoch is six times that for startLogSegment
		j.prepare(info.LayoutVersion)
	}
	return lastSegment, ok, err
}
