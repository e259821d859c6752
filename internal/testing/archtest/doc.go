// Package archtest tests the module's architecture, such as its floors of imports and which code may advise a risky step. It
// also checks that the manual's links and references to the source are valid.
package archtest
