package check

import (
	"context"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"gojn/internal/admin/javanode"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/daemon"
	"gojn/internal/fault"
	"gojn/internal/security"
	"gojn/internal/security/ldapgroups"
	"gojn/internal/security/ssl"
	"gojn/jnserver/peers"
	"gojn/servlet"
	"gojn/storage/vfs"
)

const (
	// networkTimeout is how long Run waits for a peer or a KDC.
	networkTimeout = 10 * time.Second
	// runTimeout is how long Run waits in total, even for calls that cannot be canceled, such as reads from a hung
	// disk.
	runTimeout = 13 * time.Second
)

// A Verdict is the severity of a Finding.
type Verdict string

// These are the possible verdicts, in order of increasing severity.
const (
	OK      Verdict = "ok"
	Warning Verdict = "warning" // the node would work with a caveat, or something could not be examined
	Failed  Verdict = "failed"  // the node would not start, or would later fail a NameNode's calls
)

// A Finding is one line of the check's output. The Text of a warning or a failure usually ends with a remedy.
type Finding struct {
	Subject string  `json:"subject"`
	Verdict Verdict `json:"status"`
	Text    string  `json:"text"`
	// Kind identifies the fault, if any, that a running node or "journalnode status" would report for this problem.
	Kind fault.Kind `json:"kind,omitempty"`
}

// A subject collects the findings of one check. It implements slog.Handler, so that warnings logged by the node's
// startup code become findings too.
type subject struct {
	name string
	// unconfigured is set for a journal that is on disk but not in the configuration. Its failures are reported as
	// warnings.
	unconfigured bool

	mu   sync.Mutex
	list []Finding
	done bool
	// partial is set once something could not be examined.
	partial bool
}

func (s *subject) addf(v Verdict, format string, args ...any) {
	s.add(v, fault.Fault{Text: fmt.Sprintf(format, args...)})
}

// add records a finding, unless the subject already has an identical one.
func (s *subject) add(v Verdict, what fault.Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	text := strings.ReplaceAll(strings.TrimSpace(what.Text), "\n", " ")
	f := Finding{Subject: s.name, Verdict: v, Text: text, Kind: what.Kind}
	if !slices.Contains(s.list, f) {
		s.list = append(s.list, f)
	}
}

// withdraw removes the findings that begin with prefix.
func (s *subject) withdraw(prefix string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.list = slices.DeleteFunc(s.list, func(f Finding) bool { return strings.HasPrefix(f.Text, prefix) })
}

// unexaminedf records a warning that something could not be examined. Later calls to okf have no effect.
func (s *subject) unexaminedf(format string, args ...any) {
	s.addf(Warning, format, args...)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.partial = true
}

// okf records a success, unless part of the subject has failed or could not be examined.
func (s *subject) okf(format string, args ...any) {
	s.mu.Lock()
	partial := s.partial
	s.mu.Unlock()
	if !partial && !slices.ContainsFunc(s.findings(), func(f Finding) bool { return f.Verdict == Failed }) {
		s.addf(OK, format, args...)
	}
}

func (s *subject) findings() []Finding {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.list)
}

func (s *subject) logger() *slog.Logger { return slog.New(s) }

func (*subject) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }
func (s *subject) WithAttrs([]slog.Attr) slog.Handler             { return s }
func (s *subject) WithGroup(string) slog.Handler                  { return s }

func (s *subject) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	for a := range r.Attrs {
		text += "; " + a.String()
	}
	s.addf(Warning, "%s", text)
	return nil
}

// A checker holds the state of one call to Run.
type checker struct {
	daemon.Options
	conf     *hadoopconf.Configuration
	settings *hadoopconf.JournalNode
	fsys     vfs.FS
	proc     javanode.Proc

	// These fields are set once the node's credentials have been loaded.
	tls           *ssl.NodeClient
	credentials   *security.Credentials
	nodeToReplace func() *runningNode // calls findRunningNode once and caches the result

	mu       sync.Mutex
	subjects []*subject
	pending  sync.WaitGroup
}

// subjectOrder lists the subjects in the order in which their findings are printed.
var subjectOrder = []string{
	"configuration", "java", "directory", "journal", "addresses", "access",
	"kerberos", "certificates", "peers", "peer", "version", "monitoring",
}

