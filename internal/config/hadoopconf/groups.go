package hadoopconf

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"gojn/internal/base/unsupported"
	"gojn/internal/config/conffile"
)

var groupKeys = &section{title: "Group mapping", intro: "Groups are resolved only for an ACL that names a group."}

var (
	groupMapping = newKey(groupKeys, Key{
		Name: "hadoop.security.group.mapping", Default: defaultGroupMapping, File: CoreDefault,
		Doc: "The source of groups, as a class in `org.apache.hadoop.security`: the system " +
			"(JniBasedUnixGroupsMappingWithFallback, JniBasedUnixGroupsMapping, ShellBasedUnixGroupsMapping), LDAP " +
			"(LdapGroupsMapping, RuleBasedLdapGroupsMapping), several providers (CompositeGroupsMapping) or none " +
			"(NullGroupsMapping). [Other classes](security.md#groups) are not supported.",
	}, conffile.Text)
	groupProviders = newKey(groupKeys, Key{
		Name: "hadoop.security.group.mapping.providers", In27: CodeIn27,
		Doc: "The providers of CompositeGroupsMapping, separated by commas without spaces.",
	}, untrimmedList)
	groupsCombined = newKey(groupKeys, Key{
		Name: "hadoop.security.group.mapping.providers.combined", Default: "true", File: CoreDefault, In27: CodeIn27,
		Doc: "`false`: a user has only the groups of the first provider that knows any.",
	}, conffile.Boolean)
	groupProvider = newKey(groupKeys, Key{
		Name: "hadoop.security.group.mapping.provider.<name>",
		Doc:  "The class of a provider. Add a suffix such as `.ldap.url` to override that LDAP key for this provider.",
	}, conffile.Text)
	groupsCache = newKey(groupKeys, Key{
		Name: "hadoop.security.groups.cache.secs", Default: "300", File: CoreDefault,
		Doc: "Seconds for which a user's groups are cached. While lookups fail, they are cached ten times as long.",
	}, conffile.Positive(conffile.Duration(time.Second)))
	backgroundReload = newKey(groupKeys, Key{
		Name: "hadoop.security.groups.cache.background.reload", Default: "false", File: CoreDefault,
		Doc: "`true`: expired entries are refreshed in the background.",
	}, conffile.Boolean)
	negativeCache = newKey(groupKeys, Key{
		Name: "hadoop.security.groups.negative-cache.secs", Default: "30", File: CoreDefault,
		Doc: "Seconds for which an empty result or a failed lookup is cached. 0 or less: not cached.",
	}, conffile.Duration(time.Second))
	groupTimeout = newKey(groupKeys, Key{
		Name: "hadoop.security.groups.shell.command.timeout", Default: "0s", File: CoreDefault, In27: NotIn27,
		ReadLater: true,
		Doc:       "Timeout of the `id` command, such as `10s`. 0: five minutes.",
	}, conffile.NewFormat(parseDuration, "set a duration like 10s"))
	staticGroups = newKey(groupKeys, Key{
		Name: "hadoop.user.group.static.mapping.overrides", Default: "dr.who=;", File: CoreDefault,
		Doc: "Static groups, which override lookups: `user=group1,group2;user2=`.",
	}, conffile.NewFormat(parseStaticGroups, "set user=group1,group2 and separate users with semicolons"))
)

const (
	securityPackage     = "org.apache.hadoop.security."
	defaultGroupMapping = securityPackage + "JniBasedUnixGroupsMappingWithFallback"
)

// untrimmedList parses a comma-separated list without trimming its items, like Configuration.getStrings.
var untrimmedList = conffile.NewFormat(func(s string) ([]string, error) { return splitNonEmpty(s, ','), nil }, "")

