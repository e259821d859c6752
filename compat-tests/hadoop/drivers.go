package hadoop

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// ViewEdits runs Hadoop's OfflineEditsViewer (hdfs oev -p XML) on each file and returns the paths of its outputs, in
// the same order. One JVM reads them all.
func (s *Site) ViewEdits(ctx context.Context, files []string) ([]string, error) {
	drivers, err := s.Install.drivers(ctx)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(filepath.Join(s.Dir, "tmp"), "oev")
	if err != nil {
		return nil, err
	}
	var args, outputs []string
	for i, file := range files {
		outputs = append(outputs, filepath.Join(dir, fmt.Sprintf("%d.xml", i)))
		args = append(args, file, outputs[i])
	}
	_, err = s.run(ctx, "oev", javaCommand{heap: "256m", class: "ViewEdits", args: args}, drivers)
	return outputs, err
}

// JournalWriter starts java/JournalWriter.java, which writes to the JournalNodes through the release's
// QuorumJournalManager. Each map in files holds extra files for its configuration directory, keyed by name.
func (s *Site) JournalWriter(
	ctx context.Context, name string, journals []*JournalNode, files ...map[string]string,
) (*Interactive, error) {
	conf := filepath.Join(s.Dir, name+"-conf")
	properties := Properties{"hadoop.tmp.dir": filepath.Join(s.Dir, "tmp")}
	if err := properties.With(s.Realm.nameNodeConf()).write(conf); err != nil {
		return nil, err
	}
	for _, list := range files {
		for file, text := range list {
			if err := os.WriteFile(filepath.Join(conf, file), []byte(text), 0o644); err != nil {
				return nil, err
			}
		}
	}
	return s.startDriver(ctx, name, "org.apache.hadoop.hdfs.server.namenode.JournalWriter", conf, quorumURI(journals, JournalID))
}

// Driver compiles the *.java files in the root of sources, and starts class with the given JVM flags and configuration.
// It lets other packages supply their own Java drivers.
func (s *Site) Driver(
	ctx context.Context, name, class string, sources fs.FS, flags []string, properties Properties, args ...string,
) (*Interactive, error) {
	classes, err := s.Install.compile(ctx, sources)
	if err != nil {
		return nil, err
	}
	conf := filepath.Join(s.Dir, name+"-conf")
	if err := properties.With(Properties{"hadoop.tmp.dir": filepath.Join(s.Dir, "tmp")}, s.Realm.nameNodeConf()).write(conf); err != nil {
		return nil, err
	}
	return s.startInteractive(name, javaCommand{conf: conf, flags: flags, class: class, args: args}, classes)
}