// start runs check for a new subject in its own goroutine. The first word of name must be in subjectOrder.
func (c *checker) start(name string, check func(*subject)) {
	c.startSubject(&subject{name: name}, check)
}

func (c *checker) startSubject(s *subject, check func(*subject)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.subjects = append(c.subjects, s)
	c.pending.Go(func() {
		check(s)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.done = true
	})
}

// Run checks whether a node would work with the given options, using the node's own startup code. Another node may be
// running with the same options: Run does not take its ports or locks, and writes only scratch files. A check that
// times out is reported as failed, and its goroutine is left running.
func Run(ctx context.Context, o daemon.Options) []Finding { return runWithProc(ctx, o, "/proc") }

func runWithProc(ctx context.Context, o daemon.Options, proc javanode.Proc) []Finding {
	c := &checker{Options: o, proc: proc}
	networkCtx, cancel := context.WithTimeoutCause(ctx, networkTimeout, fmt.Errorf("no answer within %v", networkTimeout))
	defer cancel()
	c.start("configuration", func(s *subject) { c.checkConfiguration(networkCtx, s) })
	done := make(chan struct{})
	go func() {
		c.pending.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-ctx.Done():
	case <-time.After(runTimeout):
	}
	return c.findings()
}

// findings returns the findings of all subjects in output order. It adds a failure for each unfinished check.
func (c *checker) findings() (all []Finding) {
	c.mu.Lock()
	defer c.mu.Unlock()
	rank := func(s *subject) int { return slices.Index(subjectOrder, strings.Fields(s.name)[0]) }
	slices.SortStableFunc(c.subjects, func(a, b *subject) int {
		// The version checks start as the peers respond, so sort them by name to get a stable order.
		if rank(a) == rank(b) && strings.HasPrefix(a.name, "version") {
			return strings.Compare(a.name, b.name)
		}
		return rank(a) - rank(b)
	})
	for _, s := range c.subjects {
		s.mu.Lock()
		list := slices.Clone(s.list)
		if !s.done {
			list = append(list, Finding{Subject: s.name, Verdict: Failed,
				Text: fmt.Sprintf("the check did not finish within %v: look for a hung disk or DNS server", runTimeout)})
		}
		s.mu.Unlock()
		for _, f := range list {
			if s.unconfigured && f.Verdict == Failed {
				f.Verdict = Warning
				f.Text = "this journal is not in the configuration; if a NameNode uses it: " + f.Text
			}
			all = append(all, f)
		}
	}
	return all
}

// load reads the configuration, makes root act as the owner of the edits, and opens the file system.
// It records any warnings in s.
func (c *checker) load(s *subject) (err error) {
	c.conf, err = hadoopconf.Load(c.Conf)
	if err != nil {
		return err
	}
	var warnings []hadoopconf.Warning
	c.settings, warnings, err = hadoopconf.ReadJournalNode(c.conf)
	for _, w := range warnings {
		s.addf(Warning, "%s", w)
	}
	if err != nil {
		return err
	}
	user := os.Geteuid()
	if err := c.becomeOwner(); err != nil {
		return err
	}
	if os.Geteuid() != user { // The new user may be unable to read the site files, and ${user.name} has changed.
		s.addf(OK, "the check runs as user id %d, who owns the edits", os.Geteuid())
		return c.load(s)
	}
	c.fsys, err = c.OpenFileSystem(s.logger())
	return err
}

// checkConfiguration loads the configuration and, if it is valid, starts the checks that depend on it.
func (c *checker) checkConfiguration(ctx context.Context, s *subject) {
	for _, w := range c.Warnings {
		s.addf(Warning, "%s", w)
	}
	if err := c.load(s); err != nil {
		for line := range strings.Lines(err.Error()) {
			s.addf(Failed, "%s", line)
		}
		s.addf(Warning, "nothing else was checked: correct the error above, and run the check again")
		return
	}
	s.okf("the settings are valid; gojn behaves like Hadoop %s (gojn.compat.release)", c.settings.Release)
	c.start("configuration", func(s *subject) {
		warnings, err := daemon.CheckEditsDirs(c.settings, c.fsys)
		if err != nil {
			s.addf(Failed, "%v", err)
		}
		for _, w := range warnings {
			s.addf(Warning, "%s", w)
		}
	})
	for _, dir := range c.settings.UsedDirs() {
		c.start("directory "+dir, func(s *subject) { c.checkDirectory(ctx, s, dir) })
	}
	c.start("access", func(s *subject) { c.checkAccess(ctx, s) })
}

