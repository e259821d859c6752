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
	"gojn/internal/daemon"
	"gojn/internal/monitor/metricsinks"
)

// remedyPassToGojn is the remedy for a JVM option or environment variable that is set only for the Java JournalNode.
const remedyPassToGojn = "start gojn with the same value (Hadoop's start scripts do that automatically)"

// compareWithJava reports each way in which gojn would behave differently from the Java JournalNode that it replaces.
// The findings quote only directories, addresses and names from that node's settings, because any other value may be a
// secret.
func (c *checker) compareWithJava(ctx context.Context, s *subject) {
	r := c.nodeToReplace()
	if r.isGojn {
		s.okf("gojn is already running here")
		return
	}
	if !r.isJava() {
		c.reportNoJavaNode(s, r)
		return
	}
	if r.process != nil && r.process.InspectErr != nil {
		s.addf(Warning, "the environment, the open journals and the other ports of the Java JournalNode were not "+
			"examined (%v): run the check with that node's user and group", r.process.InspectErr)
	} else if r.process == nil {
		s.addf(Warning, "the process of the Java JournalNode cannot be seen, so its environment, "+
			"open journals and other ports were not examined: run the check as that node's user, outside a container")
	}
	c.compareUser(s, r)
	c.compareJVM(s, r)
	if r.config == nil {
		s.addf(Warning, "the configuration of the Java JournalNode was not compared, because %v: "+
			"compare its /conf page with gojn's site files", r.configErr)
		c.compareOpenJournals(s, r)
		return
	}
	if r.httpInfo == nil {
		source := "its current site files"
		if r.config.confDir == "" {
			source = "gojn's site files"
		}
		s.addf(Warning, "the HTTP endpoints of the Java JournalNode cannot be read (%v), "+
			"so its command line and %s are assumed to be its configuration: make sure that the node was started with that configuration",
			cmp.Or(r.httpErr, errNoHTTPPort), source)
	}
	releaseSettings := c.compareRelease(s, r.config)
	c.compareDirs(s, r, releaseSettings)
	addressesDiffer := c.compareAddresses(ctx, s, r)
	c.compareKeys(s, r.config, addressesDiffer)
	c.checkHadoopKeysInJVMOptions(s, r)
	c.compareCache(s, r)
	if len(s.findings()) == 0 {
		s.okf("Hadoop %s runs here with pid %d, and gojn would use the same release, user, directories, "+
			"addresses and settings", r.config.release, r.process.PID)
	}
}

var errNoHTTPPort = errors.New("the process does not listen on the configured HTTP port")

// reportNoJavaNode explains why no Java JournalNode was compared.
func (c *checker) reportNoJavaNode(s *subject, r *runningNode) {
	const what = "gojn's release, directories and options were not compared with a running node's"
	switch {
	case r.inUseEvidence != "":
		s.addf(Warning, "%s, and cannot be examined (%v), so %s: "+
			"if that program is a JournalNode, run the check as its user and with its configuration; otherwise stop that program",
			r.inUseEvidence, cmp.Or(r.httpErr, errNoHTTPPort), what)
	case r.searchErr != nil:
		s.addf(Warning, "the search for the Java JournalNode has failed (%v), so %s: "+
			"compare that node's hadoop-env.sh and /conf page with gojn's settings", r.searchErr, what)
	case c.proc.HidesOtherUsers():
		s.addf(Warning, "no Java JournalNode was found, but /proc does not show all processes, so %s: "+
			"if gojn is to replace a Java JournalNode, run the check as that node's user while the node is running", what)
	case len(r.nonPeerProcesses) == 0:
		s.addf(Warning, "no Java JournalNode is running here, so %s: "+
			"if gojn is to replace a Java JournalNode, run the check while that node is running", what)
	}
	for _, p := range r.nonPeerProcesses {
		dir := ""
		if conf := javanode.ConfDir(p.ClassPath()); conf != "" {
			dir = " and the site files in " + conf
		}
		s.addf(Warning, "the Java JournalNode with pid %d%s was not compared, "+
			"because it does not appear to use this node's ports or directory: "+
			"if gojn is to replace it, run the check with its user, site files and arguments", p.PID, dir)
	}
}

