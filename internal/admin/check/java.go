package check

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gojn/internal/admin/fsck"
	"gojn/internal/admin/javanode"
	"gojn/internal/base/osuser"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/config/krb5conf"
	"gojn/internal/daemon/listen"
	"gojn/internal/monitor/metricsinks"
)

// giveGojn is the remedy for an option or a variable that only Java's node has.
const giveGojn = "pass it to gojn too, as Hadoop's scripts do"

// java has a line for each thing that gojn would do otherwise than the Java node that it would replace. Of that node's options,
// variables and keys the lines have only directories, addresses and names: any other value may be a secret.
func (c *checker) java(ctx context.Context, s *subject) {
	r := c.replaced()
	if r.gojn {
		s.okf("gojn is already running here")
		return
	}
	if !r.java() {
		c.noJava(s, r)
		return
	}
	if r.process != nil && r.process.Hidden != nil {
		s.addf(Warning, "the environment, the open journals and the other ports of the Java JournalNode were not examined (%v): run the "+
			"check with that node's user and group", r.process.Hidden)
	} else if r.process == nil {
		s.addf(Warning, "the process of the Java JournalNode cannot be seen, so its environment, open journals and other ports were not "+
			"examined: run the check as that node's user, outside a container")
	}
	c.compareUser(s, r)
	c.compareJVM(s, r)
	if r.site == nil {
		s.addf(Warning, "the configuration of the Java JournalNode was not compared, as %v: compare its /conf with gojn's site files", r.noSite)
		c.compareOpenJournals(s, r)
		return
	}
	if r.pages == nil {
		source := "its site files as they are now"
		if r.site.confDir == "" {
			source = "gojn's site files"
		}
		s.addf(Warning, "the HTTP endpoints of the Java JournalNode cannot be read (%v), so its command line and %s are used as its "+
			"configuration: make sure that it was started with those", cmp.Or(r.noPages, errNoWebPort), source)
	}
	c.compareDirs(s, r, c.compareRelease(s, r.site))
	c.compareKeys(s, r.site, c.compareAddresses(ctx, s, r))
	c.compareOptionsWithKeys(s, r)
	c.compareCache(s, r)
	if len(s.findings()) == 0 {
		s.okf("Hadoop %s runs here with pid %d, and gojn would use the same release, user, directories, addresses and settings", r.site.release, r.process.PID)
	}
}

var errNoWebPort = errors.New("it does not listen on the configured HTTP port")

func (c *checker) noJava(s *subject, r *running) {
	const what = "no release, directory or JVM option was compared"
	switch {
	case r.sign != "":
		s.addf(Warning, "%s, and cannot be examined (%v), so %s: if it is a JournalNode, run the check as its user and with its "+
			"configuration; otherwise stop it", r.sign, cmp.Or(r.noPages, errNoWebPort), what)
	case r.noListeners != nil:
		s.addf(Warning, "the search for the Java JournalNode has failed (%v), so %s: compare hadoop-env.sh and its /conf with "+
			"gojn's settings", r.noListeners, what)
	case c.proc.Hides():
		s.addf(Warning, "no Java JournalNode was found, but /proc does not show all processes, so %s: if gojn is to replace one, run the "+
			"check as its user while it runs", what)
	case len(r.strangers) == 0:
		s.addf(Warning, "no Java JournalNode is running here, so %s: if gojn is to replace one, run the check while it runs", what)
	}
	for _, p := range r.strangers {
		dir := ""
		if conf := javanode.ConfDir(p.ClassPath()); conf != "" {
			dir = " and the site files in " + conf
		}
		s.addf(Warning, "the Java JournalNode with pid %d%s was not compared, as nothing shows that it has this node's ports or directory: "+
			"if gojn is to replace it, run the check with its user, site files and arguments", p.PID, dir)
	}
}

