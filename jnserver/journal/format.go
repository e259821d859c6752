package journal

import (
	"strconv"
	"strings"

	"gojn/internal/base/javaerr"
	"gojn/storage"
)

// forceFormat reports whether a format request may replace existing data. The optional force flag decides if it is present (HDFS-11112).
// Without it, only a client older than 2.9 replaces data, as those releases always did.
func forceFormat(force *bool, softwareVersion string) bool {
	if force != nil {
		return *force
	}
	major, rest, _ := strings.Cut(softwareVersion, ".")
	minor := rest
	if i := strings.IndexFunc(rest, func(r rune) bool { return r < '0' || r > '9' }); i >= 0 {
		minor = rest[:i]
	}
	maj, errMajor := strconv.Atoi(major)
	mnr, errMinor := strconv.Atoi(minor)
	if errMajor != nil || errMinor != nil {
		return false // never delete data for a client whose version cannot be parsed
	}
	return maj < 2 || maj == 2 && mnr < 9
}

// FormatRequest is what format carries (Java FormatRequestProto).
type FormatRequest struct {
	Info storage.StorageInfo
	// BlockPoolID is only for the message that refuses an uninitialized namespace.
	BlockPoolID     string
	SoftwareVersion string
	Force           *bool // nil: the client did not say
	// Emptied means that another node has promised an epoch, so this node must have lost its data. It does not vote after the format.
	Emptied bool
	// By identifies the client that asks for the format.
	By storage.Origin
}

// Forced reports whether the format may replace existing data.
func (r FormatRequest) Forced() bool { return forceFormat(r.Force, r.SoftwareVersion) }

// Format empties the journal and assigns it to a namespace (Java Journal.format). Unlike Java it keeps the directory's lock throughout, and
// drops all in-memory state of the old journal. See storage.Copies for the copy that is kept of the old files.
func (j *Journal) Format(r FormatRequest) error {
	return j.withLock(opFormat, endUnknown, func() error {
		if r.Info.NamespaceID == 0 {
			return javaerr.New(javaerr.IllegalState, "can't format with uninitialized namespace info: %s;bpid=%s", r.Info, r.BlockPoolID)
		}
		return j.replacing("format", func() error {
			if r.Emptied {
				return j.dir.FormatLikePeer(r.Info)
			}
			return j.dir.FormatBy(r.Info, r.Forced(), r.By, j.highest)
		})
	})
}

// FormatLikePeer formats an unformatted journal with the storage info of another node (HDFS-16690, dfs.journalnode.enable.sync.format). The
// journal does not vote afterwards, because it may have been wiped.
func (j *Journal) FormatLikePeer(info storage.StorageInfo) error {
	return j.withLock(opFormat, never, func() error {
		if info.NamespaceID == 0 {
			return javaerr.New(javaerr.IllegalState, "cannot format the journal from another node, which reports namespace ID 0: %s", info)
		}
		if j.dir.State() == storage.Normal {
			return javaerr.New(javaerr.IllegalState, "%s is already formatted", j.dir.Root())
		}
		return j.replacing("format with another node's storage info", func() error { return j.dir.FormatLikePeer(info) })
	})
}

// replacing runs a change that replaces the directory's content, and then reloads the journal's state, even if the change failed halfway.
// If the change has replaced nothing, as when it was refused, the open segment stays open.
func (j *Journal) replacing(reason string, change func() error) error {
	generation := j.dir.Generation()
	err := change()
	if j.dir.Generation() == generation {
		return err
	}
	j.abortSegment(reason)
	j.undone = undoneUpgrade{}
	return j.reloadAfter(err)
}

// reloadAfter reloads the journal's state after the directory's content was replaced. It returns err, or the reload's error if err is nil.
func (j *Journal) reloadAfter(err error) error {
	if rerr := j.reload(); err == nil {
		return rerr
	}
	return err
}
