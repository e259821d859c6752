package journal

import (
	"strconv"
	"strings"

	"gojn/internal/base/javaerr"
	"gojn/internal/core/storage"
)

// forceFormat resolves the optional force of a format request (HDFS-11112): obeyed if given; without it a client below 2.9
// formats over existing data, as 2.x did, and a later one does not (HDFS-11112).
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
		return false // a version that cannot be read is no licence to delete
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
	// Emptied: another node has promised something, so that this one has lost what it had. It is formatted without a vote.
	Emptied bool
	// By is who asks for it.
	By storage.Origin
}

// Forced reports whether what is here is to be replaced.
func (r FormatRequest) Forced() bool { return forceFormat(r.Force, r.SoftwareVersion) }

// Format makes the journal empty and belong to a namespace (Java Journal.format). Unlike Java it keeps the directory's lock
// throughout, and forgets everything that it knew of the old content. For a copy of that, see storage.Copies.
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

// FormatLikePeer formats a journal that was not formatted after what another node says of itself (HDFS-16690,
// dfs.journalnode.enable.sync.format). Its vote is withheld: it may be one that was emptied.
func (j *Journal) FormatLikePeer(info storage.StorageInfo) error {
	return j.withLock(opFormat, never, func() error {
		if info.NamespaceID == 0 {
			return javaerr.New(javaerr.IllegalState, "a peer's namespace is not initialized: %s", info)
		}
		if j.dir.State() == storage.Normal {
			return javaerr.New(javaerr.IllegalState, "%s is formatted", j.dir.Root())
		}
		return j.replacing("format after a peer", func() error { return j.dir.FormatLikePeer(info) })
	})
}

// replacing runs a change that puts another content into the directory, and then takes all state from there, also if it
// failed on its way. A refusal changes nothing: the open segment stays open.
func (j *Journal) replacing(reason string, change func() error) error {
	generation := j.dir.Generation()
	err := change()
	if j.dir.Generation() == generation {
		return err
	}
	j.abortSegment(reason)
	return j.reloadAfter(err)
}

// reloadAfter takes all state from the directory again after it was replaced, and returns the first of err and what the
// reload met.
func (j *Journal) reloadAfter(err error) error {
	if rerr := j.reload(); err == nil {
		return rerr
	}
	return err
}
