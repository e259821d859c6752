package restore

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
	"gojn/internal/admin/editops"
	"gojn/storage"
)

// A Point specifies the state to restore: a txid, a time, or the latest transaction.
type Point struct {
	latest bool
	time   *time.Time
	txid   storage.TxID
}

// timeWithZone matches RFC 3339 and the similar formats that date(1), logs and Go print. The zone must be a numeric
// offset or a name for UTC, because other zone names are ambiguous.
var timeWithZone = regexp.MustCompile(
	`^(\d{4}-\d\d-\d\d)[T ](\d\d?:\d\d)(:\d\d(?:[.,]\d+)?)? ?(?:Z|UTC|GMT|([+-]\d\d):?(\d\d)?(?: [A-Z]+)?)$`)

// ParsePoint parses a txid, a time, or "latest". A time must include its zone, because a wrong guess would be off by
// hours.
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
	return Point{}, fmt.Errorf("%q is not a txid, latest, or a time with its zone "+
		"such as 2026-03-01T14:05:00Z or 2026-03-01T15:05+01:00", text)
}

// resolve returns the last txid that a restore to p includes, along with any warnings.
func (c catalog) resolve(ctx context.Context, p Point) (storage.TxID, []string, error) {
	switch {
	case p.latest:
		txid, err := c.resolveLatest()
		return txid, nil, err
	case p.time != nil:
		return c.txidAt(ctx, *p.time)
	}
	return p.txid, nil, nil
}

// resolveLatest returns the last txid in the backup. It returns a refusal if later transactions may have been saved.
func (c catalog) resolveLatest() (storage.TxID, error) {
	last := c.LastTxID()
	if c.MayHaveLaterEdits() {
		why := fmt.Sprintf("backup entries that are missing or cannot be read may contain transactions after txid %d, "+
			"so the latest txid is unknown", last)
		return 0, c.refuseLatest(why)
	}
	return last, nil
}

func (c catalog) refuseLatest(why string) error {
	var instead string
	if spans := c.Spans(); len(spans) > 0 {
		last := slices.MaxFunc(spans, func(a, b backup.Span) int { return cmp.Compare(a.Last, b.Last) }).Last
		instead = fmt.Sprintf(": to restore without the later transactions, use --to %d", last)
	}
	return filestore.Refusef("%s%s; %s", why, instead, c.describeRestorable())
}

// txidAt returns the txid to restore for the given time, along with any warnings. It reads up to the first operation
// with a later timestamp, and returns the last txid known to have been written by the given time. Operations between
// those two have no timestamp (a chmod, for example). They are omitted with a warning, since they may be what the user
// wants to undo.
//
// txidAt returns a refusal if the backup does not cover both sides of the given time, or if an operation to be omitted
// cannot be decoded and so could have any timestamp.
func (c catalog) txidAt(ctx context.Context, at time.Time) (storage.TxID, []string, error) {
	text := at.Format(time.RFC3339Nano)
	later := func(e *backup.Entry) bool { return e.Latest.After(at) }
	for i, run := range c.Runs {
		if !slices.ContainsFunc(run, later) && i < len(c.Runs)-1 {
			continue
		}
		b, err := c.findBoundary(ctx, run, at)
		switch {
		case err != nil:
			return 0, nil, err
		case b.lastBefore < 0 && b.firstAfter > 0 && len(b.examples) == 0:
			return 0, nil, filestore.Refusef("%s is before the backup begins, or in a gap in the backup; %s; %s",
				text, c.describeRestorable(), nameDirAdvice)
		case b.firstAfter == 0 && len(b.examples) == 0:
			return 0, nil, filestore.Refusef("the backup has no operation after %s, so it may be incomplete up to that time: "+
				"run another backup, or use --to %d, the backup's last txid", text, c.LastTxID())
		case b.firstAfter == 0 || b.anyUndecodable || b.lastBefore < 0:
			offer := c.describeRestorable()
			if c.EntriesToRestore(b.first-1) == nil {
				offer += "; " + nameDirAdvice
			}
			return 0, nil, filestore.Refusef("these operations have no timestamp, and may be before or after %s: %s; "+
				"specify the last txid to keep: %s; %s", text, b.describe(), b.describeChoices(), offer)
		case !slices.ContainsFunc(run, func(e *backup.Entry) bool { return !e.IsImage() && e.First <= b.lastBefore+1 }):
			// The txid comes from an image, and the segment after that image is missing.
			return 0, nil, filestore.Refusef("the operations after txid %d are missing, and some may be earlier than %s; %s",
				b.lastBefore, text, c.describeRestorable())
		case len(b.examples) > 0:
			warning := fmt.Sprintf("These operations have no timestamp, and are left out: %s. "+
				"To restore some of them, use --to with a txid up to %d.", b.describe(), b.firstAfter-1)
			return b.lastBefore, []string{warning}, nil
		}
		return b.lastBefore, nil, nil
	}
	return 0, nil, filestore.Refusef("no entry of the backup can be read; %s", c.describeRestorable())
}

