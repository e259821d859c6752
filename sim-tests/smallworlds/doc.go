// Package smallworlds tries every order of the calls that two rival NameNodes and a former writer make to three journals in memory.
// It has only tests.
//
// The simulation samples long histories of whole nodes. Here the histories are short and the nodes are bare journals, so that all
// can be tried. What a node does is a function of its state and its input, and is computed once, by the product's code. The search
// then only puts those steps together, and visits each state of the three nodes once, whichever node has which part.
//
//	worlds_test.go       the worlds: where they begin, and what may happen in them
//	search_test.go       the search, and the NameNodes
//	key_test.go          when two states of all three are the same
//	report_test.go       a history in words
//	rules_test.go        what must hold
//	goal_test.go         where a further recovery must succeed
//	steps_test.go        a node's states, and the steps between them
//	node_test.go         a running journal, whose questions to other nodes wait for their answers
//	files_test.go        the bytes of segments, and their damage
//	fingerprint_test.go  when two states of a node are the same
package smallworlds
