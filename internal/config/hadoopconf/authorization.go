package hadoopconf

import (
	"errors"
	"slices"
	"strings"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/config/value"
)

var authorization = &section{title: "Who may use the RPC port"}

var (
	authorizationEnabled = newKey(authorization, Key{Name: "hadoop.security.authorization", Default: "false", File: CoreDefault,
		Doc: "`true`: the lists below restrict who may open a connection. They are also read from hadoop-policy.xml in the configuration directory " +
			"(or the file that `HADOOP_POLICYFILE` names)."}, value.Boolean)

	defaultLists = newServiceKeys("security.service.authorization.default", "*", SameIn27,
		"Who may open a connection for a protocol that has no such list: `user1,user2 group1,group2`, `*` for all, a blank for none.")
	qjournalLists = newServiceKeys("security.qjournal.service.protocol", "", SameIn27,
		"The same for QJournalProtocol: the users of NameNodes and JournalNodes.")
	interQJournalLists = newServiceKeys("security.interqjournal.service.protocol", "", NotIn27,
		"The same for InterQJournalProtocol: the users of JournalNodes.")

	proxyUser = newKey(authorization, Key{Name: "hadoop.proxyuser.<user>.*",
		Doc: "`hosts`, `users`, `groups`: from where and for whom this user may act. NameNodes do not need it."}, value.Text)

	groupMapping = newKey(authorization, Key{Name: "hadoop.security.group.mapping", Default: unixGroups, File: CoreDefault, Status: Refused,
		Doc: "Groups are those of the system, found by the command `id`, or without it in /etc/group. Another class than " +
			"JniBasedUnixGroupsMappingWithFallback, JniBasedUnixGroupsMapping and ShellBasedUnixGroupsMapping is refused if " +
			"`hadoop.security.authorization` is on and a list names a group."}, value.Text)
	groupsCache = newKey(authorization, Key{Name: "hadoop.security.groups.cache.secs", Default: "300", File: CoreDefault,
		Doc: "Seconds after which a user's groups are looked up again. If that fails they are used ten times as long."}, value.Positive(value.Duration(time.Second)))
	negativeCache = newKey(authorization, Key{Name: "hadoop.security.groups.negative-cache.secs", Default: "30", File: CoreDefault,
		Doc: "Seconds after which a user without groups is looked up again. 0 or less: each time."}, value.Duration(time.Second))
	groupTimeout = newKey(authorization, Key{Name: "hadoop.security.groups.shell.command.timeout", Default: "0s", File: CoreDefault, In27: NotIn27,
		ReadLater: true, Doc: "How long a look-up may take, as in `10s`. 0, and more than 30 s, means 30 s."},
		value.New(parseTime, "set a time like 10s"))
	staticGroups = newKey(authorization, Key{Name: "hadoop.user.group.static.mapping.overrides", Default: "dr.who=;", File: CoreDefault,
		Doc: "Groups of users that are not looked up: `user=group1,group2;user2=`."},
		value.New(parseStaticGroups, "set user=group1,group2 and separate users by ;"))
)

const unixGroups = "org.apache.hadoop.security.JniBasedUnixGroupsMappingWithFallback"

// serviceKeys are the lists of a protocol.
type serviceKeys struct{ acl, blockedACL, hosts, blockedHosts typedKey[string] }

func newServiceKeys(prefix, everybody string, in27 In27, doc string) serviceKeys {
	add := func(suffix, def, doc string) typedKey[string] {
		return newKey(authorization, Key{Name: prefix + suffix, Default: def, In27: in27, Doc: doc}, value.Verbatim)
	}
	return serviceKeys{
		add(".acl", everybody, doc),
		add(".acl.blocked", "", "Who may not, even if the list above has them."),
		add(".hosts", everybody, "From which machines: addresses, IPv4 ranges like 10.0.0.0/8, host names, or `*`."),
		add(".hosts.blocked", "", "From which not."),
	}
}

