// Package retired reads and writes gojn.retired, the file with which an operator declares that no NameNode will write to a
// journal again. The file affects only monitoring and the admin commands: the node still serves the journal.
package retired

import (
	"bytes"
	"cmp"
	"fmt"
	"time"

	"gojn/internal/core/storage"
	"gojn/storage/smallfile"
)

const fileName = "gojn.retired"

// Mark marks a journal as retired. It does not lock the directory, so the node may be running.
func Mark(view storage.View) error {
	state, err := describe(view)
	if err != nil {
		return err
	}
	_, err = smallfile.Replace(view.FS(), view.Path(fileName), state)
	return err
}

// Since returns the time at which a journal was marked as retired. It returns the zero time if the journal is not marked, cannot
// be read, or has had a failover or a roll since.
func Since(view storage.View) time.Time {
	info, err := view.FS().Stat(view.Path(fileName))
	if err != nil {
		return time.Time{}
	}
	marked, readErr := smallfile.Read(view.FS(), view.Path(fileName))
	state, err := describe(view)
	if cmp.Or(readErr, err) != nil || !bytes.Equal(marked, state) {
		return time.Time{}
	}
	return info.ModTime()
}

// describe returns the content of gojn.retired for the journal's present state.
func describe(view storage.View) ([]byte, error) {
	c, err := view.Contents()
	var newest storage.TxID
	for _, s := range c.Segments {
		newest = max(newest, s.First)
	}
	state := fmt.Appendf(nil, "namespaceID=%d\npromisedEpoch=%d\nnewestSegment=%d\n", c.Info.NamespaceID, c.Promised, newest)
	return state, cmp.Or(err, c.VersionErr, c.PromisedErr)
}