// GroupMapping configures how a user's groups are looked up. It corresponds to Hadoop's Groups class.
type GroupMapping struct {
	Sources  []GroupSource // queried in order; if empty, lookups find no groups
	Combined bool          // whether to merge the groups of all sources or use the first non-empty result

	CacheTime         time.Duration       // how long a user's groups are cached; always positive
	NegativeCacheTime time.Duration       // how long an empty result or a failure is cached; 0 means not at all
	Timeout           time.Duration       // timeout of an operating system lookup; 0 or less means unset
	BackgroundReload  bool                // whether expired entries are served while they are refreshed
	Static            map[string][]string // fixed groups by user name, used instead of a lookup
}

// A GroupSource is an LDAP directory or, if LDAP is nil, the operating system's group database. It corresponds to
// Hadoop's GroupMappingServiceProvider.
type GroupSource struct {
	LDAP  *LDAP
	Shell bool // set if the Java JournalNode would always run the id command rather than use JNI
}

// SameSources reports whether m and other send the same queries to the same sources, so that groups found by either
// mapping are valid for both.
func (m GroupMapping) SameSources(other GroupMapping) bool {
	return m.Combined == other.Combined && slices.EqualFunc(m.Sources, other.Sources, func(a, b GroupSource) bool {
		return reflect.DeepEqual(a.normalized(), b.normalized())
	})
}

// normalized returns a copy of s for comparison. It clears the file positions of the keys, and settings such as
// timeouts and passwords that affect only whether a lookup succeeds.
func (s GroupSource) normalized() GroupSource {
	if s.LDAP == nil {
		return s
	}
	d := *s.LDAP
	d.UserFilter.Source, d.GroupFilter.Source = "", ""
	d.TLS = HTTPSClient{}
	d.ConnectTimeout, d.ReadTimeout, d.SearchTimeout = 0, 0, 0
	d.Attempts, d.AttemptsBeforeFailover = 0, 0
	d.BindUsers = slices.Clone(d.BindUsers)
	for i := range d.BindUsers {
		d.BindUsers[i].Password = ""
	}
	return GroupSource{LDAP: &d}
}

func (r *reader) groupMapping(use groupACLs) GroupMapping {
	m := GroupMapping{
		CacheTime:         groupsCache.read(r),
		NegativeCacheTime: max(0, negativeCache.read(r)),
		Timeout:           groupTimeout.read(r),
		BackgroundReload:  backgroundReload.read(r),
		Static:            staticGroups.read(r),
	}
	switch {
	case len(use.allowKeys)+len(use.blockKeys) == 0: // no ACL names a group, so no source is needed
	case simpleName(groupMapping.read(r)) == "CompositeGroupsMapping":
		m.Combined = groupsCombined.read(r)
		m.Sources = r.compositeSources(m.Combined, use)
	default:
		m.Sources, _ = r.groupSource(groupMapping, r.Configuration, use)
	}
	return m
}

// compositeSources returns the group sources that are configured as providers of CompositeGroupsMapping.
func (r *reader) compositeSources(combined bool, use groupACLs) (all []GroupSource) {
	const maxProviders = 32 // limited because each provider needs a copy of the configuration
	names := groupProviders.read(r)
	if len(names) > maxProviders {
		reason := fmt.Sprintf("more than %d providers are not supported", maxProviders)
		r.reportUnresolvableGroups(use, groupProviders.Key, reason, "list fewer providers")
		return nil
	}
	for _, name := range names {
		class := groupProvider.instantiate(name)
		if class.read(r) == "" {
			r.warn(groupProviders.Key, "the provider '"+name+"' is skipped, as in Java: the key '"+class.Name+"' is not set")
			continue
		}
		sources, usable := r.groupSource(class, r.forProvider(class.Name), use)
		if !usable && !combined {
			// The Java JournalNode stops at the first provider that finds groups for a user. Skipping this provider and
			// querying later ones could give a user groups that Java would not.
			break
		}
		all = append(all, sources...)
	}
	return all
}

