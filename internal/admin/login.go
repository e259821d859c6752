package admin

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strings"

	"gojn/internal/config/hadoopconf"
	"gojn/internal/config/krb5conf"
	"gojn/internal/security/kerberos"
	"gojn/internal/security/outgoing"
	"gojn/internal/security/principals"
)

// logins are who a command is on a secure cluster. All are nil without Kerberos.
type logins struct {
	node     *outgoing.Credentials // of this machine's JournalNode, if its keytab can be read
	user     *outgoing.Credentials // of kinit, else node
	noTicket error                 // why user is nil
	krb5     *krb5conf.Config
}

// logIn does not fail: some pages need no ticket.
func logIn(s *hadoopconf.JournalNode) (l logins) {
	if !s.Security.Kerberos {
		return l
	}
	conf, err := s.Security.LoadKrb5Conf()
	if err != nil {
		return logins{noTicket: fmt.Errorf("krb5.conf cannot be read: %w", err)}
	}
	l.krb5 = conf
	nodes := s.Security.Principal.Value
	if !strings.Contains(nodes, "@") {
		nodes += "@" + conf.DefaultRealm()
	}
	if keytab, err := kerberos.OpenKeytab(s.Security.Keytab.Value); err == nil {
		own, _ := principals.WithOwnName(context.Background(), nodes, s.RPC.Address.Host) // without DNS the user's ticket may still do
		if keytab.Has(own) {
			l.node = &outgoing.Credentials{Login: kerberos.NewLogin(own, keytab, conf), NodePrincipal: nodes, Protection: s.Security.Protection}
		}
	}
	switch login, err := kerberos.LoginFromCache(os.Getenv, conf); {
	case err == nil:
		l.user = &outgoing.Credentials{Login: login}
	case l.node != nil:
		l.user = l.node
	default:
		l.noTicket = err
	}
	return l
}

func (l logins) addTicket(req *http.Request) error {
	if l.noTicket != nil {
		return l.noTicket
	}
	return l.user.AddTicket(req)
}
