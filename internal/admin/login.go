package admin

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strings"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/config/krb5conf"
	"gojn/internal/security"
	"gojn/internal/security/kerberos"
)

// logins holds a command's Kerberos credentials. All fields are nil if Kerberos is disabled.
type logins struct {
	node          *security.Credentials // from the local JournalNode's keytab, if it is readable
	user          *security.Credentials // from the user's ticket cache, or else the same as node
	ticketErr     error                 // why user is nil
	krb5          *krb5conf.Config
	nodePrincipal string // dfs.journalnode.kerberos.principal, including the realm
}

// logIn loads the available Kerberos credentials. It records a failure in ticketErr instead of returning it, because
// some HTTP endpoints need no ticket.
func logIn(s *hadoopconf.JournalNode) (l logins) {
	if !s.Security.Kerberos {
		return l
	}
	conf, err := s.Security.LoadKrb5Conf()
	if err != nil {
		return logins{ticketErr: fmt.Errorf("krb5.conf cannot be read: %w", err)}
	}
	l.krb5 = conf
	nodePrincipal := s.Security.Principal.Value
	if !strings.Contains(nodePrincipal, "@") {
		nodePrincipal += "@" + conf.DefaultRealm()
	}
	l.nodePrincipal = nodePrincipal
	if keytab, err := kerberos.OpenKeytab(s.Security.Keytab.Value); err == nil {
		// Ignore a DNS failure, because the user's ticket may be sufficient.
		localPrincipal, _ := kerberos.WithOwnName(context.Background(), nodePrincipal, s.RPC.Address.Host)
		if keytab.Has(localPrincipal) {
			l.node = &security.Credentials{
				Login:         kerberos.NewLogin(localPrincipal, keytab, conf),
				NodePrincipal: nodePrincipal,
				Protection:    s.Security.Protection,
			}
		}
	}
	login, err := kerberos.LoginFromCache(os.Getenv, conf)
	switch {
	case err == nil:
		l.user = &security.Credentials{Login: login}
	case l.node != nil:
		l.user = l.node
	default:
		l.ticketErr = err
	}
	return l
}

func (l logins) addTicket(req *http.Request) error {
	if l.ticketErr != nil {
		return l.ticketErr
	}
	return l.user.AddTicket(req)
}
