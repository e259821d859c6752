package storage_test

import (
	"testing"

	st "gojn/storage/storagetest"
)

// TestPowerCuts: a power cut at any point during a change leaves either the old or the new state. After the call returns, it always leaves
// the new state.
func TestPowerCuts(t *testing.T) { st.CoreRig.PowerCuts(t, st.CoreRig.Scenarios()) }

// TestFailingOperations: whichever file operation of a change fails, the Dir matches the disk, which is in either the old or the new state,
// and a retry completes the change.
func TestFailingOperations(t *testing.T) { st.CoreRig.FailingOperations(t, st.CoreRig.Scenarios()) }
