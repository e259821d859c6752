package hadoopconf

import (
	"cmp"
	"errors"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"gojn/internal/config/conffile"
)

const ldapPrefix = "hadoop.security.group.mapping.ldap"

var ldapKeys = &section{title: "Groups from LDAP",
	intro: "These keys, and the files that they name, are read only if an ACL names a group."}

// ldapKey declares a key whose full name is ldapPrefix followed by k.Name.
func ldapKey[T any](k Key, f conffile.Format[T]) typedKey[T] {
	k.Name = ldapPrefix + k.Name
	return newKey(ldapKeys, k, f)
}

var (
	ldapURL = ldapKey(Key{
		Name: ".url",
		Doc: "The servers, as in `ldap://dc1.example.com,ldaps://dc2.example.com:3269`. A URL must name its host. " +
			"Required.",
	}, conffile.Text)
	ldapSSL = ldapKey(Key{
		Name: ".ssl", Default: "false", File: CoreDefault,
		Doc: "`true`: every URL uses LDAPS, with the following stores.",
	}, conffile.Boolean)
	ldapStore = ldapKey(Key{
		Name: ".ssl.<store>",
		Doc: "`truststore` has the CA certificates for the LDAP servers. The default is the JVM option " +
			"`-Djavax.net.ssl.trustStore`, or else the system's CA certificates. `keystore` may have a client " +
			"certificate.",
	}, conffile.Text)
	ldapStorePassword = ldapKey(Key{
		Name: ".ssl.<store>.password",
		Doc:  "The store's password. The same key with `.file` names a file that has it.",
	}, conffile.Verbatim)

	ldapBindUser = ldapKey(Key{
		Name: ".bind.user",
		Doc:  "The bind user. If unset, the bind is anonymous.",
	}, conffile.Verbatim)
	ldapPassword = ldapKey(Key{
		Name: ".bind.password",
		Doc: "This user's password. The providers in `hadoop.security.credential.provider.path` are searched for " +
			"this key first.",
	}, conffile.Verbatim)
	ldapPasswordAlias = ldapKey(Key{
		Name: ".bind.password.alias", In27: NotIn27,
		Doc: "The password's alias in a credential provider.",
	}, conffile.Text)
	ldapPasswordFile = ldapKey(Key{
		Name: ".bind.password.file",
		Doc:  "A file with the password, which is read if no other key gives one.",
	}, conffile.Text)
	ldapBindUsers = ldapKey(Key{
		Name: ".bind.users", In27: NotIn27,
		Doc: "Aliases of several bind users, which are tried in turn when authentication fails.",
	}, untrimmedList)
	_ = ldapKey(Key{
		Name: ".bind.users.<name>.bind.*", In27: NotIn27,
		Doc: "`user`, `password`, `password.alias` and `password.file` of each of these users.",
	}, conffile.Verbatim)

	ldapBase = ldapKey(Key{
		Name: ".base",
		Doc:  "The search base for users and groups.",
	}, conffile.Text)
	ldapUserBase = ldapKey(Key{
		Name: ".userbase", In27: NotIn27,
		Doc: "The search base for users only.",
	}, conffile.Text)
	ldapGroupBase = ldapKey(Key{
		Name: ".groupbase", In27: NotIn27,
		Doc: "The search base for groups only.",
	}, conffile.Text)
	ldapUserFilter = ldapKey(Key{
		Name: ".search.filter.user", Default: "(&(objectClass=user)(sAMAccountName={0}))", File: CoreDefault,
		Doc: "The filter that finds a user, with `{0}` for the name.",
	}, conffile.Text)
	ldapGroupFilter = ldapKey(Key{
		Name: ".search.filter.group", Default: "(objectClass=group)", File: CoreDefault,
		Doc: "The filter that finds groups. Groups are POSIX groups if it contains `posixGroup` and the users' " +
			"filter contains `posixAccount`.",
	}, conffile.Text)
	ldapFilterArguments = ldapKey(Key{
		Name: ".group.search.filter.pattern", In27: NotIn27,
		Doc: "Attributes of the user, or `userDN`, for `{0}`, `{1}` and so on in the groups' filter. That filter " +
			"alone then finds a user's groups.",
	}, untrimmedList)
	ldapMember = ldapKey(Key{
		Name: ".search.attr.member", Default: "member", File: CoreDefault,
		Doc: "The attribute of a group that lists its members.",
	}, conffile.Text)
	ldapMemberOf = ldapKey(Key{
		Name: ".search.attr.memberof", In27: NotIn27,
		Doc: "The attribute of a user that lists the groups, such as `memberOf`. It saves the second search.",
	}, conffile.Text)
	ldapGroupName = ldapKey(Key{
		Name: ".search.attr.group.name", Default: "cn", File: CoreDefault,
		Doc: "The attribute that has a group's name.",
	}, conffile.Text)
	ldapLevels = ldapKey(Key{
		Name: ".search.group.hierarchy.levels", Default: "0", File: CoreDefault, In27: NotIn27,
		Doc: "How many levels of nested groups are resolved. POSIX groups do not nest.",
	}, conffile.Integer)
	ldapUID = ldapKey(Key{
		Name: ".posix.attr.uid.name", Default: "uidNumber", File: CoreDefault,
		Doc: "The user attribute by which a POSIX group lists its members.",
	}, conffile.Text)
	ldapGID = ldapKey(Key{
		Name: ".posix.attr.gid.name", Default: "gidNumber", File: CoreDefault,
		Doc: "The attribute that has the ID of the primary POSIX group.",
	}, conffile.Text)
	ldapConversion = ldapKey(Key{
		Name: ".conversion.rule", Default: "none", File: CoreDefault, In27: NotIn27,
		Doc: "`to_upper` or `to_lower`: RuleBasedLdapGroupsMapping changes the case of the groups' names.",
	}, conffile.Text)

	ldapConnectTimeout = ldapKey(Key{
		Name: ".connection.timeout.ms", Default: "60000", File: CoreDefault, ReadLater: true,
		Doc: "Timeout in milliseconds for the connection, the TLS handshake and the bind. 0 or less: five minutes.",
	}, conffile.Milliseconds)
	ldapReadTimeout = ldapKey(Key{
		Name: ".read.timeout.ms", Default: "60000", File: CoreDefault, ReadLater: true,
		Doc: "The same for each search response.",
	}, conffile.Milliseconds)
	ldapSearchTimeout = ldapKey(Key{
		Name: ".directory.search.timeout", Default: "10000", File: CoreDefault,
		Doc: "Server-side time limit of a search, in milliseconds. 0: none.",
	}, conffile.Milliseconds)
	ldapAttempts = ldapKey(Key{
		Name: ".num.attempts", Default: "3", File: CoreDefault, In27: NotIn27,
		Doc: "Total number of attempts for a lookup. Each server gets one attempt before any gets a second.",
	}, conffile.Positive(conffile.Integer))
	ldapServerAttempts = ldapKey(Key{
		Name: ".num.attempts.before.failover", Default: "3", File: CoreDefault, In27: NotIn27,
		Doc: "Once all servers have failed, each gets this many attempts, its first included, before the next is " +
			"asked again.",
	}, conffile.Integer)
	ldapFactory = ldapKey(Key{
		Name: ".ctx.factory.class", Default: "com.sun.jndi.ldap.LdapCtxFactory", In27: NotIn27, Status: Refused,
		Doc: "Any other class is treated as [an unsupported group mapping](security.md#groups).",
	}, conffile.Text)
)

