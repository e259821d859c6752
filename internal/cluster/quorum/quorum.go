// Package quorum has the rules between the JournalNodes of a journal, as functions of what the nodes have answered. It has no
// socket, no disk and no clock. The node, the commands, the page and the metrics all decide by these, and
// docs/internals/durability.md has why each is safe.
package quorum

// Majority is how many of so many nodes a writer needs.
func Majority(nodes int) int { return nodes/2 + 1 }

// Verdict is the result of a rule. Too few answers are a result of their own: neither a yes nor a no.
type Verdict int

const (
	// Unknown means that more answers, or later ones, may decide it.
	Unknown Verdict = iota
	// Yes means that the answers prove it.
	Yes
	// No means that an answer speaks against it.
	No
)

func (v Verdict) String() string { return [...]string{"not known yet", "yes", "no"}[v] }

// Is is the verdict on what is known.
func Is(yes bool) Verdict {
	if yes {
		return Yes
	}
	return No
}
