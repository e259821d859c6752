package backup

import (
	"context"
	"sync"
	"time"
)

// Session is what a backup of one journal keeps from one Save to the next. The zero value is for a single one.
type Session struct {
	// Open, if not nil, opens the target for an image. Save then waits for the image only as long as Wait, and a later one completes it.
	Open func(context.Context) (*Target, error)
	Wait time.Duration

	open     *openSegment
	loading  *imageLoad
	older    [][]imageSource  // the images of name directories that are still to be saved, ascending
	sound    map[string]int64 // by an entry's hash, the size of its file when that was read and found right
	versions sync.Map         // by its id, a nameNode after askVersion
	told     bool             // that name directories come too late
}

func (s *Session) once() bool { return s.Open == nil }

// askVersion asks a NameNode once for each image, which may wait for many rounds: it logs a warning each time.
func (s *saver) askVersion(ctx context.Context, n *nameNode) error {
	if value, found := s.versions.Load(n.ID); found {
		if was := value.(nameNode); was.image == n.image && was.identity.BlockPoolID == n.identity.BlockPoolID && was.Release == n.Release {
			n.identity, n.layout = was.identity, was.layout
			return nil
		}
	}
	err := s.learnVersion(ctx, n)
	if err == nil {
		s.versions.Store(n.ID, *n)
	}
	return err
}

// Close gives up an image that is being saved.
func (s *Session) Close() {
	s.forgetOpen()
	if s.loading != nil {
		s.loading.abandon()
		s.loading = nil
	}
}

func (s *Session) forgetOpen() {
	if s.open != nil {
		_ = s.open.file.Close() // a temporary one
		s.open = nil
	}
}
