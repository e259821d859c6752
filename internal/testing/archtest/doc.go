// Package archtest holds tests on the structure of the whole module, and on what the manual says of it.
package archtest
