package security

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"gojn/hadooprpc"
	"gojn/internal/base/shell"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/config/krb5conf"
	"gojn/internal/security/kerberos"
)

// An identity holds the node's own principal, its keytabs, and the auth_to_local rules that map principals to user
// names. A nil *identity means that Kerberos is disabled.
type identity struct {
	conf      *krb5conf.Config
	settings  hadoopconf.Security
	principal string // includes the realm, with _HOST expanded
	keytab    *kerberos.Keytab
	login     *kerberos.Login
	replays   *kerberos.ReplayCache
	rules     atomic.Pointer[kerberos.NameRules]
	log       *slog.Logger

	keytabs      []*kerberos.Keytab // the RPC and HTTP keytabs, which watch monitors
	loginFailure string             // the last login error logged; used only by the watch goroutine
}

// newIdentity loads krb5.conf and the node's keytab, or returns nil if Kerberos is disabled. Its errors indicate
// problems that would make the node reject all clients.
func newIdentity(s *hadoopconf.JournalNode, log *slog.Logger) (*identity, error) {
	if !s.Security.Kerberos {
		return nil, nil
	}
	conf, err := s.Security.LoadKrb5Conf()
	if err != nil {
		return nil, fmt.Errorf("hadoop.security.authentication is kerberos, but krb5.conf cannot be read: %w", err)
	}
	id := &identity{conf: conf, replays: &kerberos.ReplayCache{}, log: log}
	if err := errors.Join(id.addRealm(s), id.reload(s)); err != nil {
		return nil, err
	}
	id.settings = s.Security
	id.keytab, id.principal, err = id.openKeytab(s.Security.Keytab, s.Security.Principal.Value, s.RPC.Address.Host)
	if err != nil {
		return nil, err
	}
	id.login = kerberos.NewLogin(id.principal, id.keytab, conf)
	if slices.Contains(conf.Types(krb5conf.ForSessions), krb5conf.RC4) {
		log.Warn("krb5.conf permits RC4 session keys, which are insecure: " +
			"give all principals AES keys, and list only AES types in permitted_enctypes")
	}
	log.Info("Kerberos is on", "principal", id.principal, "keytab", id.keytab.Path(), "protection",
		strings.Join(s.Security.OfferedProtection, ","))
	return id, nil
}

// openKeytab opens the keytab that setting names, and returns it with the principal obtained by expanding _HOST in
// pattern for the configured host. Unless pattern is empty, the keytab must contain a key for that principal. If the
// error satisfies dns.Failed, a retry may succeed.
func (id *identity) openKeytab(setting hadoopconf.Setting, pattern, host string) (keytab *kerberos.Keytab, principal string, err error) {
	keyError := func(reason, remedy string, err error) error {
		return &hadoopconf.KeyError{
			Key:    setting.Key,
			Value:  setting.Value,
			Source: setting.Source,
			Reason: reason,
			Remedy: remedy,
			Err:    err,
		}
	}
	principal, errDNS := kerberos.WithOwnName(context.Background(), pattern, host)
	keytab, err = kerberos.OpenKeytab(setting.Value)
	switch {
	case errors.Is(err, os.ErrPermission):
		return nil, "", keyError(err.Error(), "make the JournalNode user the keytab's owner, and set mode 0400", err)
	case err != nil:
		return nil, "", keyError(err.Error(), "create a keytab with kadmin: ktadd -k "+shell.Quote(setting.Value)+" "+shell.Quote(principal), err)
	case errDNS != nil && (!keytab.Has(principal) || qualifiedHost(keytab, principal) != ""):
		return nil, "", fmt.Errorf("cannot expand _HOST in %s because the DNS lookup failed: %w; fix DNS, or add this host to /etc/hosts",
			pattern, errDNS)
	case principal != "" && !keytab.Has(principal):
		remedy := "correct the keytab's path, or configure a principal that this keytab contains"
		if principal != pattern {
			remedy += "; if _HOST expands to the wrong host name, correct the node's address, DNS or /etc/hosts"
		}
		return nil, "", keyError("the keytab has no key of "+principal+", only of "+strings.Join(keytab.Principals(), ", "), remedy, nil)
	}
	id.keytabs = append(id.keytabs, keytab)
	return keytab, principal, nil
}

// qualifiedHost searches keytab for a fully qualified form of principal and returns its host name, or "" if there is
// none. For example, it returns jn1.example.com for jn/jn1 if the keytab contains jn/jn1.example.com.
func qualifiedHost(keytab *kerberos.Keytab, principal string) string {
	short, _, _ := strings.Cut(strings.ToLower(principal), "@")
	for _, other := range keytab.Principals() {
		if long, _, _ := strings.Cut(strings.ToLower(other), "@"); strings.HasPrefix(long, short+".") {
			_, host, _ := strings.Cut(long, "/")
			return host
		}
	}
	return ""
}

