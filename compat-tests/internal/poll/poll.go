// Package poll waits for conditions in the compat tests.
package poll

import (
	"context"
	"time"
)

// Until calls done at the given interval until it returns true, and reports whether it did. It gives up when the limit has
// passed or ctx is done, but calls done at least once.
func Until(ctx context.Context, limit, interval time.Duration, done func() bool) bool {
	for end := time.Now().Add(limit); !done(); time.Sleep(interval) {
		if time.Now().After(end) || ctx.Err() != nil {
			return false
		}
	}
	return true
}

// UntilNil is like Until for a function that explains why it is not done. It returns the last result.
func UntilNil(ctx context.Context, limit, interval time.Duration, try func() error) (err error) {
	Until(ctx, limit, interval, func() bool {
		err = try()
		return err == nil
	})
	return err
}