// Authorization is who may open RPC connections. Unless Enabled only ProxyUsers counts, with Groups for it.
type Authorization struct {
	Enabled    bool
	ProxyUsers map[string]ProxyUser
	Release    compat.Release // whose words a refusal has
	Services   []Service
	Groups     GroupMapping
}

// Service has the lists of one protocol (HDFSPolicyProvider), not parsed yet.
type Service struct {
	Protocol                             string // as connections name it
	ACL, BlockedACL, Hosts, BlockedHosts Setting
	// Client is the only principal that may use the protocol, with _HOST for the machine that connects; "" for any.
	Client string
}

// ProxyUser is for whom a user may act, and from where (hadoop.proxyuser.<user>.*). An empty list has no user.
type ProxyUser struct{ Users, Groups, Hosts Setting }

// GroupMapping is how the groups of users are found (Java Groups).
type GroupMapping struct {
	CacheTime         time.Duration       // after which a user's groups are looked up again, more than 0
	NegativeCacheTime time.Duration       // the same for a user without groups; 0: each time
	Timeout           time.Duration       // of a look-up, more than 0
	Static            map[string][]string // groups of users that are not looked up
}

// maxGroupTimeout limits what is unlimited in Java: the connection waits, and others with it.
const maxGroupTimeout = 30 * time.Second

func (r *reader) authorization() Authorization {
	a := Authorization{Enabled: authorizationEnabled.read(r), ProxyUsers: r.proxyUsers()}
	needsGroups := a.Enabled
	for _, u := range a.ProxyUsers {
		needsGroups = needsGroups || u.Groups.Value != "" && u.Groups.Value != "*"
	}
	if a.Enabled || len(a.ProxyUsers) > 0 {
		a.Release = r.release
	}
	if a.Enabled {
		a.Services = r.services()
	}
	if needsGroups {
		a.Groups = r.groupMapping(a.Enabled, r.listsWithGroups(a))
	}
	return a
}

