package properties

import "fmt"

// The limits hold for a file with all that it includes. A text counts each time that a variable stands for it, so that a few values cannot
// multiply each other.
const (
	maxText  = 2 * maxFileSize
	maxDepth = 100
	// valueCost is added for each value, which takes time and memory even if it is empty.
	valueCost = 16
)

// budget is how much of the limits a file has used.
type budget struct {
	spent int
	err   error
}

// spend counts a text that is to be read at some depth of variables or included files, and reports whether that is allowed.
func (b *budget) spend(text string, depth int) bool {
	b.spent += len(text) + valueCost
	switch {
	case b.err != nil:
	case depth > maxDepth:
		b.err = fmt.Errorf("variables or included files refer to each other in a circle, or more than %d deep", maxDepth)
	case b.spent > maxText:
		b.err = fmt.Errorf("its values expand to more than %d MiB", maxText>>20)
	}
	return b.err == nil
}
