// Package smallworlds is a model checker for recovery. It tries every order in which the calls of two competing NameNodes
// and a former writer can reach three in-memory journals. The package contains only tests.
//
// The simulation in the parent directory samples long histories on complete JournalNodes. Here the histories are short
// and the nodes are bare journals, which makes an exhaustive search possible. A node's transition depends only on its
// state and its input, so the product's code computes each transition once. The search combines the cached transitions
// and visits each global state once, treating permutations of the nodes as equal.
//
//	worlds_test.go       the worlds: their initial states and permitted faults
//	search_test.go       the search and the NameNode model
//	key_test.go          equivalence of global states
//	report_test.go       formatting of counterexamples
//	rules_test.go        safety rules
//	goal_test.go         liveness: the states in which a further recovery must succeed
//	steps_test.go        the cache of node states and transitions
//	node_test.go         a running journal whose calls are suspended while they query peers
//	files_test.go        encoding and corruption of segment files
//	fingerprint_test.go  equivalence of node states
package smallworlds
