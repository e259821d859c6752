package hadoopconf

import (
	"slices"
	"strings"

	"gojn/internal/base/compat"
	"gojn/internal/base/unsupported"
	"gojn/internal/config/conffile"
)

var authorizationKeys = &section{title: "RPC authorization"}

var (
	authorizationEnabled = newKey(authorizationKeys, Key{
		Name: "hadoop.security.authorization", Default: "false", File: CoreDefault,
		Doc: "`true` enables service-level authorization with the ACLs below. They are also read from " +
			"hadoop-policy.xml in the configuration directory (or the file that `HADOOP_POLICYFILE` names).",
	}, conffile.Boolean)

	defaultACLKeys = newServiceKeys("security.service.authorization.default", "*", SameIn27,
		"The ACL for a protocol that has none of its own: `user1,user2 group1,group2`, `*` for everyone, or a space for nobody.")
	qjournalACLKeys = newServiceKeys("security.qjournal.service.protocol", "", SameIn27,
		"The ACL for QJournalProtocol, which NameNodes and JournalNodes use.")
	interQJournalACLKeys = newServiceKeys("security.interqjournal.service.protocol", "", NotIn27,
		"The ACL for InterQJournalProtocol, which JournalNodes use.")

	proxyUser = newKey(authorizationKeys, Key{
		Name: "hadoop.proxyuser.<user>.*",
		Doc:  "`hosts`, `users`, `groups`: whom this user may impersonate, and from where. NameNodes do not need it.",
	}, conffile.Text)
)

// serviceKeys holds the keys for the ACLs and host lists of one RPC protocol.
type serviceKeys struct{ acl, blockedACL, hosts, blockedHosts typedKey[string] }

func newServiceKeys(prefix, allowDefault string, in27 In27, doc string) serviceKeys {
	add := func(suffix, def, doc string) typedKey[string] {
		return newKey(authorizationKeys, Key{Name: prefix + suffix, Default: def, In27: in27, Doc: doc}, conffile.Verbatim)
	}
	return serviceKeys{
		add(".acl", allowDefault, doc),
		add(".acl.blocked", "", "Users and groups that are denied, even if the ACL allows them."),
		add(".hosts", allowDefault, "The allowed hosts: addresses, IPv4 ranges like 10.0.0.0/8, host names, or `*`."),
		add(".hosts.blocked", "", "The denied hosts."),
	}
}

// Authorization specifies who may open RPC connections. If Enabled is false, only the impersonation rules in ProxyUsers
// are enforced, using Groups to resolve any groups that they name.
type Authorization struct {
	Enabled    bool
	ProxyUsers map[string]ProxyUser
	Release    compat.Release // determines the wording of access-denied messages
	Services   []Service
	Groups     GroupMapping
}

// A Service holds the unparsed ACLs and host lists of one RPC protocol. See Java's HDFSPolicyProvider.
type Service struct {
	Protocol                             string // protocol name as sent by clients
	ACL, BlockedACL, Hosts, BlockedHosts Setting
	// Client, if non-empty, is the only principal that may use the protocol. _HOST stands for the connecting host.
	Client string
}

// A ProxyUser specifies whom a user may impersonate and from which hosts (hadoop.proxyuser.<user>.*). An empty list
// matches nothing.
type ProxyUser struct{ Users, Groups, Hosts Setting }

func (r *reader) authorization() Authorization {
	a := Authorization{Enabled: authorizationEnabled.read(r), ProxyUsers: r.proxyUsers()}
	needsGroups := a.Enabled
	for _, u := range a.ProxyUsers {
		if u.Groups.Value != "" && u.Groups.Value != "*" {
			needsGroups = true
		}
	}
	if a.Enabled || len(a.ProxyUsers) > 0 {
		a.Release = r.release
	}
	if a.Enabled {
		a.Services = r.services()
	}
	if needsGroups {
		a.Groups = r.groupMapping(r.findGroupACLs(a))
	}
	return a
}

// groupACLs records which of the ACLs in effect name a group.
type groupACLs struct {
	hasProtocolACL       bool     // an RPC protocol's ACL names a group, so NameNode access may depend on groups
	allowKeys, blockKeys []string // keys of the ACLs that allow groups and of those that block groups
}