func (c *checker) compareUser(s *subject, r *runningNode) {
	me, _ := osuser.Current() // if the lookup fails, the numeric UID is used instead
	own := cmp.Or(me.Name, strconv.Itoa(os.Getuid()))
	theirs := ""
	if r.httpInfo != nil {
		theirs = r.httpInfo.Properties["user.name"]
	}
	if p := r.process; p != nil {
		if p.UID == os.Geteuid() {
			return
		}
		theirs = strconv.Itoa(p.UID)
		if u, err := user.LookupId(theirs); err == nil {
			theirs = u.Username
		}
	} else if theirs == own {
		return
	}
	s.addf(Warning, "the Java JournalNode runs as the user %s, and this check as %s: run the check and gojn as %s",
		theirs, own, theirs)
}

// compareRelease warns if gojn would imitate a different Hadoop release than the Java JournalNode runs. In that case it
// returns the settings that gojn would have for the Java node's release. It returns nil if the releases agree or cannot
// be compared.
func (c *checker) compareRelease(s *subject, site *javaConfig) *hadoopconf.JournalNode {
	if site.release == "" {
		s.addf(Warning, "the release of the Java JournalNode is not known: set %s to what 'hadoop version' prints",
			keyRelease)
		return nil
	}
	var theirs *hadoopconf.JournalNode
	conf, err := loadWithOverrides(c.Conf, hadoopconf.KV{Key: keyRelease, Value: site.release})
	if err == nil {
		theirs, err = hadoopconf.ReadClient(conf)
	}
	switch {
	case err != nil:
		s.addf(Warning, "the Java JournalNode is Hadoop %s, and the configuration is not valid for that release: %v",
			site.release, err)
	case theirs.Release != c.settings.Release,
		!sameValues(conf, c.conf),
		c.settings.Monitoring.UsePropertiesFiles && !metricsinks.SameMetricNames(conf, c.conf):
		s.addf(Warning, "the Java JournalNode is Hadoop %s, and gojn would use the behaviour or defaults of another "+
			"release: set %s=%s", site.release, keyRelease, site.release)
		return theirs
	}
	return nil
}

// sameValues reports whether a and b have the same values, ignoring gojn.compat.release.
func sameValues(a, b *hadoopconf.Configuration) bool {
	valuesA, valuesB := configValues(a), configValues(b)
	delete(valuesA, keyRelease)
	delete(valuesB, keyRelease)
	return maps.Equal(valuesA, valuesB)
}

// compareDirs records a failure for each edits directory that differs between gojn and the Java JournalNode. If none
// differs, it calls compareOpenJournals. The releaseSettings argument is the result of compareRelease, and shows
// whether setting gojn.compat.release would fix a difference.
func (c *checker) compareDirs(s *subject, r *runningNode, releaseSettings *hadoopconf.JournalNode) {
	theirs := r.config.settings
	differ := false
	for _, nameservice := range slices.Concat([]string{""}, theirs.Nameservices, c.settings.Nameservices) {
		their, own := theirs.DirFor(nameservice), c.settings.DirFor(nameservice)
		unused := nameservice == "" && theirs.EditsDirUnused()
		if unused || javanode.SameFile(their, own) {
			continue
		}
		mayBeInContainer := r.process == nil || r.process.InspectErr != nil
		if mayBeInContainer && r.holdsLockIn(own) && !r.holdsLockIn(their) {
			continue
		}
		remedy := "set dfs.journalnode.edits.dir to " + their
		if _, has := c.settings.EditsDirByNameservice[nameservice]; has || their != theirs.EditsDir {
			remedy = fmt.Sprintf("set dfs.journalnode.edits.dir.%s to %s", nameservice, their)
		}
		if releaseSettings != nil && javanode.SameFile(releaseSettings.DirFor(nameservice), their) {
			remedy = fmt.Sprintf("set %s=%s", keyRelease, r.config.release)
		}
		s.addf(Failed, "the Java JournalNode has its edits in %s, but gojn would look for them in %s: %s", their, own, remedy)
		differ = true
	}
	if !differ {
		c.compareOpenJournals(s, r)
	}
}

// holdsLockIn reports whether the Java JournalNode has locked a journal in dir. The lock identifies the directory even
// if the node runs in a container and uses another path for it.
func (r *runningNode) holdsLockIn(dir string) bool {
	roots, _ := fsck.Roots(dir, nil) // the directory may have no journals yet
	return slices.ContainsFunc(roots, func(root string) bool {
		pid, locked := lockHolder(root)
		if !locked {
			return false
		}
		if r.process != nil {
			return pid == r.process.PID
		}
		owner, _ := os.ReadFile(filepath.Join(root, "in_use.lock"))
		return bytes.HasPrefix(owner, fmt.Appendf(nil, "%d@", r.httpInfo.PID))
	})
}