// LDAP configures group lookups in an LDAP directory. It corresponds to Hadoop's LdapGroupsMapping.
type LDAP struct {
	Servers   []LDAPServer // never empty
	TLS       HTTPSClient  // client settings for the servers that use TLS
	BindUsers []LDAPUser   // bind users, tried in turn when authentication fails; never empty

	UserBase, GroupBase     string
	UserFilter, GroupFilter Setting
	FilterArguments         []string // user attributes substituted for {0}, {1}, and so on in GroupFilter
	NestingLevels           int      // number of levels of nested groups to resolve
	Conversion              Conversion
	// These fields are LDAP attribute names. MemberOf may be empty.
	Member, MemberOf, GroupName, UID, GID string

	ConnectTimeout, ReadTimeout, SearchTimeout time.Duration // 0 means no timeout of this kind
	Attempts, AttemptsBeforeFailover           int           // at least 1
}

// An LDAPServer is a parsed LDAP server URL.
type LDAPServer struct {
	Address string // host:port
	TLS     bool
	Root    string // DN that the search bases are relative to; may be empty
}

// An LDAPUser holds the credentials for an LDAP bind. The zero value binds anonymously.
type LDAPUser struct{ Name, Password string }

// A Conversion specifies how the case of group names is changed, like Hadoop's RuleBasedLdapGroupsMapping.Rule.
type Conversion string

// These are the valid case conversions for group names.
const (
	NoConversion Conversion = "none"
	ToUpper      Conversion = "to_upper"
	ToLower      Conversion = "to_lower"
)

// An ldapReader reads the settings of one LDAP directory.
type ldapReader struct {
	passwordReader
	acls     groupACLs
	unusable bool // gojn cannot query the directory, and the reason has been recorded
}

