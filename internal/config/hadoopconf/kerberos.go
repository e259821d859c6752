package hadoopconf

import (
	"cmp"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"

	"gojn/internal/config/conffile"
	"gojn/internal/config/krb5conf"
)

var kerberosKeys = &section{title: "Kerberos"}

var (
	authentication = newKey(kerberosKeys, Key{
		Name: "hadoop.security.authentication", Default: "simple", File: CoreDefault,
		Doc: "`kerberos`: clients need a ticket. `simple`: the node trusts the user name that they send. `-D` cannot " +
			"disable Kerberos if a site file enables it.",
	}, conffile.WithMessage(conffile.OneOf("simple", "kerberos"),
		"Invalid attribute value for hadoop.security.authentication of %s"))
	journalNodePrincipal = newKey(kerberosKeys, Key{
		Name: "dfs.journalnode.kerberos.principal", File: HDFSDefault,
		Doc: "This node's principal, as in `jn/_HOST@EXAMPLE.COM`. `_HOST` is the host of " +
			"`dfs.journalnode.rpc-address`. Required with Kerberos.",
	}, conffile.Text)
	journalNodeKeytab = newKey(kerberosKeys, Key{
		Name: "dfs.journalnode.keytab.file", File: HDFSDefault,
		Doc: "Keytab with the key of this principal. Required with Kerberos.",
	}, conffile.Text)
	rpcProtection = newKey(kerberosKeys, Key{
		Name: "hadoop.rpc.protection", Default: "authentication", File: CoreDefault,
		Doc: "Protection of RPC messages: `authentication` (none), `integrity` (signed) or `privacy` (encrypted). " +
			"With a list, the client chooses.",
	}, protectionLevels)
	saslResolver = newKey(kerberosKeys, Key{
		Name: "hadoop.security.saslproperties.resolver.class",
		Doc: "`" + defaultResolver + "`, which changes nothing, or `" + portResolver + "`, which reads " +
			"`ingress.port.sasl.configured.ports` and `ingress.port.sasl.prop.<port>`. Other classes are not supported.",
	}, conffile.Text)
	resolverPorts = newKey(kerberosKeys, Key{
		Name: "ingress.port.sasl.configured.ports",
		Doc:  "Ports that have their own protection level, separated by commas.",
	}, conffile.Text)
	portProtection = newKey(kerberosKeys, Key{
		Name: "ingress.port.sasl.prop.<port>", Default: "privacy",
		Doc: "Overrides `hadoop.rpc.protection` if the RPC port is one of these ports.",
	}, protectionLevels)
	nameNodePrincipal = newKey(kerberosKeys, Key{
		Name: "dfs.namenode.kerberos.principal",
		Doc: "The NameNodes' principal, as in `nn/_HOST@EXAMPLE.COM`. It may fetch edits. With " +
			"`hadoop.security.authorization` no other principal may write journals.",
	}, conffile.Text)
	perNameNodePrincipal = newKey(kerberosKeys, Key{
		Name: "dfs.namenode.kerberos.principal.<nameservice>.<namenode>",
		Doc:  "The same for one NameNode, or without `.<namenode>` for one nameservice, but only to fetch edits.",
	}, conffile.Text)
	nameNodeAddress = newKey(kerberosKeys, Key{
		Name: "dfs.namenode.rpc-address",
		Doc: "Its host replaces `_HOST` in the principal of a NameNode that fetches edits. The default is the host " +
			"of `fs.defaultFS`.",
	}, conffile.Text)
	perNameNodeAddress = newKey(kerberosKeys, Key{
		Name: "dfs.namenode.rpc-address.<nameservice>.<namenode>",
		Doc:  "The same for one NameNode, or without `.<namenode>` for a nameservice that has only one.",
	}, conffile.Text)
	serviceAddress = newKey(kerberosKeys, Key{
		Name: "dfs.namenode.servicerpc-address",
		Doc:  "Like the host of `dfs.namenode.rpc-address`, its host is [known](security.md#the-http-port) while the ticket is waived.",
	}, conffile.Text)
	perServiceAddress = newKey(kerberosKeys, Key{
		Name: "dfs.namenode.servicerpc-address.<nameservice>.<namenode>",
		Doc:  "The same for one NameNode, or without `.<namenode>` for a nameservice that has only one.",
	}, conffile.Text)
	defaultFS = newKey(kerberosKeys, Key{
		Name: "fs.defaultFS", Default: "file:///", File: CoreDefault,
		Doc: "See `dfs.namenode.rpc-address`.",
	}, conffile.Text)
	krb5Realm = newKey(kerberosKeys, Key{
		Name: "java.security.krb5.realm",
		Doc: "Overrides the default realm of krb5.conf. It is a JVM property, set with `-D`, and requires the next " +
			"one.",
	}, conffile.Text)
	krb5KDCs = newKey(kerberosKeys, Key{
		Name: "java.security.krb5.kdc",
		Doc:  "The hosts of its KDCs, separated by colons.",
	}, conffile.Text)
	authToLocal = newKey(kerberosKeys, Key{
		Name: "hadoop.security.auth_to_local",
		Doc: "Rules that map principals to user names. Without rules `nn/host@REALM` is the user `nn` if REALM is " +
			"the default realm of krb5.conf.",
	}, conffile.Text)
	authToLocalMechanism = newKey(kerberosKeys, Key{
		Name: "hadoop.security.auth_to_local.mechanism", Default: "hadoop", File: CoreDefault, In27: NotIn27,
		Default27: "mit", ByRelease: true,
		Doc: "A principal that no rule maps to a simple name is rejected (`hadoop`) or used as the user name (`mit`).",
	}, conffile.OneOf("hadoop", "mit"))
)