// compareOpenJournals records a failure for each journal that the Java JournalNode has open outside gojn's edits
// directories. This catches differences that the configuration does not show, such as a symbolic link that changed
// after the node started.
func (c *checker) compareOpenJournals(s *subject, r *runningNode) {
	if r.process == nil {
		return
	}
	for _, root := range r.process.OpenJournals {
		containsJournal := func(dir string) bool {
			return javanode.SameFile(filepath.Join(dir, filepath.Base(root)), root) || containsLinkTo(dir, root)
		}
		dirs := append(c.settings.UsedDirs(), c.settings.EditsDir)
		if !slices.ContainsFunc(dirs, containsJournal) {
			s.addf(Failed, "the Java JournalNode has the journal %s open, "+
				"which is in none of gojn's edits directories: set dfs.journalnode.edits.dir to %s",
				root, filepath.Dir(root))
		}
	}
}

// containsLinkTo reports whether any entry of dir, whatever its name, resolves to the journal directory root.
func containsLinkTo(dir, root string) bool {
	entries, _ := os.ReadDir(dir) // the "directory" check reports this error
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return javanode.SameFile(filepath.Join(dir, e.Name()), root) })
}

// listenAddresses returns the addresses on which the Java JournalNode listens. If its process cannot be inspected, the
// result is the listening sockets that match its configured addresses.
func (r *runningNode) listenAddresses(ctx context.Context) (all []netip.AddrPort) {
	if r.process != nil && r.process.InspectErr == nil {
		return r.process.ListenAddrs
	}
	for _, p := range daemon.Ports(r.config.settings) {
		if l, open := r.listenerAt(resolve(ctx, p.Address)); open {
			all = append(all, l.Address)
		}
	}
	return all
}

