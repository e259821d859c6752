package storage_test

import (
	"fmt"
	"strings"
	"testing"

	"gojn/storage"
)

func TestFindOverlap(t *testing.T) {
	const writing = 8
	for names, want := range map[string]string{
		"1-7 8-13":              "",
		"1-7 inprogress_8":      "",
		"1-9 inprogress_9":      "",
		"inprogress_8 8-13":     "",
		"1-2 3-8 8-13":          "3-8 8-8",
		"1-9 inprogress_8":      "1-9 8-9",
		"1-20 inprogress_3 5-6": "1-20 5-20",
	} {
		var segs []storage.Segment
		for name := range strings.FieldsSeq(names) {
			s, _ := storage.ParseSegmentName("edits_" + name)
			segs = append(segs, s)
		}
		got := ""
		if o := storage.FindOverlap(segs, writing); o != nil {
			got = fmt.Sprint(o.Ranges())
		}
		if got != want {
			t.Errorf("%s: %q, want %q", names, got, want)
		}
	}
}
