package storage

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"gojn/storage/smallfile"
)

// How a format and its undo put another journal in the place of the one that is here. Each step is durable before the next:
//
//  1. The incoming journal is made ready: in formatted.tmp/, or in the copy that an undo brings back.
//  2. A new directory for the copy gets its record.
//  3. current/ is moved there. That decides: from here on a start does the rest.
//  4. previous/ and gojn.vote follow.
//  5. An undo renames the current/ of its copy to incoming/, to show that step 4 is over, and takes previous/ and gojn.vote out.
//  6. The incoming directory becomes current/.

const incomingName = "incoming"

// besideCurrent is what else belongs to a journal.
var besideCurrent = []string{previousName, voteName}

// recordText bounds what a client has a record keep.
const recordText = 256

// prepareCopy is step 2.
func (d *Dir) prepareCopy(k Kept) (_ Kept, err error) {
	if k.Name, err = nextKeptName(d.fs, d.o.Root); err != nil {
		return k, err
	}
	k.At, k.User = d.o.Now().UTC(), fmt.Sprintf("%.*s", recordText, k.User)
	record, err := json.Marshal(k)
	if err == nil {
		err = mkdirDurable(d.fs, d.path(k.Name))
	}
	if err == nil {
		_, err = smallfile.Replace(d.fs, d.path(k.Name)+"/"+recordName, append(record, '\n'))
	}
	return k, err
}

// reason is the order on which the copy was made.
func (k Kept) reason() reason {
	if k.Undo != nil {
		return onCommand("undo-format")
	}
	return onCall("format")
}

// exchange is steps 3 to 6. The load that follows syncs the last one.
func (d *Dir) exchange(k Kept) error {
	d.statuses.Clear() // the names will belong to other files
	if err := d.move(k.reason(), d.o.Root, d.path(k.Name), currentName); err != nil {
		return err
	}
	return d.finishExchange(k)
}

// finishExchange is steps 4 to 6, from wherever they were interrupted.
func (d *Dir) finishExchange(k Kept) error {
	why := k.reason()
	if k.Undo == nil {
		if err := d.move(why, d.o.Root, d.path(k.Name), besideCurrent...); err != nil {
			return err
		}
		return d.renameInRoot(why.asRoutine(), formattedTmpName, currentName)
	}
	from := d.path(k.Undo.From)
	begun, err := exists(d.fs, from+"/"+incomingName)
	if err == nil && !begun {
		if err = d.move(why, d.o.Root, d.path(k.Name), besideCurrent...); err == nil {
			err = d.alter(why, renaming(d.fs, from+"/"+currentName, from+"/"+incomingName))
		}
	}
	if err == nil {
		err = d.fs.SyncDir(from)
	}
	if err == nil {
		err = d.move(why, from, d.o.Root, besideCurrent...)
	}
	if err == nil {
		err = d.alter(why, renaming(d.fs, from+"/"+incomingName, d.CurrentDir()))
	}
	if err == nil {
		err = d.fs.SyncDir(from)
	}
	return err
}

// move renames those of the names that are there from one directory to another, durably.
func (d *Dir) move(why reason, from, to string, names ...string) error {
	for _, name := range names {
		if err := d.alter(why, renaming(d.fs, from+"/"+name, to+"/"+name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := d.fs.SyncDir(to); err != nil {
		return err
	}
	return d.fs.SyncDir(from)
}

// completeExchange completes a format or an undo that ended after step 3. It runs before Java's rules, which would refuse the
// directory or call it not formatted.
func (d *Dir) completeExchange() (done bool, err error) {
	for _, name := range []string{currentName, currentTmpName, previousTmpName, removedTmpName} {
		if there, err := exists(d.fs, d.path(name)); err != nil || there {
			return false, err
		}
	}
	kept, _, err := readKept(d.fs, d.o.Root)
	if err != nil || len(kept) == 0 {
		return false, err
	}
	k, incoming := kept[len(kept)-1], []string{formattedTmpName}
	if k.Undo != nil {
		if keptNumber(k.Undo.From) == 0 {
			return false, nil
		}
		incoming = []string{k.Undo.From + "/" + currentName, k.Undo.From + "/" + incomingName}
	}
	for _, dir := range incoming {
		if there, err := exists(d.fs, d.path(dir)+"/"+versionName); err != nil {
			return false, err
		} else if there {
			return true, d.finishExchange(k)
		}
	}
	return false, nil
}

// UndoFormat puts a copy in the place of the journal, or an empty journal of that namespace, and keeps what is here as another
// copy. No promise falls. Whether that is safe depends on the other nodes: see quorum.PlanUndo. A crash or an error leaves the
// old state or the new one.
func (d *Dir) UndoFormat(u Undo, by Origin) error {
	if err := d.createRoot(); err != nil {
		return err
	}
	if _, err := d.AbandonUpgrade(); err != nil {
		return err
	}
	if u.From != "" && !slices.ContainsFunc(d.Kept(), func(k Kept) bool { return k.Name == u.From }) {
		return fmt.Errorf("%s has no copy %s", d.o.Root, u.From)
	}
	d.keeper.set(nil, nil) // a full disk must not cost the copy that comes back
	return errors.Join(d.undoFormat(u, by), d.load())
}

func (d *Dir) undoFormat(u Undo, by Origin) (err error) {
	if err := d.leaveCurrent(); err != nil {
		return err
	}
	if u.From == "" { // without a record it is garbage, unless the undo gets past step 3
		u.Wiped = true
		if u.From, err = nextKeptName(d.fs, d.o.Root); err != nil {
			return err
		}
		if err := mkdirDurable(d.fs, d.path(u.From)); err != nil {
			return err
		}
		if err := d.makeEmpty(d.path(u.From)+"/"+currentName, u.Of.Info(), false); err != nil {
			return err
		}
	}
	from := d.path(u.From)
	if _, err := readVersion(d.fs, from, from+"/"+currentName); err != nil {
		return err
	}
	incoming, incomingErr := Summarize(d.fs, from)
	here, hereErr := Summarize(d.fs, d.o.Root)
	if err := errors.Join(incomingErr, hereErr); err != nil {
		return err
	}
	u.Promised = max(u.Promised, incoming.Promised, here.Promised)
	if u.Wiped = u.Wiped || !incoming.Votes; u.Wiped {
		err = (&Repairer{d: &Dir{o: Options{Root: from}, fs: d.fs}, now: d.o.Now()}).Wipe(false, 0)
	}
	if err == nil {
		_, err = smallfile.Replace(d.fs, from+"/"+currentName+"/"+promisedName, smallfile.FormatLong(int64(u.Promised)))
	}
	if err == nil {
		err = mkdirDurable(d.fs, d.CurrentDir()) // a wiped disk has none
	}
	if err != nil {
		return err
	}
	k, err := d.prepareCopy(Kept{Origin: by, Holds: here, For: u.Of.Namespace, Undo: &u})
	if err != nil {
		return err
	}
	return d.exchange(k)
}
