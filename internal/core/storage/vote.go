package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"unicode"

	"gojn/storage/smallfile"
)

// A directory that was wiped has lost its promises and acknowledged edits. If it voted, a new writer could find a majority that
// lacks those edits. So a journal without last-promised-epoch does not vote until a writer has started a segment in it: that writer
// has a majority elsewhere, and last-writer-epoch shows it, also if a Java node served it. A NameNode's format proves that there is
// nothing to lose: Format writes a promise of 0, which Java does not.

// VoteName is a file beside current/ with voteWithheld, written before a promise that does not restore the vote, or with
// voteGranted and an operator's note. It counts until there is a writer's epoch. Java's nodes ignore it.
const VoteName = "gojn.vote"

const (
	voteWithheld = "withheld"
	voteGranted  = "granted"
	// voteForgot withholds the vote like any other text that does not begin with voteGranted.
	voteForgot = voteWithheld + " by fsck, at epoch %d\n"
)

// MaxLearned bounds what is promised because other nodes report it: after the largest number no epoch is left.
const MaxLearned = Epoch(1) << 48

// Vote reports whether this journal may take part in elections and recoveries.
type Vote struct {
	// Withheld: what was promised and acknowledged here before is not known.
	Withheld bool
	// Forgot: it is a repair that has taken the vote, as in Contents.
	Forgot bool
	// Granted is the note of the operator who let it vote nevertheless, until a writer has started a segment here.
	Granted string
}

// Vote reports whether the journal may vote; the zero value, it may, unless the state is Normal.
func (d *Dir) Vote() Vote { return d.vote }

// PutIn returns why the journal must not vote whatever Vote says, nil if there is no such reason: see PutIn.Objection.
func (d *Dir) PutIn() error { return d.add.PutIn.Objection() }

// loadVote reads the vote of a formatted directory.
func (d *Dir) loadVote() (Vote, error) {
	vote, outdated, err := d.readVote()
	if outdated {
		_ = d.fs.Remove(d.Path(VoteName))
	}
	return vote, err
}

// NoticeVote takes the vote if gojn.vote was put in after the promise that it belongs to, as by a copy of a wiped node's directory.
func (d *Dir) NoticeVote() {
	if !d.steady() || d.vote.Withheld {
		return
	}
	if d.writer.Cached() { // else readVote reads the file: Get might write it
		if writer, _ := d.writer.Get(); writer > 0 {
			return
		}
	}
	if there, _ := Exists(d.data, d.Path(VoteName)); there { // one that cannot be read is met at the next start
		if vote, _, err := d.readVote(); err == nil && vote.Withheld {
			d.vote = vote
		}
	}
}

// readVote changes nothing. outdated: a writer has come since the file was written.
func (v View) readVote() (_ Vote, outdated bool, _ error) {
	promised, err := Exists(v.fs, v.SegmentPath(PromisedName))
	if err != nil || !promised {
		return Vote{Withheld: err == nil}, false, err
	}
	text, err := smallfile.Read(v.fs, v.Path(VoteName))
	if errors.Is(err, fs.ErrNotExist) {
		return Vote{}, false, nil
	}
	if err != nil {
		return Vote{}, false, err
	}
	if writer, _, err := smallfile.ReadPersistentLong(v.fs, v.SegmentPath(WriterName)); err == nil && writer > 0 {
		return Vote{}, true, nil
	}
	if note, ok := strings.CutPrefix(string(text), voteGranted+" "); ok {
		return Vote{Granted: strings.TrimSpace(note)}, false, nil
	}
	forgot, _ := fmt.Sscanf(string(text), voteForgot, new(Epoch))
	return Vote{Withheld: true, Forgot: forgot == 1}, false, nil
}

// withhold comes before each write of a promise, so that the promise does not restore a withheld vote.
func (d *Dir) withhold() error {
	if !d.vote.Withheld {
		return nil
	}
	if err := d.keepLock(); err != nil {
		return err
	}
	if there, err := Exists(d.fs, d.promised.Path); err != nil || there {
		return err // an earlier promise has done it
	}
	return d.markWithheld()
}

// markWithheld keeps the words of a repair that was interrupted before its promise: only by those does the next one give the vote back.
func (d *Dir) markWithheld() error {
	text, _ := smallfile.Read(d.fs, d.Path(VoteName)) // one that cannot be read is replaced
	if !strings.HasPrefix(string(text), voteWithheld) {
		text = []byte(voteWithheld + "\n")
	}
	_, err := smallfile.Replace(d.fs, d.Path(VoteName), text)
	return err
}

// GrantVote restores a withheld vote, durably: because nothing was ever promised, or, with a note, because an operator decided
// so. The note, one line, is kept until a writer has started a segment. Promises stay. It does nothing if the vote is not withheld.
func (d *Dir) GrantVote(note string) error {
	if err := d.keepLock(); err != nil {
		return err
	}
	if d.state != Normal || !d.vote.Withheld {
		return nil
	}
	note = strings.TrimSpace(strings.Map(printable, note))
	if err := d.grantVote(note, &d.promised); err != nil {
		return err
	}
	d.vote = Vote{Granted: note}
	return nil
}

// WriteVote is Dir.GrantVote for a directory that is not open.
func (f Files) WriteVote(note string) error {
	return f.grantVote(strings.Map(printable, note), &smallfile.PersistentLong{FS: f.fs, Path: f.SegmentPath(PromisedName)})
}

// WriteNoVote withholds the vote of a directory that is not open, for as long as it has no writer's epoch. forgot and known are what
// Contents.Forgot and ForgotAt will say.
func (f Files) WriteNoVote(forgot bool, known Epoch) error {
	vote := voteWithheld + "\n"
	if forgot {
		vote = fmt.Sprintf(voteForgot, known)
	}
	_, err := smallfile.Replace(f.fs, f.Path(VoteName), []byte(vote))
	return err
}

// grantVote writes a missing promise last, since that is what restores the vote.
func (f Files) grantVote(note string, promise *smallfile.PersistentLong) error {
	name := f.Path(VoteName)
	if note != "" {
		if _, err := smallfile.Replace(f.fs, name, []byte(voteGranted+" "+note+"\n")); err != nil {
			return err
		}
	}
	promised, err := Exists(f.fs, promise.Path)
	if err == nil && !promised {
		err = promise.Write(0)
	}
	if err != nil || note != "" {
		return err
	}
	if err := f.RemoveIfThere(name); err != nil {
		return err
	}
	return f.syncRoot()
}

// writerCame restores the vote after the writer's epoch was made durable.
func (d *Dir) writerCame() {
	if d.vote == (Vote{}) {
		return
	}
	d.vote = Vote{}
	_ = d.fs.Remove(d.Path(VoteName)) // or the next Open does
}

// forgetVote removes the file after a NameNode's format. The new current/ must be durable before that.
func (d *Dir) forgetVote() error {
	name := d.Path(VoteName)
	if there, err := Exists(d.fs, name); err != nil || !there {
		return err
	}
	if err := d.syncRoot(); err != nil {
		return err
	}
	return d.fs.Remove(name) // the load that follows syncs it
}

func printable(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return ' '
}
