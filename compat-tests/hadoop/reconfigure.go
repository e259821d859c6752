package hadoop

import (
	"context"
	"fmt"
	"os"
)

// AllNameNodes is the pair and, if there is one, the observer.
func (c *Cluster) AllNameNodes() []*NameNode {
	all := c.NameNodes[:]
	if c.Observer != nil {
		all = append(all[:2:2], c.Observer)
	}
	return all
}

// Reconfigure adds keys to the NameNodes' configurations, for their next start.
func (c *Cluster) Reconfigure(more Properties) error {
	c.options.NameNodes = c.options.NameNodes.With(more)
	return c.ConfigureHA()
}

// BecomeObserver makes the started nn3, a standby, an observer.
func (c *Cluster) BecomeObserver(ctx context.Context) error {
	if _, err := c.HAAdmin(ctx, "-transitionToObserver", c.Observer.ID); err != nil {
		return fmt.Errorf("make %s an observer: %w", c.Observer.ID, err)
	}
	return c.Observer.WaitState(ctx, "observer")
}

// StartNameNodes starts all NameNodes at the same time, each with what nn1, which was formatted and never started,
// has in its directory.
func (c *Cluster) StartNameNodes(ctx context.Context) error {
	all := c.AllNameNodes()
	for _, n := range all[1:] {
		if err := os.CopyFS(n.name, os.DirFS(all[0].name)); err != nil {
			return fmt.Errorf("copy the directory of %s: %w", all[0].ID, err)
		}
	}
	return together(len(all), func(i int) error { return all[i].Start(ctx) })
}

// UseRelease makes the NameNodes and the tools those of another release, from their next start on. JournalNodes stay what
// they are.
func (c *Cluster) UseRelease(install *Installation) {
	site := *c.Site
	site.Install = install
	c.Site = &site
	for _, n := range c.AllNameNodes() {
		n.site = c.Site
	}
}

// Properties is the whole configuration of the cluster, as NameNodes, clients and, on a real machine, JournalNodes share it.
func (c *Cluster) Properties() Properties { return c.base.With(c.highlyAvail, c.options.NameNodes) }

// ListJournals makes the first n JournalNodes those that NameNodes and tools know (dfs.namenode.shared.edits.dir), each from its
// next start on.
func (c *Cluster) ListJournals(n int) error {
	c.options.NameNodes = c.options.NameNodes.With(c.sharedEdits(c.Journals[:n]))
	return c.ConfigureHA()
}
