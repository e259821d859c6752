package hacluster

import (
	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/harness"
)

// A Mix is a quorum of both gojn and Java JournalNodes.
type Mix struct {
	Name     string // "<number of gojn nodes>+<number of Java nodes>"
	Journals []hadoop.Kind
}

// Mixes returns the two mixed quorums. In the scenarios, the third and first nodes download missed edits from the
// second, so Java downloads from gojn in one quorum and gojn from Java in the other.
func Mixes() []Mix {
	return []Mix{
		{"1+2", []hadoop.Kind{hadoop.Java, harness.KindUnderTest(), hadoop.Java}},
		{"2+1", []hadoop.Kind{harness.KindUnderTest(), hadoop.Java, harness.KindUnderTest()}},
	}
}
