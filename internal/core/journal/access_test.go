package journal_test

import (
	"cmp"
	"testing"

	"gojn/internal/core/journal"
)

// TestRefreshSeesARepairedFile: a small file that an operator has repaired ends its fault without a call from a NameNode.
func TestRefreshSeesARepairedFile(t *testing.T) {
	for _, name := range []string{"last-promised-epoch", "last-writer-epoch", "committed-txid"} {
		mem, file := smallFileDisk(t), currentDir+"/"+name
		good := readFrom(t, mem, file)
		writeTo(t, mem, file, []byte("bad"))
		j := journal.AccessOf(openJournal(t, newEnv(mem, noFetch)))
		fault := func() error { return cmp.Or(j.Published().EpochErr, j.Published().CommittedErr) }
		if fault() == nil {
			t.Fatalf("%s: the damage is not found", name)
		}
		writeTo(t, mem, file, good)
		j.Hold(j.Refresh)
		if err := fault(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
