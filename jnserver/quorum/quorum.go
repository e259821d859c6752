package quorum

// Majority returns the number of nodes that a writer needs in a cluster of the given size.
func Majority(nodes int) int { return nodes/2 + 1 }

// A Verdict is the result of a rule: Yes, No, or Unknown if the nodes' responses are not sufficient to decide.
type Verdict int

const (
	// Unknown means that more responses, or later responses, are needed.
	Unknown Verdict = iota
	// Yes means that the responses prove that the condition holds.
	Yes
	// No means that at least one response contradicts the condition.
	No
)

func (v Verdict) String() string { return [...]string{"not known yet", "yes", "no"}[v] }

// VerdictOf converts a bool to Yes or No.
func VerdictOf(yes bool) Verdict {
	if yes {
		return Yes
	}
	return No
}