// forProvider returns the configuration of one group provider, like CompositeGroupsMapping.prepareConf. It starts from
// the site files, and each key <classKey>.X overrides hadoop.security.group.mapping.X.
func (c *Configuration) forProvider(classKey string) *Configuration {
	own := *c
	own.props = maps.Clone(c.siteProps)
	for key, p := range c.props {
		if rest, ok := strings.CutPrefix(key, classKey+"."); ok {
			own.props[groupMapping.Name+"."+rest] = p
		}
	}
	return &own
}

// simpleName removes the optional org.apache.hadoop.security package prefix from a class name.
func simpleName(class string) string { return strings.TrimPrefix(class, securityPackage) }

// groupSource returns the group source that corresponds to a Java mapping class. The class argument is the key that
// names the class, and conf holds the source's settings. NullGroupsMapping is usable but yields no source. If usable is
// false, the reason has been recorded in r.
func (r *reader) groupSource(class typedKey[string], conf *Configuration, use groupACLs) (sources []GroupSource, usable bool) {
	switch name := simpleName(class.read(r)); name {
	case simpleName(defaultGroupMapping), "JniBasedUnixGroupsMapping":
		return []GroupSource{{}}, true
	case "ShellBasedUnixGroupsMapping":
		return []GroupSource{{Shell: true}}, true
	case "LdapGroupsMapping", "RuleBasedLdapGroupsMapping":
		ruleBased := name == "RuleBasedLdapGroupsMapping"
		directory := r.ldap(conf, use, ruleBased)
		if directory != nil {
			return []GroupSource{{LDAP: directory}}, true
		}
	case "NullGroupsMapping":
		return nil, true
	default:
		const remedy = "set " + defaultGroupMapping + " or " + securityPackage + "LdapGroupsMapping"
		r.reportUnresolvableGroups(use, class.Key, "this group mapping is not supported", remedy)
	}
	return nil, false
}

// reportUnresolvableGroups reports that key prevents gojn from finding groups that the Java JournalNode would find.
// This is normally a warning, because missing groups can only deny access. If an ACL blocks a group, however, gojn
// would admit users that Java rejects, so the problem is recorded as an error.
func (r *reader) reportUnresolvableGroups(use groupACLs, key Key, reason, remedy string) {
	remedy = "list users instead of groups in the ACL, or " + remedy
	if len(use.blockKeys) > 0 {
		err := unsupported.BlockedGroups.Errorf("%s, so gojn cannot deny access to the groups listed in %s",
			reason, strings.Join(use.blockKeys, ", "))
		r.rejectUnsupported(key.Name, err, remedy)
		return
	}
	r.warn(key, unsupported.GroupMapping.Sprintf("%s: users who are authorized only through a group in %s are denied; %s",
		reason, strings.Join(use.allowKeys, ", "), remedy))
}

// parseDuration parses a duration with a unit, such as 10s, or a plain number of milliseconds.
func parseDuration(s string) (time.Duration, error) {
	if d, err := conffile.Milliseconds.Parse(s); err == nil {
		return d, nil
	}
	d, err := time.ParseDuration(strings.ToLower(conffile.Trim(s)))
	if err != nil {
		return 0, errors.New("not a duration")
	}
	return d, nil
}

// parseStaticGroups parses a mapping of the form user=group1,group2;user2= like Java's Groups.parseStaticMapping. Names
// are not trimmed, and an entry such as a=b=c is an error.
func parseStaticGroups(s string) (map[string][]string, error) {
	static := map[string][]string{}
	for _, mapping := range splitNonEmpty(s, ';') {
		parts := splitNonEmpty(mapping, '=')
		if len(parts) < 1 || len(parts) > 2 {
			return nil, errors.New("not of the form user=group1,group2;user2=")
		}
		static[parts[0]] = nil
		if len(parts) == 2 {
			static[parts[0]] = splitNonEmpty(parts[1], ',')
		}
	}
	return static, nil
}

// splitNonEmpty splits s at separator and drops empty parts, as Java's StringTokenizer does.
func splitNonEmpty(s string, separator rune) []string {
	return strings.FieldsFunc(s, func(r rune) bool { return r == separator })
}