// listsWithGroups returns the keys of the lists in use that name a group.
func (r *reader) listsWithGroups(a Authorization) (keys []string) {
	add := func(key, users, groups string) {
		if _, named, _ := value.ParseACL(users, groups); len(named) > 0 {
			keys = append(keys, key)
		}
	}
	var lists []Setting
	for _, s := range a.Services {
		lists = append(lists, s.ACL, s.BlockedACL)
	}
	if a.Enabled && r.secure {
		lists = append(lists, setting(r, administrators))
	}
	for _, list := range lists {
		users, groups := value.SplitACL(list.Value)
		add(list.Key, users, groups)
	}
	for _, u := range a.ProxyUsers {
		add(u.Groups.Key, u.Users.Value, u.Groups.Value)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// services reads the lists, with hadoop-policy.xml after the other files and before -D (ServiceAuthorizationManager.refresh).
func (r *reader) services() []Service {
	conf, err := r.withPolicy()
	if err != nil {
		r.fail(err)
		return nil
	}
	nameNode := nameNodePrincipal.read(r)
	if conf == r.Configuration && (!r.secure || nameNode == "") { // otherwise each protocol is for one principal
		r.warn(authorizationEnabled.Key, "there is no "+r.policyFile()+" in the configuration directory: all users may connect whom no other "+
			"security.* key excludes")
	}
	for _, w := range conf.warnings {
		if !slices.Contains(r.warnings, w) {
			r.warnings = append(r.warnings, w)
		}
	}
	policy := &reader{Configuration: conf}
	service := func(protocol string, keys serviceKeys, client typedKey[string]) Service {
		orDefault := func(key, def typedKey[string]) Setting {
			if !policy.isSet(key.Name) {
				key = def
			}
			return setting(policy, key)
		}
		s := Service{Protocol: "org.apache.hadoop.hdfs.qjournal.protocol." + protocol,
			ACL:          orDefault(keys.acl, defaultLists.acl),
			BlockedACL:   orDefault(keys.blockedACL, defaultLists.blockedACL),
			Hosts:        orDefault(keys.hosts, defaultLists.hosts),
			BlockedHosts: orDefault(keys.blockedHosts, defaultLists.blockedHosts)}
		if r.secure {
			s.Client = r.principal(client).Value
		}
		return s
	}
	services := []Service{service("QJournalProtocol", qjournalLists, nameNodePrincipal)}
	if r.release != compat.Hadoop27 || r.secure { // with Kerberos gojn's nodes ask each other only by this protocol
		services = append([]Service{service("InterQJournalProtocol", interQJournalLists, journalNodePrincipal)}, services...)
	} else if nameNode != "" {
		// SecurityUtil.getKerberosInfo of 2.7 also reads it without Kerberos, and then no user has that name.
		r.refuse(nameNodePrincipal.Name, "with "+authorizationEnabled.Name+", 2.7 compares users with it, and without Kerberos no user has such a name",
			"remove it from this node's files")
	}
	r.fail(policy.errs...)
	return services
}

// proxyUsers returns the users that may act for others (DefaultImpersonationProvider.init), nil if there are none.
func (r *reader) proxyUsers() map[string]ProxyUser {
	var users map[string]ProxyUser
	proxyUser.each(r, func(rest string, key typedKey[string]) {
		dot := strings.LastIndexByte(rest, '.')
		if dot <= 0 {
			return
		}
		u := users[rest[:dot]]
		switch rest[dot+1:] {
		case "users":
			u.Users = setting(r, key)
		case "groups":
			u.Groups = setting(r, key)
		case "hosts":
			u.Hosts = setting(r, key)
		default:
			return
		}
		if users == nil {
			users = map[string]ProxyUser{}
		}
		users[rest[:dot]] = u
	})
	return users
}

// groupMapping refuses another class than those of the system's groups if lists depend on it. Without authorization every client
// may do anything, and what a proxy user may do makes no difference.
func (r *reader) groupMapping(authorizes bool, lists []string) GroupMapping {
	class := strings.TrimPrefix(groupMapping.read(r), "org.apache.hadoop.security.")
	system := []string{"JniBasedUnixGroupsMappingWithFallback", "JniBasedUnixGroupsMapping", "ShellBasedUnixGroupsMapping"}
	const unsupported = "this group mapping is not supported"
	switch {
	case slices.Contains(system, class) || len(lists) == 0:
	case authorizes:
		r.refuse(groupMapping.Name, unsupported+", and a group is named in "+strings.Join(lists, ", "),
			"name users there in place of groups, or set "+unixGroups)
	default:
		r.warn(groupMapping.Key, unsupported+": hadoop.proxyuser.*.groups are groups of the system")
	}
	timeout := groupTimeout.read(r)
	if timeout <= 0 || timeout > maxGroupTimeout {
		timeout = maxGroupTimeout
	}
	return GroupMapping{CacheTime: groupsCache.read(r), NegativeCacheTime: max(0, negativeCache.read(r)), Timeout: timeout, Static: staticGroups.read(r)}
}

// parseTime reads a time with its unit, or a number of milliseconds.
func parseTime(s string) (time.Duration, error) {
	if d, err := value.Milliseconds.Parse(s); err == nil {
		return d, nil
	}
	d, err := time.ParseDuration(strings.ToLower(value.Trim(s)))
	if err != nil {
		return 0, errors.New("not a time")
	}
	return d, nil
}

// parseStaticGroups is Java's Groups.parseStaticMapping: nothing is trimmed, and a part with two "=" is an error.
func parseStaticGroups(s string) (map[string][]string, error) {
	fields := func(s string, separator rune) []string {
		return strings.FieldsFunc(s, func(r rune) bool { return r == separator })
	}
	static := map[string][]string{}
	for _, mapping := range fields(s, ';') {
		parts := fields(mapping, '=')
		if len(parts) < 1 || len(parts) > 2 {
			return nil, errors.New("not of the form user=group1,group2;user2=")
		}
		static[parts[0]] = nil
		if len(parts) == 2 {
			static[parts[0]] = fields(parts[1], ',')
		}
	}
	return static, nil
}
