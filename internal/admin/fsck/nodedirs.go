package fsck

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/admin"
)

// repairOnNode matches what commandOn makes of a repair of onNode.
var repairOnNode = regexp.MustCompile(`'journalnode (fsck --repair(?: --went-back)?) ` + onNode + `'`)

// nameDirs replaces onNode in the next steps by the directory that the finding's node reports, if it reports one.
func (c *nodeCheck) nameDirs(ctx context.Context, q admin.Quorum, r Report) {
	for _, n := range q.Nodes {
		needsDir := func(f Finding) bool { return f.Where == n.Address && strings.Contains(f.Next, onNode) }
		if !slices.ContainsFunc(r.Findings, needsDir) {
			continue
		}
		dir := c.cluster.JournalDir(ctx, n, q.Journal)
		for i, f := range r.Findings {
			if dir != "" && needsDir(f) {
				r.Findings[i].Next = repairOnNode.ReplaceAllStringFunc(f.Next, func(command string) string {
					return commandOn(repairOnNode.FindStringSubmatch(command)[1], dir)
				})
			}
		}
	}
}
