package backup

import (
	"context"
	"sync"
	"time"
)

// A Session holds the state that the backup of one journal carries from one call of Save to the next. The zero value is
// suitable for a one-time backup.
type Session struct {
	// OpenTarget is set for a continuous backup. It opens the target again for work in the background.
	OpenTarget func(context.Context) (*Target, error)
	// ImageWait limits how long Save waits for an image in a continuous backup. If the image takes longer, a later call adds
	// it to the backup.
	ImageWait time.Duration

	readBack        readBack
	postponed       postponedRewind
	inProgress      *inProgressSegment
	transfer        *imageTransfer
	olderImages     [][]imageSource  // sources of each older local image still to be saved, by ascending txid
	verifiedSizes   map[string]int64 // maps an entry's hash to the size of its file when it was last verified
	versions        sync.Map         // maps a NameNode ID to the nameNode cached by discoverVersionCached
	nameDirsHandled bool             // suppresses the note that --name-dir applies only to a first backup
}

func (s *Session) isOneTime() bool { return s.OpenTarget == nil }

// Close releases the session's temporary file and cancels its work in the background.
func (s *Session) Close() {
	s.readBack.stop()
	s.discardInProgressSegment()
	if s.transfer != nil {
		s.transfer.cleanUp()
		s.transfer = nil
	}
}

func (s *Session) discardInProgressSegment() {
	if s.inProgress != nil {
		_ = s.inProgress.file.Close() // the file is temporary, so an error is harmless
		s.inProgress = nil
	}
}