func (c *checker) compareUser(s *subject, r *running) {
	me, _ := osuser.Current() // a user without a name is compared by number
	own, theirs := cmp.Or(me.Name, strconv.Itoa(os.Getuid())), ""
	if r.pages != nil {
		theirs = r.pages.Properties["user.name"]
	}
	if p := r.process; p != nil && p.UID == os.Geteuid() || p == nil && theirs == own {
		return
	} else if p != nil {
		theirs = strconv.Itoa(p.UID)
		if u, err := user.LookupId(theirs); err == nil {
			theirs = u.Username
		}
	}
	s.addf(Warning, "the Java JournalNode runs as the user %s, and this check as %s: run the check and gojn as %s", theirs, own, theirs)
}

// compareRelease returns the settings that gojn would have by the rules of Java's release, nil if it has those rules.
func (c *checker) compareRelease(s *subject, site *javaSite) *hadoopconf.JournalNode {
	if site.release == "" {
		s.addf(Warning, "the release of the Java JournalNode is not known: set %s to what 'hadoop version' prints", keyRelease)
		return nil
	}
	var theirs *hadoopconf.JournalNode
	conf, err := loadWith(c.Conf, hadoopconf.KV{Key: keyRelease, Value: site.release})
	if err == nil {
		theirs, err = hadoopconf.ReadClient(conf)
	}
	switch {
	case err != nil:
		s.addf(Warning, "the Java JournalNode is Hadoop %s, and the configuration is not valid for that release: %v", site.release, err)
	case theirs.Release != c.settings.Release, !sameValues(conf, c.conf), c.settings.Monitoring.AsInJava && !metricsinks.SameNames(conf, c.conf):
		s.addf(Warning, "the Java JournalNode is Hadoop %s, and gojn would use the behaviour or defaults of another release: set %s=%s", site.release,
			keyRelease, site.release)
		return theirs
	}
	return nil
}

// sameValues leaves out the release.
func sameValues(a, b *hadoopconf.Configuration) bool {
	ofA, ofB := valuesOf(a), valuesOf(b)
	delete(ofA, keyRelease)
	delete(ofB, keyRelease)
	return maps.Equal(ofA, ofB)
}

func (c *checker) compareDirs(s *subject, r *running, byRelease *hadoopconf.JournalNode) {
	theirs, differ := r.site.settings, false
	for _, nameservice := range slices.Concat([]string{""}, theirs.Nameservices, c.settings.Nameservices) {
		their, own := theirs.DirFor(nameservice), c.settings.DirFor(nameservice)
		if nameservice == "" && theirs.EditsDirUnused() || javanode.SameFile(their, own) {
			continue
		}
		if (r.process == nil || r.process.Hidden != nil) && r.locksIn(own) && !r.locksIn(their) {
			continue
		}
		remedy := "set dfs.journalnode.edits.dir to " + their
		if _, has := c.settings.EditsDirByNameservice[nameservice]; has || their != theirs.EditsDir {
			remedy = fmt.Sprintf("set dfs.journalnode.edits.dir.%s to %s", nameservice, their)
		}
		if byRelease != nil && javanode.SameFile(byRelease.DirFor(nameservice), their) {
			remedy = fmt.Sprintf("set %s=%s", keyRelease, r.site.release)
		}
		s.addf(Failed, "the Java JournalNode has its edits in %s, and gojn would have them in %s: %s", their, own, remedy)
		differ = true
	}
	if !differ {
		c.compareOpenJournals(s, r)
	}
}

// locksIn reports whether Java's node has locked a journal in a directory. If it runs in a container, it knows that by another name.
func (r *running) locksIn(dir string) bool {
	roots, _ := fsck.Roots(dir, nil) // there may be none
	return slices.ContainsFunc(roots, func(root string) bool {
		pid, locked := lockHolder(root)
		if !locked || r.process != nil {
			return locked && pid == r.process.PID
		}
		owner, _ := os.ReadFile(filepath.Join(root, "in_use.lock"))
		return bytes.HasPrefix(owner, fmt.Appendf(nil, "%d@", r.pages.PID))
	})
}

