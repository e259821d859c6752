package daemon

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"gojn/internal/config/hadoopconf"
)

// siteFiles watches the configuration files. Only one goroutine may call changed and markSeen.
type siteFiles struct {
	options     hadoopconf.Options
	inUse, last map[string]string // sizes and times: of the files in use, and as they were seen last
	needed      []string          // what the configuration consists of, with the files that it includes
	// applied stands in for files that can no longer be read, until an explicit reload. An ACL that is lost would mean *, and a
	// directory may merely not be mounted.
	applied atomic.Pointer[hadoopconf.Contents]
}

func newSiteFiles(o hadoopconf.Options) *siteFiles {
	f := &siteFiles{options: o}
	f.applied.Store(&hadoopconf.Contents{})
	f.applied.Store(&f.look().Contents)
	f.inUse = f.last
	return f
}

// read reads the configuration. Only an explicit reload takes a missing file for removed.
func (f *siteFiles) read(explicit bool) *hadoopconf.Reading {
	if explicit {
		return hadoopconf.ReadFiles(f.options, nil)
	}
	return hadoopconf.ReadFiles(f.options, *f.applied.Load())
}

// look finds out which files are needed now. While the files have a mistake, those that were needed before still are.
func (f *siteFiles) look() *hadoopconf.Reading {
	r := f.read(false)
	needed := r.Needed
	if r.Err != nil {
		needed = slices.Concat(needed, f.options.Files, f.needed)
	}
	slices.Sort(needed)
	f.needed = slices.Compact(needed)
	f.last = statSiteFiles(f.options, f.needed)
	return r
}

// changed reports a change once the files were the same twice, so that none is read while it is being written.
func (f *siteFiles) changed() bool {
	now := statSiteFiles(f.options, f.needed)
	if !maps.Equal(now, f.last) {
		f.look()
		return false
	}
	changed := !maps.Equal(now, f.inUse)
	f.inUse = now
	return changed
}

// markSeen keeps changed from reporting the files as they are now.
func (f *siteFiles) markSeen() {
	f.look()
	f.inUse = f.last
}

// statSiteFiles returns the size and time of the needed files and of all XML files of the configuration directory.
func statSiteFiles(o hadoopconf.Options, needed []string) map[string]string {
	names := slices.Clone(needed)
	if o.ConfDir != "" {
		entries, _ := os.ReadDir(o.ConfDir) // nil if it cannot be read
		for _, e := range entries {
			if filepath.Ext(e.Name()) == ".xml" {
				names = append(names, filepath.Join(o.ConfDir, e.Name()))
			}
		}
	}
	files := map[string]string{}
	for _, name := range names {
		if info, err := os.Stat(name); err == nil { // follows links, which Kubernetes replaces
			files[name] = fmt.Sprint(info.Size(), info.ModTime().UnixNano())
		}
	}
	return files
}
