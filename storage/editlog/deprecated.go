package editlog

import (
	"fmt"
	"io"
)

// Compare checks that every readable transaction of a damaged segment also appears in whole, an intact copy, and
// returns the number of matching frames. Any error is a read error or wraps ErrDiffers or ErrUnclear.
//
// Deprecated: use ReadCopy and Copy.Compare.
func Compare(damaged io.ReaderAt, size int64, whole io.ReaderAt, wholeSize int64) (same int64, err error) {
	here, err := ReadCopy(damaged, size, 0)
	if err != nil {
		return 0, err
	}
	there, err := ReadCopy(whole, wholeSize, 0)
	if err != nil {
		return 0, err
	}
	like, err := here.Compare(there, 0)
	for _, r := range here.runs {
		at := cursor{window: here.newWindow()}
		for id := r.first; err == nil && id <= r.last && id >= r.first; id++ {
			if !there.Has(id) && at.seek(r, id) == nil {
				err = fmt.Errorf("%w: txid %d at offset %d is missing there", ErrDiffers, id, at.offset)
			}
		}
	}
	return like.Frames, err
}