// compareAddresses compares gojn's listen addresses with the Java JournalNode's, and reports whether it found a
// difference. Only a different RPC address is a failure: NameNodes read it from their configuration, but learn the HTTP
// and HTTPS ports from the node.
func (c *checker) compareAddresses(ctx context.Context, s *subject, r *runningNode) bool {
	theirs := r.listenAddresses(ctx)
	before := len(s.findings())
	if len(theirs) == 0 {
		s.addf(Warning, "the Java JournalNode has no open port in this network namespace, "+
			"so no address was compared: run the check again after that node has started")
		return false
	}
	for _, p := range daemon.Ports(c.settings) {
		own := resolve(ctx, p.Address)
		verdict := Warning
		key := "dfs.journalnode." + p.Server
		if p.Server == "rpc" {
			verdict = Failed
		}
		i := slices.IndexFunc(theirs, func(a netip.AddrPort) bool { return overlap(a, own) })
		switch {
		case !own.IsValid(): // the port is 0, or the host does not resolve, which the "addresses" check reports
		case i < 0:
			s.addf(verdict, "gojn would serve %s on %s, and the Java JournalNode listens on %s: "+
				"set %s-address to the address that the Java JournalNode uses", strings.ToUpper(p.Server), own, joinAddresses(theirs), key)
		case own.Addr() != theirs[i].Addr(): // one address is a wildcard; unlike 0.0.0.0, :: also accepts IPv6
			s.addf(Warning, "gojn would serve %s on %s, and the Java JournalNode serves it on %s: set %s-bind-host to %s",
				strings.ToUpper(p.Server), own, theirs[i], key, theirs[i].Addr())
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

// securityKeys lists the configuration keys that turn authentication and authorization on or off.
var securityKeys = []string{"hadoop.security.authentication", "hadoop.security.authorization"}

// nonSiteKeyPattern matches the keys that the Java JournalNode does not read from its site files: gojn's own keys, and
// JVM system properties.
var nonSiteKeyPattern = regexp.MustCompile(`^(gojn\.|java\.|hadoop\.(root\.logger$|log\.))`)

// lookupSiteKey returns the default value of key, and reports whether both gojn and the Java JournalNode read the key
// from their site files.
func (c *checker) lookupSiteKey(key string) (fallback string, obeyed bool) {
	for _, k := range hadoopconf.Keys() {
		if k.Status == hadoopconf.Obeyed && k.Matches(key, strconv.Itoa(c.settings.RPC.Address.Port)) {
			return k.DefaultOf(c.settings.Release), !nonSiteKeyPattern.MatchString(key)
		}
	}
	return "", false
}

// checkHadoopKeysInJVMOptions warns about -D options of the JVM that name a Hadoop key. The Java JournalNode ignores
// such an option, but gojn would apply it when started by Hadoop's scripts.
func (c *checker) checkHadoopKeysInJVMOptions(s *subject, r *runningNode) {
	properties := javanode.Properties(r.jvmOptions())
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		fallback, obeyed := c.lookupSiteKey(key)
		if obeyed && properties[key] != cmp.Or(r.config.keys[key].Text, fallback) {
			s.addf(Warning, "the Java JournalNode has the JVM option -D%s and does not treat it as a Hadoop setting, "+
				"but gojn would: remove the option from hadoop-env.sh", key)
		}
	}
}

// compareKeys reports the supported keys whose values differ between gojn and the Java JournalNode. It skips keys that
// both leave at their defaults, the edits directories, the cache sizes and, if skipAddresses is set, the addresses. It
// also warns if the configuration directories differ.
func (c *checker) compareKeys(s *subject, site *javaConfig, skipAddresses bool) {
	ours := configValues(c.conf)
	all := maps.Clone(ours)
	maps.Copy(all, site.keys)
	var differ []string
	for _, key := range slices.Sorted(maps.Keys(all)) {
		own, hasOwn := ours[key]
		their, hasTheir := site.keys[key]
		fallback, obeyed := c.lookupSiteKey(key)
		bothDefault := (!hasOwn || own.Default) && (!hasTheir || their.Default)
		if !obeyed || own.Unknown || their.Unknown || bothDefault {
			continue
		}
		a, b := cmp.Or(own.Text, fallback), cmp.Or(their.Text, fallback)
		switch {
		case their.Hidden:
			s.addf(Warning, "the Java JournalNode hides its value of %s, so the key was not compared: "+
				"make sure that the node was started with the same value that gojn has", key)
		case a == b, slices.Contains(securityKeys, key) && strings.EqualFold(a, b):
		case directoryKeyPattern.MatchString(key) && strings.Contains(key, "edits.dir") && !strings.HasSuffix(key, ".perm"):
			// compareDirs compares the edits directories.
		case strings.HasPrefix(key, cacheSizeKeyPrefix):
		// compareCache compares the cache sizes.
		case addressKeyPattern.MatchString(key) && skipAddresses:
		case slices.Contains(securityKeys, key):
			s.addf(Failed, "gojn would have a different %s from the Java JournalNode, "+
				"and would authorize different clients: set the key to the Java JournalNode's value", key)
		default:
			differ = append(differ, key)
		}
	}
	if len(differ) > 0 {
		s.addf(Warning, "gojn would have different values from the Java JournalNode for %s: "+
			"unless that is intended, copy the values from that node's command line or /conf page",
			strings.Join(differ, ", "))
	}
	if site.confDir != "" && !javanode.SameFile(site.confDir, c.Conf.ConfDir) {
		s.addf(Warning, "the Java JournalNode reads its site files, ACLs and TLS settings in %s, and gojn would not: "+
			"set HADOOP_CONF_DIR to that directory", site.confDir)
	}
}

// compareJVM compares the system properties and environment variables that affect both gojn and the Java JournalNode.
// Agents and JMX are left to the "monitoring" check.
func (c *checker) compareJVM(s *subject, r *runningNode) {
	theirs := javanode.Properties(r.jvmOptions()) // only explicit options, because a JVM sets user.timezone itself
	for _, name := range []string{"java.security.krb5.realm", "java.security.krb5.kdc", "user.timezone", "hadoop.policy.file"} {
		own, _, _ := c.conf.Trimmed(name) // the "configuration" check reports this error
		if name == "hadoop.policy.file" {
			own = cmp.Or(c.Conf.System[name], "hadoop-policy.xml")
		}
		if theirs[name] != "" && theirs[name] != own {
			s.addf(Warning, "the Java JournalNode was started with -D%s, which is unset or different for gojn: %s", name, remedyPassToGojn)
		}
	}
	const password = "HADOOP_CREDSTORE_PASSWORD"
	if p := r.process; p != nil && p.Environment[password] != "" && p.Environment[password] != os.Getenv(password) {
		s.addf(Warning, "the Java JournalNode has the environment variable %s, which is unset or different for gojn: %s",
			password, remedyPassToGojn)
	}
	if !c.settings.Security.Kerberos {
		return
	}
	their := cmp.Or(theirs["java.security.krb5.conf"], "/etc/krb5.conf") // a JVM ignores KRB5_CONFIG
	own := krb5conf.DefaultPath(os.Getenv)
	if !filepath.IsAbs(their) && r.process != nil {
		their = filepath.Join(r.process.Dir, their)
	}
	if !javanode.SameFile(their, own) {
		s.addf(Warning, "the Java JournalNode reads %s, and gojn would read %s: set KRB5_CONFIG=%s", their, own, their)
	}
}
