package daemon

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/access"
)

// siteFilesInterval is how often the configuration files are checked for changes.
const siteFilesInterval = 4 * time.Second

// reloadOn reads the configuration again for each SIGHUP and Reload, and when a tick finds that its files have changed. It also
// takes the requests of AllowVote, and returns when hangups is closed.
func (d *Daemon) reloadOn(hangups <-chan os.Signal, ticks <-chan time.Time, o hadoopconf.Options, log *slog.Logger) {
	defer answerLocally("reload", func(io.Reader) error { return d.reload("journalnode reload", o, log) }, log)()
	defer answerLocally("allow-vote", d.allowVote, log)()
	defer answerLocally("allow-gap", func(request io.Reader) error { return d.allowGap(request, log) }, log)()
	files := newSiteFiles(o)
	for {
		select {
		case _, more := <-hangups:
			if !more {
				return
			}
			files = newSiteFiles(o)
			_ = d.reload("SIGHUP", o, log) // it is logged
		case <-ticks:
			if files.changed(o) {
				_ = d.reload("the site files have changed", o, log)
			}
		}
	}
}

// reload applies access lists and key stores for new connections. Those with an error stay as they were. All other keys need a
// restart.
func (d *Daemon) reload(why string, o hadoopconf.Options, log *slog.Logger) (failed error) {
	d.reloading.Lock()
	defer d.reloading.Unlock()
	settings, err := ReadSettings(o)
	if err != nil {
		log.Error(why+": the configuration cannot be used: key stores and access lists stay as they were", "error", err)
		return fmt.Errorf("key stores and access lists stay as they were: %w", err)
	}
	var done []string
	for _, part := range []struct {
		name   string
		reload func(*hadoopconf.JournalNode) error
	}{
		{"access lists", d.access.Reload}, {"the server's key stores", d.reloadServerTLS},
		{"the client's key stores", func(s *hadoopconf.JournalNode) error { return d.clientTLS.Reload(s.HTTPSClient) }},
	} {
		if err := part.reload(settings); err != nil {
			log.Error(why+": "+part.name+" stay as they were", "error", err)
			failed = errors.Join(failed, fmt.Errorf("%s stay as they were: %w", part.name, err))
		} else {
			done = append(done, part.name)
		}
	}
	if len(done) > 0 {
		log.Info(why + ": " + strings.Join(done, ", ") + " are up to date")
	}
	return failed
}

func (d *Daemon) reloadServerTLS(s *hadoopconf.JournalNode) error {
	if (d.serverTLS != nil) != s.HTTPPolicy.HTTPS() {
		return access.NeedsRestart("dfs.http.policy")
	}
	if d.serverTLS == nil {
		return nil
	}
	return d.serverTLS.Reload(s.HTTPS)
}

// siteFiles watches the configuration files.
type siteFiles struct {
	inUse, last map[string]string // sizes and times: of the files in use, and as they were seen last
	needed      []string          // what the configuration consists of, with the files that it includes
}

func newSiteFiles(o hadoopconf.Options) siteFiles {
	var f siteFiles
	f.look(o)
	f.inUse = f.last
	return f
}

// look finds out which files are needed now. While the files have a mistake, those that were needed before still are.
func (f *siteFiles) look(o hadoopconf.Options) {
	needed, complete := hadoopconf.NeededFiles(o)
	if !complete {
		needed = slices.Concat(needed, o.Files, f.needed)
	}
	slices.Sort(needed)
	f.needed = slices.Compact(needed)
	f.last = statSiteFiles(o, f.needed)
}

// changed reports a change once the files were the same twice, so that none is read while it is being written. While one is
// missing it reports none: a directory that is not mounted must not remove the access lists. After removing a file on purpose,
// send SIGHUP; that is not needed for one of another directory that is no longer included.
func (f *siteFiles) changed(o hadoopconf.Options) bool {
	now := statSiteFiles(o, f.needed)
	if !maps.Equal(now, f.last) {
		f.look(o)
		return false
	}
	if maps.Equal(now, f.inUse) {
		return false
	}
	for name := range f.inUse {
		if _, exists := now[name]; !exists && (slices.Contains(f.needed, name) || filepath.Dir(name) == filepath.Clean(o.ConfDir)) {
			return false
		}
	}
	f.inUse = now
	return true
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
