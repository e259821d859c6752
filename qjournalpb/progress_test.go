package qjournalpb

import "testing"

// TestProgress: what was added is read again, also if it is 0; the answer of an older gojn says nothing.
func TestProgress(t *testing.T) {
	m := &GetJournalStateResponseProto{}
	SetWriting(m, true)
	if _, _, known := Progress(m); known {
		t.Error("known without being added")
	}
	SetProgress(m, 0, 600)
	if writer, last, known := Progress(m); writer != 0 || last != 600 || !known {
		t.Errorf("writer %d, last %d, known %t", writer, last, known)
	}
}
