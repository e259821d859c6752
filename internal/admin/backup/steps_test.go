package backup

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestSteps(t *testing.T) {
	for _, tt := range []struct {
		origin    Origin
		want, not string
	}{
		{Origin{Release: "2.7.7"}, "hadoop-daemon.sh start namenode", "forceExit"},
		{Origin{Release: "3.5.0", AutomaticFailover: true}, "forceExit", "transitionToActive"},
		{Origin{Dirs: []string{"/new/", "/it's $x"}}, `cp -r /new/current '/it'\''s $x/current'`, "mv /new"},
	} {
		if got := fmt.Sprint(steps(tt.origin, "/new", time.Time{})); !strings.Contains(got, tt.want) || strings.Contains(got, tt.not) {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}
