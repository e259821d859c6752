package admin

import (
	"cmp"
	"context"
	"path"
	"regexp"
	"strings"

	"gojn/internal/admin/javanode"
	"gojn/jnserver/peers"
)

// JournalDir queries node n for the directory in which it stores journal j. It returns "" if the directory cannot be
// determined. The locally configured directory is not used, because the local configuration may be a client's, and each
// node may use a different directory.
func (c *Cluster) JournalDir(ctx context.Context, n Node, j peers.Journal) string {
	fromError := dirInError(n, j.ID)
	if !n.Reachable {
		return fromError
	}
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	client, err := c.findHTTP(ctx, n)
	if err != nil {
		return fromError
	}
	var bean struct{ Directory string }
	if n.Kind != Java {
		_, _ = client.Bean(ctx, "JournalNodeWriter-"+j.ID, &bean) // a Java JournalNode has no such bean
	}
	if dir := cmp.Or(bean.Directory, fromError); dir != "" {
		return dir
	}
	pages, err := javanode.ReadHTTPInfo(ctx, client)
	if err != nil {
		return ""
	}
	if all, _ := c.ConfiguredNameNodes(ctx, j); len(all) > 0 { // otherwise the nameservice may remain unknown
		j.Nameservice = all[0].Nameservice
	}
	return dirInConf(pages, n.Kind, j)
}

// dirInError extracts the journal's directory from a file path in the node's error messages, or returns "". It does not
// recognize paths that contain spaces, since they cannot be distinguished from the surrounding text.
func dirInError(n Node, jid string) string {
	text := n.Error
	if n.Health != nil {
		text += "\n" + n.Health.OpenError
	}
	file := regexp.MustCompile(`(?:^|[\s'"=(])((?:/[^\s'"/]+)*/` + regexp.QuoteMeta(jid) + `)/(?:current\b|in_use\.lock)`)
	if found := file.FindStringSubmatch(text); found != nil {
		return found[1]
	}
	return ""
}

var (
	// singleEditsDirRelease matches the Hadoop releases that do not support a separate edits directory for each
	// nameservice.
	singleEditsDirRelease = regexp.MustCompile(`^(2\.|3\.0\.[012]\b)`)
	// hadoop3OrLater matches Hadoop 3 and later. Per-nameservice edits directories are supported from 3.0.3 on.
	hadoop3OrLater = regexp.MustCompile(`^[3-9]\.`)
)

// dirInConf returns the directory of journal j according to a node's running configuration, or "" if the configuration
// is ambiguous.
func dirInConf(pages *javanode.HTTPInfo, kind Kind, j peers.Journal) string {
	const key = "dfs.journalnode.edits.dir"
	dir := pages.Conf[key].Text
	if kind == Gojn || !singleEditsDirRelease.MatchString(pages.Release) {
		supportIsCertain := kind == Gojn || hadoop3OrLater.MatchString(pages.Release)
		for name, v := range pages.Conf {
			nameservice, ok := strings.CutPrefix(name, key+".")
			if !ok || nameservice == "perm" || v.Text == pages.Conf[key].Text {
				continue
			}
			if j.Nameservice == "" {
				return ""
			}
			if nameservice != j.Nameservice {
				continue
			}
			if !supportIsCertain {
				return ""
			}
			dir = v.Text
		}
	}
	if !path.IsAbs(dir) || strings.Contains(dir, "${") {
		return ""
	}
	return path.Join(dir, j.ID)
}