// compareOpenJournals finds what no configuration shows, such as a link that was changed after the node's start.
func (c *checker) compareOpenJournals(s *subject, r *running) {
	if r.process == nil {
		return
	}
	for _, root := range r.process.Journals {
		if !slices.ContainsFunc(append(c.settings.UsedDirs(), c.settings.EditsDir), func(dir string) bool {
			return javanode.SameFile(filepath.Join(dir, filepath.Base(root)), root) || linksTo(dir, root)
		}) {
			s.addf(Failed, "the Java JournalNode has the journal %s open, which is in none of gojn's edits directories: set dfs.journalnode.edits.dir to %s",
				root, filepath.Dir(root))
		}
	}
}

// linksTo reports whether an entry of dir is a link to a journal with another name.
func linksTo(dir, root string) bool {
	entries, _ := os.ReadDir(dir) // the line of the directory has the error
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return javanode.SameFile(filepath.Join(dir, e.Name()), root) })
}

// listens returns the sockets of Java's node: those of its process, or else those at the ports of its configuration.
func (r *running) listens(ctx context.Context) (all []netip.AddrPort) {
	if r.process != nil && r.process.Hidden == nil {
		return r.process.Listens
	}
	for _, p := range listen.Ports(r.site.settings) {
		if l, open := r.listenerAt(resolve(ctx, p.Address)); open {
			all = append(all, l.Address)
		}
	}
	return all
}

// compareAddresses reports whether it has added a line. NameNodes know the RPC port from their site files, and ask for the others.
func (c *checker) compareAddresses(ctx context.Context, s *subject, r *running) bool {
	theirs, before := r.listens(ctx), len(s.findings())
	if len(theirs) == 0 {
		s.addf(Warning, "the Java JournalNode has no open port in this network namespace, so no address was compared: run the check again "+
			"when it has started")
		return false
	}
	for _, p := range listen.Ports(c.settings) {
		own, verdict, key := resolve(ctx, p.Address), Warning, "dfs.journalnode."+p.Server
		if p.Server == "rpc" {
			verdict = Failed
		}
		switch i := slices.IndexFunc(theirs, func(a netip.AddrPort) bool { return overlap(a, own) }); {
		case !own.IsValid(): // the system chooses the port, or the line of the addresses has failed
		case i < 0:
			s.addf(verdict, "gojn would serve %s on %s, and the Java JournalNode listens on %s: set %s-address to the same value",
				strings.ToUpper(p.Server), own, joinAddresses(theirs), key)
		case own.Addr() != theirs[i].Addr(): // one is a wildcard; :: also takes IPv6, and 0.0.0.0 does not
			s.addf(Warning, "gojn would serve %s on %s, and the Java JournalNode does on %s: set %s-bind-host to %s", strings.ToUpper(p.Server), own,
				theirs[i], key, theirs[i].Addr())
		}
	}
	return len(s.findings()) > before
}

func joinAddresses(all []netip.AddrPort) string {
	var texts []string
	for _, a := range slices.SortedFunc(slices.Values(all), netip.AddrPort.Compare) {
		texts = append(texts, a.String())
	}
	return strings.Join(texts, ", ")
}

// guards are the keys that decide whether anybody is refused.
var guards = []string{"hadoop.security.authentication", "hadoop.security.authorization"}

// noSiteKey matches the keys that Java's node does not have, or has as properties of its JVM.
var noSiteKey = regexp.MustCompile(`^(gojn\.|java\.|hadoop\.(root\.logger$|log\.))`)

// siteKey reports whether both kinds of node take a key from their site files, and returns its default.
func (c *checker) siteKey(key string) (fallback string, obeyed bool) {
	for _, k := range hadoopconf.Keys() {
		if k.Status == hadoopconf.Obeyed && k.Matches(key, strconv.Itoa(c.settings.RPC.Address.Port)) {
			return k.DefaultOf(c.settings.Release), !noSiteKey.MatchString(key)
		}
	}
	return "", false
}