func (r *reader) findGroupACLs(a Authorization) groupACLs {
	var use groupACLs
	add := func(keys *[]string, key, users, groups string) {
		if _, named, _ := conffile.ParseACL(users, groups); len(named) > 0 && !slices.Contains(*keys, key) {
			*keys = append(*keys, key)
		}
	}
	addList := func(keys *[]string, list Setting) {
		users, groups := conffile.SplitACL(list.Value)
		add(keys, list.Key, users, groups)
	}
	for _, s := range a.Services {
		addList(&use.allowKeys, s.ACL)
		addList(&use.blockKeys, s.BlockedACL)
	}
	use.hasProtocolACL = len(use.allowKeys)+len(use.blockKeys) > 0
	if a.Enabled {
		addList(&use.allowKeys, readSetting(r, administrators))
	}
	for _, u := range a.ProxyUsers {
		add(&use.allowKeys, u.Groups.Key, u.Users.Value, u.Groups.Value)
	}
	slices.Sort(use.allowKeys)
	return use
}

// services reads the ACLs and host lists of each RPC protocol. As in ServiceAuthorizationManager.refresh,
// hadoop-policy.xml overrides the other files but not -D.
func (r *reader) services() []Service {
	conf, err := r.withPolicy()
	if err != nil {
		r.addErrors(err)
		return nil
	}
	nameNode := nameNodePrincipal.read(r)
	// Warn about a missing policy file unless Kerberos already restricts each protocol to one principal.
	policyMissing := conf == r.Configuration
	restrictedByKerberos := r.secure && nameNode != ""
	if policyMissing && !restrictedByKerberos {
		r.warn(authorizationEnabled.Key, "there is no "+r.policyFile()+" in the configuration directory: "+
			"all users may connect, unless a security.* key in the site files excludes them")
	}
	r.addWarnings(conf.warnings...)
	policy := &reader{Configuration: conf}
	service := func(protocol string, keys serviceKeys, client typedKey[string]) Service {
		orDefault := func(key, def typedKey[string]) Setting {
			if !policy.isSet(key.Name) {
				key = def
			}
			return readSetting(policy, key)
		}
		s := Service{Protocol: "org.apache.hadoop.hdfs.qjournal.protocol." + protocol,
			ACL:          orDefault(keys.acl, defaultACLKeys.acl),
			BlockedACL:   orDefault(keys.blockedACL, defaultACLKeys.blockedACL),
			Hosts:        orDefault(keys.hosts, defaultACLKeys.hosts),
			BlockedHosts: orDefault(keys.blockedHosts, defaultACLKeys.blockedHosts)}
		if r.secure {
			s.Client = r.principal(client).Value
		}
		return s
	}
	services := []Service{service("QJournalProtocol", qjournalACLKeys, nameNodePrincipal)}
	// With Kerberos, gojn nodes always call each other through InterQJournalProtocol, whatever the release.
	if compat.InterQJournalProtocol.In(r.release) || r.secure {
		interQJournal := service("InterQJournalProtocol", interQJournalACLKeys, journalNodePrincipal)
		services = append([]Service{interQJournal}, services...)
	} else if nameNode != "" {
		// Hadoop 2.7 compares each user with the NameNode principal (SecurityUtil.getKerberosInfo) even without
		// Kerberos. No user name can match a principal then, so it rejects every client.
		err := unsupported.PrincipalWithoutKerberos.Errorf(
			"with %s, Hadoop 2 accepts only clients that log in as this principal; Kerberos is disabled, so every client would be denied",
			authorizationEnabled.Name)
		r.rejectUnsupported(nameNodePrincipal.Name, err, "remove this key from this node's site files")
	}
	r.addErrors(policy.errs...)
	return services
}

// proxyUsers returns the users that may impersonate others, or nil if there are none. See
// DefaultImpersonationProvider.init.
func (r *reader) proxyUsers() map[string]ProxyUser {
	var users map[string]ProxyUser
	proxyUser.forEachMatch(r, func(rest string, key typedKey[string]) {
		name, list, found := strings.CutLast(rest, ".")
		if !found || name == "" {
			return
		}
		u := users[name]
		switch list {
		case "users":
			u.Users = readSetting(r, key)
		case "groups":
			u.Groups = readSetting(r, key)
		case "hosts":
			u.Hosts = readSetting(r, key)
		default:
			return
		}
		if users == nil {
			users = map[string]ProxyUser{}
		}
		users[name] = u
	})
	return users
}
