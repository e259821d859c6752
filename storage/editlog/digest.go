package editlog

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

// ErrNotIntact is wrapped by the error from [ReadDigest] for a segment that is corrupt or ends early.
var ErrNotIntact = errors.New("the segment is not intact")

// A Digest identifies the transactions of a finalized segment. It covers neither the header nor the padding.
type Digest struct {
	Sum [sha256.Size]byte
	// Telling is set if a transaction is evidence of who wrote the segment, as in [Likeness].
	Telling bool
}

// ReadDigest verifies that the segment in r has the transactions first through last, and returns their digest. Unlike
// [ScanSegment] it needs no file, so it can read a download. Any error comes from r or wraps ErrNotIntact.
func ReadDigest(r io.Reader, first, last TxID) (Digest, error) {
	d, err := readDigest(bufio.NewReaderSize(r, windowSize), first, last)
	if err == io.EOF { //nolint:errorlint // A wrapped EOF is a broken connection.
		err = fmt.Errorf("%w: it ends before txid %d", ErrNotIntact, last)
	}
	return d, err
}

func readDigest(r *bufio.Reader, first, last TxID) (d Digest, err error) {
	if _, err := r.Discard(HeaderLen); err != nil {
		return d, err
	}
	sum := sha256.New()
	for id := first; id <= last; id++ {
		head, err := r.Peek(frameHeadLen)
		if err != nil {
			return d, err
		}
		f, err := parseHead(head)
		if err != nil || f.TxID != id {
			return d, fmt.Errorf("%w: txid %d is missing", ErrNotIntact, id)
		}
		var crc uint32
		for left := f.Length - crcLen; left > 0; {
			b, err := r.Peek(min(left, r.Size()))
			if err != nil {
				return d, err
			}
			crc = crc32.Update(crc, crc32.IEEETable, b)
			sum.Write(b)
			_, _ = r.Discard(len(b)) // the bytes are buffered
			left -= len(b)
		}
		stored, err := r.Peek(crcLen)
		if err != nil {
			return d, err
		}
		if err := verifyChecksum(f, crc, stored); err != nil {
			return d, fmt.Errorf("%w: %w", ErrNotIntact, err)
		}
		_, _ = r.Discard(crcLen)
		d.Telling = d.Telling || isTelling(f, first)
	}
	sum.Sum(d.Sum[:0])
	return d, nil
}
