package authorize

import (
	"errors"
	"time"

	"gojn/internal/config/hadoopconf"
)

// staleFactor: groups that cannot be looked up again hold for this many times the cache time (Java Groups, expireAfterWrite).
const staleFactor = 10

// membership is the result of a look-up in all sources. The zero value is that of a user who was never looked up.
type membership struct {
	bySource []finding
	groups   []string
	err      error     // why the user may have more groups
	due      time.Time // from then on the user is looked up again
	expires  time.Time // until then the groups may be used during a look-up; zero if there are none, or after an error
	reloaded bool      // the configuration was reloaded since
}

// finding is what one source has said last.
type finding struct {
	groups  []string
	expires time.Time
}

// refreshed asks the sources in turn (Java CompositeGroupsMapping): all of them if they are combined, and otherwise up to the first that
// knows groups or might have. A source that fails keeps its earlier groups until they expire, so that an outage neither refuses a NameNode
// nor lifts a block.
func (m membership) refreshed(conf hadoopconf.GroupMapping, ask func(source int) ([]string, error)) (next membership) {
	keep := conf.CacheTime
	for i := range conf.Sources {
		groups, err := ask(i)
		found := finding{groups, time.Now().Add(staleFactor * conf.CacheTime)}
		switch {
		case err == nil:
		case m.holdsAfter(i, err):
			found, keep = m.bySource[i], min(keep, conf.NegativeCacheTime)
		case !errors.As(err, &outage{}):
			next.err = errors.Join(next.err, err)
		}
		next.bySource, next.groups = append(next.bySource, found), append(next.groups, found.groups...)
		if len(found.groups) > 0 && (next.expires.IsZero() || found.expires.Before(next.expires)) {
			next.expires = found.expires
		}
		if !conf.Combined && (len(next.groups) > 0 || next.err != nil) {
			break
		}
	}
	if next.err != nil || len(next.groups) == 0 {
		next.due, next.expires = time.Now().Add(conf.NegativeCacheTime), time.Time{}
		return next
	}
	next.due = time.Now().Add(min(keep, time.Until(next.expires)))
	return next
}

// holdsAfter reports whether what a source has said still counts after its look-up has failed with err.
func (m membership) holdsAfter(source int, err error) bool {
	switch {
	case source >= len(m.bySource) || !time.Now().Before(m.bySource[source].expires):
		return false
	case m.reloaded && errors.Is(err, errUnknownUser): // a reload is the operator's way to be rid of a deleted user
		return false
	case len(m.bySource[source].groups) == 0: // the error must not void the groups from other sources; an outage does not
		return time.Now().Before(m.expires) && !errors.As(err, &outage{})
	}
	return true
}
