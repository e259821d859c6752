package authorize

import "testing"

// TestOtherSource: without id, the files are believed only if they are all that there is.
func TestOtherSource(t *testing.T) {
	for text, want := range map[string]string{
		"": "",
		"passwd: files systemd\ngroup: files [SUCCESS=merge] systemd # sss\nhosts: files dns": "",
		"passwd: files\n group:\tcompat sss":                                                  "sss",
	} {
		if got := otherSource(text, func(string) string { return "" }); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
	if groups, err := fileGroups(t.Context(), "no-such-user"); err != nil || groups != nil {
		t.Errorf("an unknown user: %q, %v", groups, err)
	}
}
