//go:build !race

package storagetest

// Sampled is the step from one operation to the next where each is failed in turn.
const Sampled = 1