// Security holds the authentication settings. Without Kerberos, only AdminsOnly, Administrators, and Web can be set.
type Security struct {
	Kerberos bool
	// Principal is the node's own principal. Its host may be _HOST, and it may omit the realm to use the default realm
	// of krb5.conf.
	Principal, Keytab Setting
	// These fields list SASL protection levels. The first holds those that the node and the journalnode commands accept
	// when they call a node, and the second those that this node's RPC port offers to its clients. Each contains one or
	// more of "authentication", "integrity", and "privacy", in order of preference.
	Protection, OfferedProtection []string
	AuthToLocal                   Setting    // rules that turn principals into user names
	AuthToLocalMechanism          string     // how the AuthToLocal rules are evaluated: "hadoop" or "mit"
	NameNodes                     []NameNode // NameNodes that may fetch edits
	AdminsOnly                    bool       // whether the Administrators ACL guards /jmx, /conf, /stacks, and similar endpoints
	Administrators                Setting
	Web                           WebAuthentication
	Krb5Override                  krb5conf.Fixed
}

// LoadKrb5Conf reads krb5.conf and applies any configured override of the realm and KDCs.
func (s Security) LoadKrb5Conf() (*krb5conf.Config, error) {
	return krb5conf.Load(krb5conf.DefaultPath(os.Getenv), krb5conf.Options{Fixed: s.Krb5Override})
}

// A NameNode holds a NameNode's principal, which may contain _HOST, and the hosts of its RPC addresses for clients and for
// services, which are empty if unknown.
type NameNode struct{ Principal, Host, ServiceHost string }

func (r *reader) security() Security {
	r.secure = r.kerberosEnabled()
	if !r.secure {
		r.warnIgnoredHTTPRestrictions()
		if !authorizationEnabled.read(r) {
			return Security{}
		}
		return Security{AdminsOnly: r.adminsOnly(), Administrators: readSetting(r, administrators), Web: r.webWithoutKerberos()}
	}
	s := Security{
		Kerberos:             true,
		Principal:            r.principal(journalNodePrincipal),
		Keytab:               readSetting(r, journalNodeKeytab),
		AuthToLocal:          readSetting(r, authToLocal),
		AuthToLocalMechanism: authToLocalMechanism.read(r),
		NameNodes:            r.nameNodes(),
		AdminsOnly:           r.adminsOnly(),
		Administrators:       readSetting(r, administrators),
		Web:                  r.webAuthentication(),
	}
	s.Protection, s.OfferedProtection = r.protection()
	realm := krb5Realm.read(r)
	kdcs := strings.Fields(strings.ReplaceAll(krb5KDCs.read(r), ":", " "))
	if realm != "" && len(kdcs) > 0 {
		s.Krb5Override = krb5conf.Fixed{Realm: realm, KDCs: kdcs}
	}
	if s.Keytab.Value == "" {
		r.rejectInvalid(s.Keytab.Key, "", "Running in secure mode, but config doesn't have a keytab for key: "+s.Keytab.Key,
			"set this key to the path of this node's keytab", nil)
	}
	if s.Principal.Value == "" {
		r.rejectInvalid(s.Principal.Key, "", "Kerberos requires a principal for this node", "set a value like jn/_HOST@EXAMPLE.COM", nil)
	}
	return s
}

