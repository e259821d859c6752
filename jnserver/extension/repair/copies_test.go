package repair_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"gojn/jnserver/extension/repair"
	"gojn/jnserver/journal"
	jt "gojn/jnserver/journal/journaltest"
	"gojn/jnserver/quorum"
	"gojn/storage"
	"gojn/storage/vfs/memfs"
)

// finalizedOn is a fake repair.Holders in which the given number of other nodes have finalized every segment.
type finalizedOn struct{ others, nodes int }

func (f finalizedOn) Holders(context.Context, string, storage.StorageInfo, storage.TxID) ([]quorum.Holder, int, error) {
	return slices.Repeat([]quorum.Holder{{Finalized: true}}, f.others), f.nodes, nil
}

func (finalizedOn) Holder(context.Context, string, string, storage.TxID) (quorum.Holder, error) {
	return quorum.Holder{}, errors.ErrUnsupported
}

// TestNeededToFinalize: a node is needed until a majority has finalized the segment without it, unless it does not know
// the other nodes.
func TestNeededToFinalize(t *testing.T) {
	var access journal.Access
	env := jt.NewEnv(memfs.New(), nil)
	env.Add = func(a journal.Access) journal.Extensions { access = a; return journal.Extensions{} }
	jt.Open(t, env)
	for answers, want := range map[finalizedOn]bool{{1, 3}: true, {2, 3}: false, {0, 0}: false} {
		if got := repair.New(access, storage.Access{}, nil, nil, answers).NeededToFinalize(t.Context(), 1); got != want {
			t.Errorf("%+v: needed %t", answers, got)
		}
	}
}
