//go:build race

package storagetest

// Sampled is the stride for tests that fail each disk operation in turn. Those tests are not concurrent and are slow
// under the race detector, so they try only a sample of the operations.
const Sampled = 7
