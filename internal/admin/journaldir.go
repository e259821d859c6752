package admin

import (
	"cmp"
	"context"
	"path"
	"regexp"
	"strings"

	"gojn/internal/admin/javanode"
	"gojn/internal/cluster/peers"
)

// JournalDir asks a node for the directory of a journal on its machine; "" if it does not tell. The site files at hand do not count: they
// may be a client's, and the nodes may differ.
func (c *Cluster) JournalDir(ctx context.Context, n Node, j peers.Journal) string {
	named := dirInError(n, j.ID)
	if !n.Reachable {
		return named
	}
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	client, err := c.findHTTP(ctx, n)
	if err != nil {
		return named
	}
	var bean struct{ Directory string }
	if n.Kind != Java {
		_, _ = client.Bean(ctx, "JournalNodeWriter-"+j.ID, &bean) // an earlier gojn does not name it there
	}
	if dir := cmp.Or(bean.Directory, named); dir != "" {
		return dir
	}
	pages, err := javanode.ReadPages(ctx, client)
	if err != nil {
		return ""
	}
	if all, _ := c.ConfiguredNameNodes(j); len(all) > 0 { // else the nameservice may stay unknown
		j.Nameservice = all[0].Nameservice
	}
	return dirInConf(pages, n.Kind, j)
}

// dirInError is the directory of a journal's file that a node's errors name. One with a space cannot be told from the words around it.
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
	// oneEditsDir matches the releases of Hadoop in which a nameservice cannot have an edits directory of its own, ownEditsDir later ones.
	oneEditsDir = regexp.MustCompile(`^(2\.|3\.0\.[012]\b)`)
	ownEditsDir = regexp.MustCompile(`^[3-9]\.`)
)

// dirInConf is the directory of a journal by a node's own configuration, "" if that leaves a doubt.
func dirInConf(pages *javanode.Pages, kind Kind, j peers.Journal) string {
	const key = "dfs.journalnode.edits.dir"
	dir := pages.Conf[key].Text
	if kind == Gojn || !oneEditsDir.MatchString(pages.Release) {
		for name, v := range pages.Conf {
			switch nameservice, ok := strings.CutPrefix(name, key+"."); {
			case !ok || nameservice == "perm" || v.Text == pages.Conf[key].Text:
			case j.Nameservice == "", nameservice == j.Nameservice && kind != Gojn && !ownEditsDir.MatchString(pages.Release):
				return ""
			case nameservice == j.Nameservice:
				dir = v.Text
			}
		}
	}
	if !path.IsAbs(dir) || strings.Contains(dir, "${") {
		return ""
	}
	return path.Join(dir, j.ID)
}
