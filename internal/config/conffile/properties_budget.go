package conffile

import "fmt"

// These limits apply to a file together with all files that it includes. A variable's value is counted each time it is
// substituted, so that a few values cannot expand exponentially.
const (
	maxExpandedBytes  = 2 * maxFileSize
	maxExpansionDepth = 100
	// valueCost is a fixed charge per value, because even an empty value takes time and memory.
	valueCost = 16
)

// A budget tracks how much text has been processed for a file, and records an error when a limit is first exceeded.
type budget struct {
	spent int
	err   error
}

// spend charges text, found at the given nesting depth, to the budget. It reports whether all limits are still met.
func (b *budget) spend(text string, depth int) bool {
	b.spent += len(text) + valueCost
	switch {
	case b.err != nil:
	case depth > maxExpansionDepth:
		b.err = fmt.Errorf("variables or included files have a circular reference, or are nested more than %d deep", maxExpansionDepth)
	case b.spent > maxExpandedBytes:
		b.err = fmt.Errorf("the file's values expand to more than %d MiB", maxExpandedBytes>>20)
	}
	return b.err == nil
}