// ldap reads the settings of an LDAP directory from conf. If they are unusable, it records the reason and returns nil.
func (r *reader) ldap(conf *Configuration, use groupACLs, ruleBased bool) *LDAP {
	l := &ldapReader{Configuration: conf, acls: use}
	directory := l.directory(ruleBased)
	r.addWarnings(l.warnings...)
	for _, err := range l.errs {
		// If groups are needed only for administrators and proxy users, the node can still serve its NameNodes, so
		// downgrade the error to a warning.
		if bad, ok := errors.AsType[*KeyError](err); ok && !use.hasProtocolACL {
			text := bad.Reason + ": groups are not looked up in LDAP; " + bad.Remedy
			r.addWarnings(Warning{Key: bad.Key, Value: bad.Value, Source: bad.Source, Text: text})
		} else {
			r.addErrors(err)
		}
	}
	if l.unusable || len(l.errs) > 0 {
		return nil
	}
	return directory
}

func (l *ldapReader) directory(ruleBased bool) *LDAP {
	r := &l.reader
	base := func(key typedKey[string]) string {
		if !r.isSet(key.Name) {
			key = ldapBase
		}
		return key.read(r)
	}
	ssl := ldapSSL.read(r)
	d := &LDAP{
		Servers:                l.servers(ssl),
		TLS:                    l.tlsSettings(ssl),
		BindUsers:              l.bindUsers(),
		UserBase:               base(ldapUserBase),
		GroupBase:              base(ldapGroupBase),
		UserFilter:             readSetting(r, ldapUserFilter),
		GroupFilter:            readSetting(r, ldapGroupFilter),
		FilterArguments:        ldapFilterArguments.read(r),
		NestingLevels:          ldapLevels.read(r),
		Conversion:             NoConversion,
		Member:                 ldapMember.read(r),
		MemberOf:               ldapMemberOf.read(r),
		GroupName:              ldapGroupName.read(r),
		UID:                    ldapUID.read(r),
		GID:                    ldapGID.read(r),
		ConnectTimeout:         max(0, ldapConnectTimeout.read(r)),
		ReadTimeout:            max(0, ldapReadTimeout.read(r)),
		SearchTimeout:          max(0, ldapSearchTimeout.read(r)),
		Attempts:               ldapAttempts.read(r),
		AttemptsBeforeFailover: max(1, ldapServerAttempts.read(r)),
	}
	for _, list := range splitLDAPURLs(ldapURL.read(r)) {
		d.Attempts = max(d.Attempts, len(list)) // Java tries a whole space-separated list in one attempt
	}
	if ruleBased {
		d.Conversion = Conversion(strings.ToLower(ldapConversion.read(r)))
		if !slices.Contains([]Conversion{NoConversion, ToUpper, ToLower}, d.Conversion) {
			l.markUnusable(ldapConversion.Key, "unknown case conversion rule", "set none, to_upper or to_lower")
		}
	}
	if class := ldapFactory.read(r); class != ldapFactory.Default {
		l.markUnusable(ldapFactory.Key, "gojn cannot load a custom Java class", "remove this key")
	}
	return d
}

// markUnusable marks the directory as unusable and reports the responsible key. It is for values that gojn cannot use
// but that do not prevent the Java JournalNode from starting.
func (l *ldapReader) markUnusable(key Key, reason, remedy string) {
	l.unusable = true
	l.reportUnresolvableGroups(l.acls, key, reason, remedy)
}

func (l *ldapReader) servers(ssl bool) (servers []LDAPServer) {
	const remedy = "set URLs like ldap://dc1.example.com:389"
	urls := slices.Concat(splitLDAPURLs(ldapURL.read(&l.reader))...)
	if len(urls) == 0 {
		l.rejectInvalid(ldapURL.Name, "", "LDAP URL(s) are not configured", remedy, nil)
		return nil
	}
	var unusable []string
	for _, text := range urls {
		u, err := url.Parse(text)
		if err != nil || !isSupportedLDAPURL(u) {
			unusable = append(unusable, text)
			continue
		}
		server := LDAPServer{TLS: ssl || u.Scheme == "ldaps", Root: strings.TrimPrefix(u.Path, "/")}
		port := "389"
		if server.TLS {
			port = "636"
		}
		server.Address = net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port))
		servers = append(servers, server)
	}
	if len(unusable) > 0 {
		reason := strings.Join(unusable, ", ") + " is not an LDAP URL with a host name"
		l.reportUnresolvableGroups(l.acls, ldapURL.Key, reason, remedy)
	}
	if len(servers) == 0 {
		l.unusable = true
	}
	return servers
}

func isSupportedLDAPURL(u *url.URL) bool {
	isLDAP := u.Scheme == "ldap" || u.Scheme == "ldaps"
	return isLDAP && u.Hostname() != "" && u.User == nil && u.RawQuery == ""
}

