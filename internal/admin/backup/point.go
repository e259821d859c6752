package backup

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"gojn/storage"
)

// Point is where a restore ends.
type Point struct {
	latest bool
	time   *time.Time
	txid   storage.TxID
}

// ParsePoint reads a txid, a time, or "latest". A time needs its zone: a wrong guess would be off by hours.
func ParsePoint(text string) (Point, error) {
	if text == "latest" {
		return Point{latest: true}, nil
	}
	if txid, err := strconv.ParseUint(text, 10, 63); err == nil {
		return Point{txid: storage.TxID(txid)}, nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00"} {
		if at, err := time.Parse(layout, strings.Replace(text, " ", "T", 1)); err == nil {
			return Point{time: &at}, nil
		}
	}
	return Point{}, fmt.Errorf("%q is not a txid, latest, or a time with its zone such as 2026-03-01T14:05:00Z or 2026-03-01T15:05+01:00", text)
}

func (c *catalog) resolve(ctx context.Context, p Point) (storage.TxID, error) {
	switch {
	case p.latest:
		return c.last(), nil
	case p.time != nil:
		return c.txidAt(ctx, *p.time)
	}
	return p.txid, nil
}

// txidAt returns the last transaction that is known to be no later than at and that precedes the first later one. Operations without
// a time between those two, such as a chmod, are left out: they may be what is to be undone.
func (c *catalog) txidAt(ctx context.Context, at time.Time) (storage.TxID, error) {
	for _, run := range c.runs {
		txid := storage.TxID(-1)
		visit := func(o operation) bool {
			when, ok := o.time()
			if ok && !when.After(at) {
				txid = max(txid, o.TxID)
			}
			return !ok || !when.After(at)
		}
		var timed *entry // the last segment with a time
		for _, e := range run {
			if e.Latest.After(at) {
				err := c.walkSaved(ctx, e, visit)
				if err == nil && timed != nil && txid < timed.Last {
					err = c.walkSaved(ctx, timed, visit)
				}
				if err == nil && txid < 0 {
					err = refusef("%s is before the backup or in a gap; %s", at.Format(time.RFC3339Nano), c.offer())
				}
				return txid, err
			}
			if !e.Latest.IsZero() {
				timed = e
			}
			if !e.Saved.After(at) {
				txid = max(txid, e.Last)
			}
		}
	}
	return 0, refusef("the backup has no operation after %s, and so may lack some before: save more, or use --to latest", at.Format(time.RFC3339Nano))
}
