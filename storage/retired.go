package storage

import (
	"bytes"
	"cmp"
	"fmt"
	"time"

	"gojn/storage/smallfile"
)

// With gojn.retired, an operator declares that no NameNode will write to a journal again. The file affects only monitoring
// and the admin commands: the node still serves the journal.

const retiredName = "gojn.retired"

// MarkRetired marks a journal as retired. It does not lock the directory, so the node may be running.
func MarkRetired(view View) error {
	state, err := retiredState(view)
	if err != nil {
		return err
	}
	_, err = smallfile.Replace(view.FS(), view.Path(retiredName), state)
	return err
}

// RetiredSince returns the time at which a journal was marked as retired. It returns the zero time if the journal is not marked, cannot
// be read, or has had a failover or a roll since.
func RetiredSince(view View) time.Time {
	info, err := view.FS().Stat(view.Path(retiredName))
	if err != nil {
		return time.Time{}
	}
	marked, readErr := smallfile.Read(view.FS(), view.Path(retiredName))
	state, err := retiredState(view)
	if cmp.Or(readErr, err) != nil || !bytes.Equal(marked, state) {
		return time.Time{}
	}
	return info.ModTime()
}

// retiredState returns the content of gojn.retired for the journal's present state.
func retiredState(view View) ([]byte, error) {
	c, err := view.Contents()
	var newest TxID
	for _, s := range c.Segments {
		newest = max(newest, s.First)
	}
	state := fmt.Appendf(nil, "namespaceID=%d\npromisedEpoch=%d\nnewestSegment=%d\n", c.Info.NamespaceID, c.Promised, newest)
	return state, cmp.Or(err, c.VersionErr, c.PromisedErr)
}
