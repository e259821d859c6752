package hadoop

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// WithArchive returns a copy of the installation that uses a class data sharing archive, which it creates on first use.
// The tests start thousands of JVMs, and each would otherwise load and verify the same classes. A JVM ignores an
// archive that was built from other jars or by another JDK.
func (i *Installation) WithArchive(ctx context.Context) (*Installation, error) {
	dir := i.dir + "-archive"
	err := ensureCached(i.cache, dir, func() bool { return exists(dir) }, func(tmp string) error {
		classes, err := i.loadedClasses(ctx)
		if err != nil {
			return err
		}
		list := filepath.Join(tmp, "classes.txt")
		if err := os.WriteFile(list, []byte(classes), 0o644); err != nil {
			return err
		}
		dump := exec.CommandContext(ctx, i.Tool("java"), "-Xshare:dump", "-Xmx512m", "-XX:SharedClassListFile="+list,
			"-XX:SharedArchiveFile="+filepath.Join(tmp, "classes.jsa"), "-cp", i.jars())
		if out, err := dump.CombinedOutput(); err != nil {
			return fmt.Errorf("%w\n%s", err, out)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("archive the classes of %s: %w", i.Release.Version, err)
	}
	with := *i
	with.sharing = []string{"-XX:SharedArchiveFile=" + filepath.Join(dir, "classes.jsa"), "-Xlog:cds=off"}
	return &with, nil
}

// loadedClasses runs a small cluster and returns the list of classes that its JVMs loaded.
func (i *Installation) loadedClasses(ctx context.Context) (string, error) {
	dir, err := os.MkdirTemp("", "gojn-classes-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	listing := *i
	listing.sharing = []string{"-XX:DumpLoadedClassList=" + filepath.Join(dir, "%p.classes")}
	if err := listing.runSampleCluster(ctx, dir); err != nil {
		return "", err
	}
	lists, _ := filepath.Glob(filepath.Join(dir, "*.classes"))
	var all strings.Builder
	seen := map[string]bool{}
	for _, name := range lists {
		text, err := os.ReadFile(name)
		if err != nil {
			return "", err
		}
		for line := range strings.Lines(string(text)) {
			// Killing a JVM may truncate the last line. Newer JDKs append an ID to each class.
			if class, _, _ := strings.Cut(strings.TrimSpace(line), " id: "); strings.HasSuffix(line, "\n") && !seen[class] {
				seen[class] = true
				all.WriteString(class + "\n")
			}
		}
	}
	return all.String(), nil
}

func (i *Installation) runSampleCluster(ctx context.Context, dir string) error {
	site, err := NewSite(dir, i)
	if err != nil {
		return err
	}
	defer site.Close()
	c, err := site.Cluster(ClusterOptions{Journals: []Kind{Java}})
	if err != nil {
		return err
	}
	if err := c.StartJournals(ctx); err != nil {
		return err
	}
	n := c.NameNodes[0]
	if _, err := n.Run(ctx, "-format", "-nonInteractive"); err != nil {
		return err
	}
	if err := n.Start(ctx); err != nil {
		return err
	}
	if _, err := c.HAAdmin(ctx, "-transitionToActive", "--forceactive", n.ID); err != nil {
		return err
	}
	if err := c.StartDataNode(ctx, n); err != nil {
		return err
	}
	_, err = c.DFSAdmin(ctx, "-rollEdits")
	return err
}
