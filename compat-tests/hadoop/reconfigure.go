package hadoop

import (
	"context"
	"errors"
	"fmt"
	"os"
)

// AllNameNodes returns the HA pair, followed by the observer if there is one.
func (c *Cluster) AllNameNodes() []*NameNode {
	all := c.NameNodes[:]
	if c.Observer != nil {
		all = append(all[:2:2], c.Observer)
	}
	return all
}

// Reconfigure adds properties to the NameNodes' configuration. They take effect at the next start.
func (c *Cluster) Reconfigure(more Properties) error {
	c.options.NameNodes = c.options.NameNodes.With(more)
	return c.ConfigureHA()
}

// BecomeObserver transitions nn3, which must be a running standby, to observer.
func (c *Cluster) BecomeObserver(ctx context.Context) error {
	if _, err := c.HAAdmin(ctx, "-transitionToObserver", c.Observer.ID); err != nil {
		return fmt.Errorf("make %s an observer: %w", c.Observer.ID, err)
	}
	return c.Observer.WaitState(ctx, "observer")
}

// StartNameNodes copies nn1's directory to the other NameNodes and starts all of them concurrently. nn1 must have been
// formatted but never started.
func (c *Cluster) StartNameNodes(ctx context.Context) error {
	all := c.AllNameNodes()
	for _, n := range all[1:] {
		if err := errors.Join(os.CopyFS(n.nameDir, os.DirFS(all[0].nameDir)), c.GiveToDaemons(n.nameDir)); err != nil {
			return fmt.Errorf("copy the directory of %s: %w", all[0].ID, err)
		}
	}
	return runConcurrently(len(all), func(i int) error { return all[i].Start(ctx) })
}

// UseRelease switches the NameNodes and tools to another release at their next start. JournalNodes are not affected.
func (c *Cluster) UseRelease(install *Installation) {
	site := *c.Site
	site.Install = install
	c.Site = &site
	for _, n := range c.AllNameNodes() {
		n.site = c.Site
	}
}

// Properties returns the configuration shared by NameNodes and clients. In production, JournalNodes share it too.
func (c *Cluster) Properties() Properties { return c.base.With(c.haConf, c.options.NameNodes) }

// ListJournals sets dfs.namenode.shared.edits.dir to the first n JournalNodes. NameNodes and tools pick up the change
// at their next start.
func (c *Cluster) ListJournals(n int) error {
	c.options.NameNodes = c.options.NameNodes.With(c.sharedEdits(c.Journals[:n]))
	return c.ConfigureHA()
}
