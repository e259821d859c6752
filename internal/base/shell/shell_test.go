package shell

import (
	"os/exec"
	"testing"
)

func TestQuote(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Skip(err)
	}
	for _, text := range []string{"/data/journal", "/data/disk 1", "it's", "$HOME;*", "", "a\nb\\'", "\xff"} {
		out, err := exec.CommandContext(t.Context(), bash, "-c", "printf '<%s>' "+Quote(text)).Output()
		if err != nil || string(out) != "<"+text+">" {
			t.Errorf("bash reads %s as %s, %v", Quote(text), out, err)
		}
	}
}

func TestCite(t *testing.T) {
	for command, want := range map[string]string{"ls /a": "'ls /a'", "ls '/a b'": `"ls '/a b'"`} {
		if got := Cite(command); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