// kerberosEnabled reports whether hadoop.security.authentication is "kerberos", either in the site files alone or after
// -conf and -D are applied. The Java JournalNode requires tickets in both cases, because its login code reads only the
// site files, while its RPC server also sees -conf and -D. See SecurityUtil.getAuthenticationMethod.
func (r *reader) kerberosEnabled() bool {
	siteFiles := *r.Configuration
	siteFiles.props = r.siteProps
	site := &reader{Configuration: &siteFiles}
	secure := authentication.read(r) == "kerberos" || authentication.read(site) == "kerberos"
	r.addErrors(site.errs...)
	return secure
}

var principalForm = regexp.MustCompile(`^[^/@\s]+(?: +[^/@\s]+)*/([^/@\s]+)@[^/@\s]+$`)

// checkPrincipal returns an error if name is not a well-formed service principal. The Java JournalNode accepts a
// malformed name, which then matches no keytab entry or client.
func checkPrincipal(name string) error {
	switch m := principalForm.FindStringSubmatch(name); {
	case !strings.Contains(name, "@") || strings.HasSuffix(name, "@"):
		return errors.New("the realm is missing")
	case m == nil:
		return errors.New("not of the form service/host@REALM")
	case m[1] != "_HOST" && strings.Contains(strings.ToUpper(name), "_HOST"):
		return errors.New("_HOST is replaced by the host name only if it is in upper case and stands alone between / and @")
	}
	return nil
}

// withPlaceholderRealm appends a placeholder realm to name if it has none. This lets the node's own principals, which
// may rely on the default realm of krb5.conf, pass checkPrincipal.
func withPlaceholderRealm(name string) string {
	if strings.Contains(name, "@") {
		return name
	}
	return name + "@DEFAULT"
}

func (r *reader) principal(key typedKey[string]) Setting {
	s := readSetting(r, key)
	name := s.Value
	if key.Name == journalNodePrincipal.Name {
		name = withPlaceholderRealm(name)
	}
	if err := checkPrincipal(name); err != nil && s.Value != "" {
		r.rejectInvalid(s.Key, s.Value, err.Error(), "use the form service/_HOST@EXAMPLE.COM", err)
	}
	return s
}

// nameNodes returns the principals and hosts of the NameNodes in all nameservices, like DFSUtil.getAllNnPrincipals. If there
// is no nameservice, it returns the only NameNode.
func (r *reader) nameNodes() []NameNode {
	var nodes []NameNode
	nameservices := allNameservices.read(r)
	if len(nameservices) == 0 {
		nameservices = []string{""}
	}
	for _, nameservice := range nameservices {
		ids := nameNodeIDs.instantiate(nameservice).read(r)
		if len(ids) == 0 {
			ids = []string{""}
		}
		for _, id := range ids {
			principalKey := r.mostSpecificKey(nameNodePrincipal, perNameNodePrincipal, nameservice, id)
			n := NameNode{Principal: r.principal(principalKey).Value}
			addressKey := r.mostSpecificKey(nameNodeAddress, perNameNodeAddress, nameservice, id)
			rpcAddress := cmp.Or(addressKey.read(r), defaultFS.read(r))
			if a, err := conffile.ParseSocketAddress(rpcAddress, 0); err == nil {
				n.Host = a.Host
			}
			serviceKey := r.mostSpecificKey(serviceAddress, perServiceAddress, nameservice, id)
			if a, err := conffile.ParseSocketAddress(serviceKey.read(r), 0); err == nil {
				n.ServiceHost = a.Host
			}
			if n.Principal != "" && !slices.Contains(nodes, n) {
				nodes = append(nodes, n)
			}
		}
	}
	return nodes
}

// mostSpecificKey returns the most specific variant of a key that is set for a NameNode, like
// NameNode.initializeGenericKeys. It prefers the per-NameNode key, then the per-nameservice key, and falls back to
// general.
func (r *reader) mostSpecificKey(general, specific typedKey[string], nameservice, namenode string) typedKey[string] {
	one := specific.instantiate(nameservice, namenode)
	ofNameservice := one
	ofNameservice.Name = strings.TrimSuffix(one.Name, "."+namenode)
	for _, key := range []typedKey[string]{one, ofNameservice} {
		if r.isSet(key.Name) {
			return key
		}
	}
	return general
}