// watchInterval is how often the keytabs and the login are checked. kerberos.Login decides whether a check contacts the
// KDC.
const watchInterval = 5 * time.Second

// watch renews the node's login until ctx is canceled. It logs failed logins and unreadable keytabs, so that operators
// learn of them before requests fail.
func (id *identity) watch(ctx context.Context) {
	problems := map[*kerberos.Keytab]string{}
	runPeriodically(ctx, watchInterval, nil, func() {
		id.checkKeytabs(problems)
		err := id.login.Renew(ctx)
		if ctx.Err() == nil {
			id.reportLogin(errorText(err))
		}
	})
}

// reportLogin logs the outcome of a login if it differs from the previous outcome. An empty failure means success.
func (id *identity) reportLogin(failure string) {
	switch failure {
	case id.loginFailure:
	case "":
		id.log.Info("the node has logged in to Kerberos again")
	default:
		id.log.Error("the node cannot log in: without a Kerberos ticket it cannot query other JournalNodes, so segment recovery may fail",
			"error", failure)
	}
	id.loginFailure = failure
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// checkKeytabs logs when a keytab becomes unreadable or readable again. The problems map carries each keytab's last
// error from one call to the next.
func (id *identity) checkKeytabs(problems map[*kerberos.Keytab]string) {
	for _, keytab := range id.keytabs {
		problem := errorText(keytab.Problem())
		switch {
		case problem == problems[keytab]:
		case problem != "":
			id.log.Error("a keytab cannot be read: its old keys stay in use until the node stops", "error", problem,
				"remedy", "correct the file before the next restart")
		default:
			id.log.Info("the keytab can be read again", "keytab", keytab.Path())
		}
		problems[keytab] = problem
	}
}

// addRealm appends the default realm to the node's principal in s if the principal has no realm, and updates the
// service rules that name it. The Java JournalNode also adds the realm at login, but unlike gojn it expands _HOST only
// if the realm was configured.
func (id *identity) addRealm(s *hadoopconf.JournalNode) error {
	if id == nil || !s.Security.Kerberos {
		return nil
	}
	own := s.Security.Principal
	realm := id.conf.DefaultRealm()
	switch {
	case strings.Contains(own.Value, "@"):
		return nil
	case realm == "":
		return &hadoopconf.KeyError{Key: own.Key, Value: own.Value, Source: own.Source,
			Reason: "the realm is missing, and krb5.conf has no default_realm", Remedy: "use the form " + own.Value + "@EXAMPLE.COM"}
	}
	s.Security.Principal.Value += "@" + realm
	for i := range s.Authorization.Services {
		if service := &s.Authorization.Services[i]; service.Client == own.Value {
			service.Client = s.Security.Principal.Value
		}
	}
	return nil
}

// reload applies the auth_to_local rules in s. Keytabs need no reload, since they are reread whenever they change.
func (id *identity) reload(s *hadoopconf.JournalNode) error {
	if (id != nil) != s.Security.Kerberos {
		return NeedsRestart("hadoop.security.authentication")
	}
	if id == nil {
		return nil
	}
	text := s.Security.AuthToLocal
	if text.Value == "" {
		text.Value = "DEFAULT"
	}
	rules, err := kerberos.ParseNameRules(text.Value, kerberos.RuleMechanism(s.Security.AuthToLocalMechanism), id.conf.DefaultRealm())
	if err != nil {
		return &hadoopconf.KeyError{Key: text.Key, Value: text.Value, Source: text.Source, Reason: err.Error(),
			Remedy: "write the rules as DEFAULT or RULE:[n:format](expression)s/from/to/, separated by spaces", Err: err}
	}
	id.rules.Store(rules)
	return nil
}

// shortName maps principal to a user name with the auth_to_local rules.
func (id *identity) shortName(principal string) (string, error) {
	return id.rules.Load().ShortName(principal)
}

// requireKerberos makes server require Kerberos authentication, unless id is nil. It must be called before Serve.
func (id *identity) requireKerberos(server *hadooprpc.Server) {
	if id == nil {
		return
	}
	server.ResolveUser = id.shortName
	offered := kerberos.ProtectionOf(id.settings.OfferedProtection...)
	server.Mechanisms = []hadooprpc.Mechanism{kerberos.NewMechanism(id.principal, id.rpcAcceptor(), offered)}
}

func (id *identity) rpcAcceptor() *kerberos.Acceptor {
	return id.newAcceptor(id.keytab, func(p string) bool { return p == id.principal })
}

func (id *identity) newAcceptor(keytab *kerberos.Keytab, serves func(string) bool) *kerberos.Acceptor {
	return &kerberos.Acceptor{Keytab: keytab, Serves: serves, Config: id.conf, Replays: id.replays}
}

func (id *identity) credentials() *Credentials {
	if id == nil {
		return nil
	}
	return &Credentials{Login: id.login, NodePrincipal: id.settings.Principal.Value, Protection: id.settings.Protection}
}
