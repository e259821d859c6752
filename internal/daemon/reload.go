package daemon

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"
	"time"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/security"
)

// siteFilesPollInterval is how often the configuration files are checked for changes.
const siteFilesPollInterval = 4 * time.Second

// reasonFilesChanged is the reason logged for an automatic reload.
const reasonFilesChanged = "the site files have changed"

// reloadLoop reloads the configuration on each SIGHUP, and on each tick that finds changed files. It also serves the
// control sockets for Reload, AllowVote, and AllowGap. It returns when hangups is closed.
func (d *Daemon) reloadLoop(hangups <-chan os.Signal, ticks <-chan time.Time, files *siteFiles, log *slog.Logger) {
	stopReload := serveCommand("reload", func(io.Reader) error { return d.reload("journalnode reload", files, log) }, log)
	defer stopReload()
	stopAllowVote := serveCommand("allow-vote", d.allowVote, log)
	defer stopAllowVote()
	stopAllowGap := serveCommand("allow-gap", func(request io.Reader) error { return d.allowGap(request, log) }, log)
	defer stopAllowGap()
	for {
		select {
		case _, more := <-hangups:
			if !more {
				return
			}
			files.markSeen()
			_ = d.reload("SIGHUP", files, log) // reload logs its errors
		case <-ticks:
			if files.changed() {
				_ = d.reload(reasonFilesChanged, files, log)
			}
		}
	}
}

// reload rereads the configuration and applies the ACLs, group mapping, auth_to_local rules and keystores to new
// connections. A component that fails to reload keeps its previous settings. Other changes require a restart.
func (d *Daemon) reload(reason string, files *siteFiles, log *slog.Logger) (failed error) {
	d.reloadMu.Lock()
	defer d.reloadMu.Unlock()
	read := files.read(reason != reasonFilesChanged)
	for name, err := range read.StaleFiles {
		log.Warn("a configuration file is missing or unreadable: "+
			"its previous settings remain in effect until SIGHUP or 'journalnode reload'", "file", name, "error", err)
	}
	reloadAccess := func(s *hadoopconf.JournalNode) error {
		err := d.access.Reload(s)
		if err == nil {
			files.applied.Store(&read.Contents)
		}
		return err
	}
	if err := read.Err; err != nil {
		log.Error(reason+": the configuration cannot be used: key stores and access lists stay as they were", "error", err)
		return fmt.Errorf("keystores and ACLs stay as they were: %w", err)
	}
	var reloaded []string
	parts := []struct {
		name   string
		reload func(*hadoopconf.JournalNode) error
	}{
		{"access lists", reloadAccess},
		{"the server's key stores", d.reloadServerTLS},
		{"the client's key stores", func(s *hadoopconf.JournalNode) error { return d.clientTLS.Reload(s.HTTPSClient) }},
	}
	for _, part := range parts {
		if err := part.reload(read.Settings); err != nil {
			log.Error(reason+": "+part.name+" stay as they were", "error", err)
			failed = errors.Join(failed, fmt.Errorf("%s stay as they were: %w", part.name, err))
		} else {
			reloaded = append(reloaded, part.name)
		}
	}
	if len(reloaded) > 0 {
		log.Info(reason + ": " + strings.Join(reloaded, ", ") + " are up to date")
	}
	return failed
}

func (d *Daemon) reloadServerTLS(s *hadoopconf.JournalNode) error {
	if (d.serverTLS != nil) != s.HTTPPolicy.HTTPS() {
		return security.NeedsRestart("dfs.http.policy")
	}
	if d.serverTLS == nil {
		return nil
	}
	return d.serverTLS.Reload(s.HTTPS)
}
