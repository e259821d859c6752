//go:build !race

package storagetest

// Sampled is the stride for tests that fail each disk operation in turn.
const Sampled = 1
