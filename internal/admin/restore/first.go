package restore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/admin"
	"gojn/internal/admin/backup"
	"gojn/internal/admin/backup/filestore"
)

// A firstNameNode is the NameNode that gets the restored directory. If id is empty, the script takes the first in its host's site files.
type firstNameNode struct{ id, text string }

func unknownFirstNameNode(nameservice string) firstNameNode {
	return firstNameNode{text: "the first NameNode in dfs.ha.namenodes." + nameservice}
}

// chooseFirst takes the nameservice and the first NameNode from the present site files, if they list the NameNodes. The backup's may be
// outdated. It is the NameNode that dfs.ha.namenode.id names, or else the one on this host, or else the first in the list.
func (s *script) chooseFirst(ctx context.Context, from backup.Source) error {
	all, _ := from.Cluster.ConfiguredNameNodes(ctx, from.Journal) // A JournalNode's site files need not list NameNodes.
	id := (&admin.Site{Conf: from.Cluster.Conf}).Get("dfs.ha.namenode.id")
	if len(all) == 0 || all[0].ID == "" {
		if id != "" {
			s.first = firstNameNode{id, id}
		}
		return nil
	}
	first, isLocal := from.Cluster.LocalNameNode(ctx, from.Journal)
	if !isLocal {
		at := slices.IndexFunc(all, func(n admin.NameNode) bool { return id == "" || n.ID == id })
		if at < 0 {
			site := &admin.Site{Conf: from.Cluster.Conf}
			return filestore.Refusef("dfs.ha.namenode.id is %s, which is no NameNode of %s: choose one of %s with -D dfs.ha.namenode.id=ID",
				id, all[0].Nameservice, strings.Join(site.NameNodeIDs(all[0].Nameservice), ", "))
		}
		first = all[at]
	}
	s.nameservice = first.Nameservice
	s.first = firstNameNode{first.ID, fmt.Sprintf("%s (%s)", first.ID, first.Host())}
	return nil
}
