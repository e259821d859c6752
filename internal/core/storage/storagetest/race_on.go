//go:build race

package storagetest

// Sampled: nothing runs at the same time in those tests, and the race detector makes files in memory slow.
const Sampled = 7
