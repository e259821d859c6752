// Package compat names the releases of Hadoop between whose behaviours a node chooses.
package compat

// Release is the Hadoop release whose rules apply where releases differ (gojn.compat.release).
type Release uint8

// The releases that stand for others, which agree with them in all that a JournalNode does.
const (
	Hadoop34 Release = iota // 3.3 and later
	Hadoop27                // 2.x
	Hadoop31                // 3.0 to 3.2: as 3.4, except that /getJournal has a filter of its own, as in 2.7
)

func (r Release) String() string {
	return map[Release]string{Hadoop34: "3.4", Hadoop27: "2.7", Hadoop31: "3.1"}[r]
}
