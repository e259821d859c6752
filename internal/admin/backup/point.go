package backup

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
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

// timeWithZone matches RFC 3339 and what date, logs and Go print. Of the zones' names only those of UTC have one meaning.
var timeWithZone = regexp.MustCompile(
	`^(\d{4}-\d\d-\d\d)[T ](\d\d?:\d\d)(:\d\d(?:[.,]\d+)?)? ?(?:Z|UTC|GMT|([+-]\d\d):?(\d\d)?(?: [A-Z]+)?)$`)

// ParsePoint reads a txid, a time, or "latest". A time needs its zone: a wrong guess would be off by hours.
func ParsePoint(text string) (Point, error) {
	if strings.EqualFold(text, "latest") {
		return Point{latest: true}, nil
	}
	if txid, err := strconv.ParseUint(text, 10, 63); err == nil {
		return Point{txid: storage.TxID(txid)}, nil
	}
	if m := timeWithZone.FindStringSubmatch(strings.ToUpper(strings.TrimSpace(text))); m != nil {
		zone := "Z"
		if m[4] != "" {
			zone = m[4] + ":" + cmp.Or(m[5], "00")
		}
		if at, err := time.Parse(time.RFC3339, m[1]+"T"+m[2]+cmp.Or(m[3], ":00")+zone); err == nil {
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