// checkAccess loads the node's ACLs and credentials, and then starts the checks that need the credentials.
func (c *checker) checkAccess(ctx context.Context, s *subject) {
	settings := *c.settings // copied because security.NewAccess adds the Kerberos realm
	rules, err := security.NewAccess(&settings, s.logger())
	if err != nil {
		s.addf(Failed, "%v", err)
		s.addf(Warning, "the Java JournalNode, addresses, tickets, certificates, "+
			"peers and monitoring were not checked: correct the error above, and run the check again")
		return
	}
	s.okf("the ACLs are valid")
	c.tls = ssl.NewNodeClient(settings.HTTPSClient, slog.New(slog.DiscardHandler))
	c.credentials = rules.Credentials()
	others := c.credentials.Peers(peers.Config{
		SharedEdits: settings.SharedEdits,
		Listen:      peers.ListenAddress(ctx, settings.RPC.Listen()),
		Process:     peers.NewProcessID(),
		Logger:      s.logger(),
	})
	c.nodeToReplace = sync.OnceValue(func() *runningNode { return c.findRunningNode(ctx, others) })
	for _, source := range settings.Authorization.Groups.Sources {
		if source.LDAP != nil {
			c.start("access", func(s *subject) { checkLDAP(ctx, s, *source.LDAP) })
		}
	}
	c.start("java", func(s *subject) { c.compareWithJava(ctx, s) })
	c.start("monitoring", func(s *subject) { c.checkMonitoring(ctx, s) })
	c.start("addresses", func(s *subject) { c.checkAddresses(ctx, s, others) })
	c.start("kerberos", func(s *subject) { checkTickets(ctx, s, rules, others) })
	c.start("certificates", func(s *subject) { c.checkCertificates(ctx, s, others) })
	c.start("peers", func(s *subject) {
		fetchers := security.NewFetchers(&settings, c.tls, c.credentials, nil, s.logger())
		c.checkPeers(ctx, s, others, fetchers.Fetcher(networkTimeout))
	})
}

// httpClient returns an HTTP client for the node at the URL base. The client authenticates with the local node's
// certificate and Kerberos ticket.
func (c *checker) httpClient(ctx context.Context, base string) (servlet.Client, error) {
	client := servlet.Client{URL: base, Identify: c.credentials.AddTicket}
	u, err := url.Parse(base)
	if err == nil && u.Scheme == "https" {
		client.TLS, err = c.tls.Config(ctx, u.Hostname())
	}
	return client, err
}

// checkLDAP looks up a user's groups, as the node does to authorize a connection. The user need not exist in LDAP.
func checkLDAP(ctx context.Context, s *subject, conf hadoopconf.LDAP) {
	var session ldapgroups.Session
	defer session.Close()
	if _, err := ldapgroups.New(conf, &session, s.logger()).Groups(ctx, "hdfs"); err != nil {
		s.addf(Warning, "groups cannot be looked up (%v), and a user who is authorized only through a group is "+
			"denied: check the LDAP server and the keys hadoop.security.group.mapping.ldap.*", err)
		return
	}
	s.okf("an LDAP user search succeeds")
}

func checkTickets(ctx context.Context, s *subject, rules *security.Access, others *peers.Peers) {
	if !rules.Login().Kerberos {
		s.okf("Kerberos is disabled")
		return
	}
	for _, t := range rules.TryTickets(ctx, others.OwnHosts) {
		switch {
		case t.Err == nil:
			s.addf(OK, "%s", t.What)
		case t.Optional:
			s.addf(Warning, "%v; %s", t.Err, t.Remedy)
		default:
			s.addf(Failed, "%v; %s", t.Err, t.Remedy)
		}
	}
}
