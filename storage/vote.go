package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"unicode"

	"gojn/storage/smallfile"
)

// A node whose directory was wiped has lost its promises and its acknowledged edits. If it voted, that is, answered newEpoch and
// prepareRecovery, a new writer could find a majority that lacks those edits. So a journal without last-promised-epoch does not vote until
// a writer has started a segment in it. That writer was elected by a majority of other nodes. last-writer-epoch shows that a writer has
// come, even if Java's node served the directory at the time. After a NameNode's format there are no edits to lose, so Format writes a
// promised epoch of 0, which Java does not.

// VoteName is a file beside current/ that records whether the journal may vote. It holds either voteWithheld, which is written before a
// wiped journal's first promise so that the promise does not restore the vote, or voteGranted and an operator's note. The file applies
// until last-writer-epoch is above 0. Java's nodes ignore it.
const VoteName = "gojn.vote"

const (
	voteWithheld = "withheld"
	voteGranted  = "granted"
	// voteForgot is the text that fsck --repair writes. Like any text that does not begin with voteGranted, it withholds the vote.
	voteForgot = voteWithheld + " by fsck, at epoch %d\n"
)

// MaxLearned is the highest epoch that a node promises only because another node reports it. Without a limit, a wrong report of the largest
// number would leave no epoch for the next writer.
const MaxLearned = Epoch(1) << 48

// Vote says whether a journal may take part in elections and recoveries.
type Vote struct {
	// Withheld is true if the journal must not vote, because it does not know which epochs it has promised and which edits it has
	// acknowledged.
	Withheld bool
	// Forgot is true if it was fsck --repair that withdrew the vote; see Contents.Forgot.
	Forgot bool
	// Granted is the note of the operator who has restored the vote. It is kept until a writer has started a segment on this node.
	Granted string
}

// Vote returns whether the journal may vote. If the state is not Normal it returns the zero value, which does not withhold the vote.
func (d *Dir) Vote() Vote { return d.vote }

// PutIn returns an error if files that an operator has put in keep the journal from voting, regardless of Vote; see PutIn.Objection.
func (d *Dir) PutIn() error { return d.add.PutIn.Objection() }

// loadVote reads the vote of a formatted directory.
func (d *Dir) loadVote() (Vote, error) {
	vote, outdated, err := d.readVote(d.CurrentDir())
	if outdated {
		_ = d.fs.Remove(d.Path(VoteName))
	}
	return vote, err
}

// NoticeVote withholds the vote if a gojn.vote that says so has appeared since the vote was read. That happens when an operator copies a
// wiped node's directory in, and last-promised-epoch arrives before gojn.vote.
func (d *Dir) NoticeVote() {
	if !d.steady() || d.vote.Withheld {
		return
	}
	if writer, _ := d.remembered(WriterName); writer > 0 {
		return
	}
	if there, _ := Exists(d.data, d.Path(VoteName)); there { // if the file cannot be read, the next start reports the error
		if vote, _, err := d.readVote(d.CurrentDir()); err == nil && vote.Withheld {
			d.vote = vote
		}
	}
}

// ReadVote returns the vote with which the journal would open if its current/ were the directory current; see CurrentAfterStart.
func (v View) ReadVote(current string) (Vote, error) {
	vote, _, err := v.readVote(current)
	return vote, err
}

// readVote reads the vote from disk, and changes nothing. outdated is true if gojn.vote no longer applies, because a writer has started a
// segment since the file was written.
func (v View) readVote(current string) (_ Vote, outdated bool, _ error) {
	promised, err := Exists(v.fs, current+"/"+PromisedName)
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
	if writer, _, err := smallfile.ReadPersistentLong(v.fs, current+"/"+WriterName); err == nil && writer > 0 {
		return Vote{}, true, nil
	}
	if note, ok := strings.CutPrefix(string(text), voteGranted+" "); ok {
		return Vote{Granted: strings.TrimSpace(note)}, false, nil
	}
	forgot, _ := fmt.Sscanf(string(text), voteForgot, new(Epoch))
	return Vote{Withheld: true, Forgot: forgot == 1}, false, nil
}

// withhold records a withheld vote in gojn.vote. It is called before last-promised-epoch is written, because the existence of that file
// would otherwise restore the vote.
func (d *Dir) withhold() error {
	if !d.vote.Withheld {
		return nil
	}
	if err := d.keepLock(); err != nil {
		return err
	}
	if there, err := Exists(d.fs, d.promised.path); err != nil || there {
		return err // gojn.vote was already written before an earlier promise
	}
	return d.markWithheld()
}

// markWithheld writes a gojn.vote that withholds the vote. It keeps the text of an fsck --repair that was interrupted before it wrote the
// promised epoch, because the next repair restores the vote only if it finds that text.
func (d *Dir) markWithheld() error {
	text, _ := smallfile.Read(d.fs, d.Path(VoteName)) // an unreadable file is replaced
	if !strings.HasPrefix(string(text), voteWithheld) {
		text = []byte(voteWithheld + "\n")
	}
	_, err := smallfile.Replace(d.fs, d.Path(VoteName), text)
	return err
}

// GrantVote durably restores a withheld vote. The note is empty if the reason is that no epoch was ever promised. Otherwise it describes an
// operator's decision, and is kept as one line until a writer has started a segment. The promised epoch does not change. GrantVote does
// nothing if the vote is not withheld.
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

// WriteVote is like Dir.GrantVote, but works on a directory that is not open as a Dir.
func (f Files) WriteVote(note string) error {
	return f.grantVote(strings.Map(printable, note), &epochFile{fs: f.fs, path: f.SegmentPath(PromisedName)})
}

// WriteNoVote withholds the vote of a directory that is not open as a Dir, for as long as the directory has no writer's epoch. If forgot is
// true, Contents will report Forgot, with known as ForgotAt.
func (f Files) WriteNoVote(forgot bool, known Epoch) error {
	vote := voteWithheld + "\n"
	if forgot {
		vote = fmt.Sprintf(voteForgot, known)
	}
	_, err := smallfile.Replace(f.fs, f.Path(VoteName), []byte(vote))
	return err
}

// grantVote records the note in gojn.vote, or removes that file if the note is empty. A missing last-promised-epoch is created only after
// the note is written, because creating it restores the vote.
func (f Files) grantVote(note string, promise *epochFile) error {
	name := f.Path(VoteName)
	if note != "" {
		if _, err := smallfile.Replace(f.fs, name, []byte(voteGranted+" "+note+"\n")); err != nil {
			return err
		}
	}
	promised, err := Exists(f.fs, promise.path)
	if err == nil && !promised {
		err = promise.replace(0)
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
	_ = d.fs.Remove(d.Path(VoteName)) // if this fails, the next Open removes the file
}

// forgetVote removes gojn.vote after a NameNode's format. It syncs the root first, so that a power cut cannot bring the old current/ back
// without gojn.vote.
func (d *Dir) forgetVote() error {
	name := d.Path(VoteName)
	if there, err := Exists(d.fs, name); err != nil || !there {
		return err
	}
	if err := d.syncRoot(); err != nil {
		return err
	}
	return d.fs.Remove(name) // the load that follows syncs the removal
}

func printable(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return ' '
}
