package editlog

import (
	"errors"
	"fmt"
)

// ErrBatch is wrapped by the error from [CheckBatch] if a frame has an unexpected txid, or if data follows the last
// expected frame.
var ErrBatch = errors.New("the batch does not contain the transactions that the request names")

// HasLengths reports whether frames of the given layout version have a length field.
func HasLengths(layoutVersion int32) bool { return layoutVersion <= firstLayoutWithLengths }

// CheckBatch verifies that b consists of exactly count frames with consecutive txids starting at first. The count must
// be positive. CheckBatch does not verify CRCs. Any error wraps ErrBatch, ErrPadding, ErrTooShort or ErrLength.
func CheckBatch(b []byte, first TxID, count int64) error {
	for n := range count {
		f, err := parseCompleteHead(b)
		if err != nil {
			return fmt.Errorf("frame %d of %d: %w", n+1, count, err)
		}
		if want := first + TxID(n); f.TxID != want {
			return fmt.Errorf("%w: txid %d instead of %d", ErrBatch, f.TxID, want)
		}
		b = b[f.Length:]
	}
	if len(b) > 0 {
		return fmt.Errorf("%w: %d bytes after %d frames", ErrBatch, len(b), count)
	}
	return nil
}

// Skip returns the total length of the first count frames of b, or of all complete frames if b contains fewer.
func Skip(b []byte, count int64) int {
	at := 0
	for n := int64(0); n < count && at < len(b); n++ {
		f, err := parseCompleteHead(b[at:])
		if err != nil {
			break
		}
		at += f.Length
	}
	return at
}

// Fit returns the total length and the number of the complete frames at the start of b that fit in room bytes.
func Fit(b []byte, room int) (length int, count int64) {
	for length < len(b) {
		f, err := parseCompleteHead(b[length:])
		if err != nil || length+f.Length > room {
			break
		}
		length += f.Length
		count++
	}
	return length, count
}

// parseCompleteHead is like parseHead, but fails unless b contains the entire frame.
func parseCompleteHead(b []byte) (Frame, error) {
	f, err := parseHead(b)
	if err == nil && f.Length > len(b) {
		err = fmt.Errorf("%w: it needs %d bytes, but only %d remain", ErrTooShort, f.Length, len(b))
	}
	return f, err
}