// compareOptionsWithKeys finds the options that have no effect on Java's node, and that would have one if Hadoop's scripts gave them to gojn.
func (c *checker) compareOptionsWithKeys(s *subject, r *running) {
	properties := javanode.Properties(r.options())
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		if fallback, obeyed := c.siteKey(key); obeyed && properties[key] != cmp.Or(r.site.keys[key].Text, fallback) {
			s.addf(Warning, "the Java JournalNode has the JVM option -D%s and does not treat it as a Hadoop setting, but gojn would: remove it "+
				"from hadoop-env.sh", key)
		}
	}
}

// compareKeys names the keys that gojn obeys, and that a site has set otherwise for one of the two nodes.
func (c *checker) compareKeys(s *subject, site *javaSite, addressesNamed bool) {
	ours := valuesOf(c.conf)
	all := maps.Clone(ours)
	maps.Copy(all, site.keys)
	var differ []string
	for _, key := range slices.Sorted(maps.Keys(all)) {
		own, hasOwn := ours[key]
		their, hasTheir := site.keys[key]
		fallback, obeyed := c.siteKey(key)
		if !obeyed || own.Unknown || their.Unknown || (!hasOwn || own.Default) && (!hasTheir || their.Default) {
			continue
		}
		switch a, b := cmp.Or(own.Text, fallback), cmp.Or(their.Text, fallback); {
		case their.Hidden:
			s.addf(Warning, "the Java JournalNode hides its value of %s, so that was not compared: make sure that it was started with the same "+
				"value as gojn has", key)
		case a == b, slices.Contains(guards, key) && strings.EqualFold(a, b):
		case directoryKey.MatchString(key) && strings.Contains(key, "edits.dir") && !strings.HasSuffix(key, ".perm"):
		case strings.HasPrefix(key, keyCacheSize): // compareCache has them
		case addressKey.MatchString(key) && addressesNamed:
		case slices.Contains(guards, key):
			s.addf(Failed, "gojn would have a different %s from the Java JournalNode, and would authorize different clients: set it to the same value", key)
		default:
			differ = append(differ, key)
		}
	}
	if len(differ) > 0 {
		s.addf(Warning, "gojn would have different values from the Java JournalNode for %s: unless that is intended, set them as on that "+
			"node's command line or in its /conf", strings.Join(differ, ", "))
	}
	if site.confDir != "" && !javanode.SameFile(site.confDir, c.Conf.ConfDir) {
		s.addf(Warning, "the Java JournalNode reads its site files, ACLs and TLS settings in %s, and gojn would not: set HADOOP_CONF_DIR to it",
			site.confDir)
	}
}

// compareJVM has the properties and variables that count for both kinds of node. The line of the monitoring has agents and JMX.
func (c *checker) compareJVM(s *subject, r *running) {
	theirs := javanode.Properties(r.options()) // a JVM sets user.timezone by itself, so only an option counts
	for _, name := range []string{"java.security.krb5.realm", "java.security.krb5.kdc", "user.timezone", "hadoop.policy.file"} {
		own, _, _ := c.conf.Trimmed(name) // the line of the configuration has the error
		if name == "hadoop.policy.file" {
			own = cmp.Or(c.Conf.System[name], "hadoop-policy.xml")
		}
		if theirs[name] != "" && theirs[name] != own {
			s.addf(Warning, "only the Java JournalNode has this -D%s: %s", name, giveGojn)
		}
	}
	const password = "HADOOP_CREDSTORE_PASSWORD"
	if p := r.process; p != nil && p.Environment[password] != "" && p.Environment[password] != os.Getenv(password) {
		s.addf(Warning, "only the Java JournalNode has this %s in its environment: %s", password, giveGojn)
	}
	if !c.settings.Security.Kerberos {
		return
	}
	their, own := cmp.Or(theirs["java.security.krb5.conf"], "/etc/krb5.conf"), krb5conf.File(os.Getenv) // a JVM ignores KRB5_CONFIG
	if !filepath.IsAbs(their) && r.process != nil {
		their = filepath.Join(r.process.Dir, their)
	}
	if !javanode.SameFile(their, own) {
		s.addf(Warning, "the Java JournalNode reads %s, and gojn would read %s: set KRB5_CONFIG=%s", their, own, their)
	}
}