// splitLDAPURLs splits text at commas, as Hadoop does, and then splits each part at spaces, as JNDI does. A comma
// within the DN of a URL, as in ldap://host/dc=example,dc=com, is not a separator. Such a URL works in the older Hadoop
// releases, which do not split at commas; later releases break it into unusable pieces.
func splitLDAPURLs(text string) (lists [][]string) {
	var parts []string
	for _, part := range splitNonEmpty(text, ',') {
		last := len(parts) - 1
		continuesDN := last >= 0 && strings.Contains(parts[last], "=") && relativeDN.MatchString(part)
		if continuesDN {
			parts[last] += "," + part
		} else {
			parts = append(parts, part)
		}
	}
	for _, part := range parts {
		lists = append(lists, strings.Fields(part))
	}
	return lists
}

var relativeDN = regexp.MustCompile(`^[\w.-]+=`)

// tlsSettings returns the TLS client settings for LDAPS. As in Java, Hadoop's keystore and truststore keys apply only
// if ssl is true; an ldaps URL alone does not enable them. The fallback is the javax.net.ssl system properties.
func (l *ldapReader) tlsSettings(ssl bool) HTTPSClient {
	store := func(name, property string) KeyStore {
		location := readSetting(&l.reader, ldapStore.instantiate(name))
		if ssl && location.Value != "" {
			password := ldapStorePassword.instantiate(name)
			file := typedKey[string]{Key{Name: password.Name + ".file"}, conffile.Text}
			return KeyStore{
				Key:      location.Key,
				Location: location.Value,
				Source:   location.Source,
				Type:     "jks",
				Password: l.password("", password, file),
			}
		}
		return KeyStore{Key: property, Location: l.system[property], Type: "jks", Password: l.system[property+"Password"]}
	}
	return HTTPSClient{
		TrustStore:       store("truststore", "javax.net.ssl.trustStore"),
		KeyStore:         store("keystore", "javax.net.ssl.keyStore"),
		KeyOptional:      true,
		HostnameVerifier: "STRICT",
	}
}

// bindUsers returns the bind users, like LdapGroupsMapping.initializeBindUsers.
func (l *ldapReader) bindUsers() (users []LDAPUser) {
	names := ldapBindUsers.read(&l.reader)
	if len(names) == 0 {
		return []LDAPUser{l.bindUser(ldapPrefix)}
	}
	for _, name := range names {
		prefix := ldapBindUsers.Name + "." + name
		if key := replaceLDAPPrefix(prefix, ldapBindUser).Name; !l.isSet(key) {
			reason := "Bind username or password not configured for user: " + name
			l.rejectInvalid(ldapBindUsers.Name, strings.Join(names, ","), reason, "set "+key, nil)
		}
		users = append(users, l.bindUser(prefix))
	}
	return users
}

// replaceLDAPPrefix returns a copy of key whose name begins with prefix instead of ldapPrefix.
func replaceLDAPPrefix(prefix string, key typedKey[string]) typedKey[string] {
	key.Name = prefix + strings.TrimPrefix(key.Name, ldapPrefix)
	return key
}

func (l *ldapReader) bindUser(prefix string) LDAPUser {
	user := LDAPUser{Name: replaceLDAPPrefix(prefix, ldapBindUser).read(&l.reader)}
	if user.Name != "" {
		alias := replaceLDAPPrefix(prefix, ldapPasswordAlias).read(&l.reader)
		passwordKey := replaceLDAPPrefix(prefix, ldapPassword)
		fileKey := replaceLDAPPrefix(prefix, ldapPasswordFile)
		user.Password = l.password(alias, passwordKey, fileKey)
	}
	return user
}

// password returns the first non-empty password that it finds, like LdapGroupsMapping.getPasswordForBindUser. It looks
// up alias and then the key's name in the credential providers, then tries the key's value, and finally reads the
// password file. If a provider is unusable, it reports that and, like Java, still tries the value and the file.
func (l *ldapReader) password(alias string, key, file typedKey[string]) string {
	for _, name := range []string{alias, key.Name} {
		if name == "" {
			continue
		}
		password, _, err := l.providerPassword(name)
		if err != nil {
			l.reportUnresolvableGroups(l.acls, providerPath.Key, err.Error()+"; this provider may hold an LDAP password",
				"store the LDAP passwords in a readable, local JCEKS provider")
			break
		}
		if password != "" {
			return password
		}
	}
	if password := l.clearTextPassword(key); password != "" {
		return password
	}
	path := file.read(&l.reader)
	if path == "" {
		return ""
	}
	data, err := l.options.ReadFile(path)
	if err != nil {
		l.rejectInvalid(file.Name, path, "Could not read password file: "+err.Error(),
			"check that the file exists and that the JournalNode user can read it", err)
	}
	return conffile.Trim(string(data))
}