// A timeBoundary is the position of a point in time within the edit log.
type timeBoundary struct {
	lastBefore storage.TxID // last txid known to be at or before the time, or -1
	firstAfter storage.TxID // first txid with a later timestamp, or 0
	untimedOps
}

// untimedOps summarizes the operations that have no timestamp and could be on either side of a point in time.
type untimedOps struct {
	examples       []string // txids and names of the first few operations
	count          int
	first, last    storage.TxID
	anyUndecodable bool
}

func (u untimedOps) describe() string {
	if more := u.count - len(u.examples); more > 0 {
		return fmt.Sprintf("%s and %d more up to txid %d", strings.Join(u.examples, ", "), more, u.last)
	}
	return strings.Join(u.examples, ", ")
}

func (u untimedOps) describeChoices() string {
	return fmt.Sprintf("between --to %d (keeps none of them) and --to %d (keeps all)", u.first-1, u.last)
}

func (c catalog) findBoundary(ctx context.Context, run []*backup.Entry, at time.Time) (timeBoundary, error) {
	b := timeBoundary{lastBefore: -1}
	from := 0
	for i, e := range run {
		if e.Latest.After(at) {
			break
		}
		if !e.Saved.After(at) {
			b.lastBefore = max(b.lastBefore, e.Last)
		}
		if !e.Latest.IsZero() {
			from = i
		}
	}
	var decoded editops.Op
	visit := func(o backup.Operation) bool {
		err := decoded.Decode(o.Layout, o.Op, o.Body(o.Bytes))
		switch when, timed := decoded.Time(); {
		case timed && when.After(at):
			b.firstAfter = o.TxID
		case o.TxID <= b.lastBefore:
		case timed:
			b.lastBefore = o.TxID
			b.untimedOps = untimedOps{}
		case err != nil || !o.IsSegmentMarker():
			b.count++
			b.first = cmp.Or(b.first, o.TxID)
			b.last = o.TxID
			b.anyUndecodable = b.anyUndecodable || err != nil
			if len(b.examples) < 10 {
				b.examples = append(b.examples, fmt.Sprintf("%d %s", o.TxID, editops.Name(o.Op)))
			}
		}
		return b.firstAfter == 0
	}
	for _, e := range run[from:] {
		mayContainBoundary := e.Last > b.lastBefore || e.Latest.After(at)
		if b.firstAfter == 0 && !e.IsImage() && mayContainBoundary {
			if err := c.WalkSegment(ctx, e, visit); err != nil {
				return b, err
			}
		}
	}
	return b, nil
}

// ParseTime parses a time in any format that [ParsePoint] accepts, and reports whether it succeeded.
func ParseTime(text string) (time.Time, bool) {
	if p, err := ParsePoint(text); err == nil && p.time != nil {
		return *p.time, true
	}
	return time.Time{}, false
}
