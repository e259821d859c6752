package kerberos

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/credentials"
)

// LoginFromCache returns the Login that kinit has left in the file that KRB5CCNAME names, or in MIT's default file. As in Java,
// other kinds of cache cannot be read. The file is read again each minute, so a later kinit counts.
func LoginFromCache(getenv func(string) string, conf *Config) (*Login, error) {
	name := strings.TrimPrefix(cmp.Or(getenv("KRB5CCNAME"), fmt.Sprintf("/tmp/krb5cc_%d", os.Getuid())), "FILE:")
	if kind, _, ok := strings.Cut(name, ":"); ok && !strings.Contains(kind, "/") {
		return nil, fmt.Errorf("ticket caches of type %s are not supported: set KRB5CCNAME=FILE:<path> and run kinit", kind)
	}
	l := &Login{cache: name, conf: conf}
	c, err := l.cached()
	if err != nil {
		return nil, err
	}
	l.principal = c.Credentials.CName().PrincipalNameString() + "@" + c.Credentials.Domain()
	return l, nil
}

func (l *Login) cached() (*client.Client, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.made) >= loginPause {
		c, err := readCache(l.cache, l.conf)
		if err != nil {
			return nil, fmt.Errorf("no ticket in %s (%w): run kinit", l.cache, err)
		}
		l.client, l.made = c, time.Now()
	}
	return l.client, nil
}

func readCache(name string, conf *Config) (c *client.Client, err error) {
	defer guard(&err)
	cache, err := credentials.LoadCCache(name)
	if err != nil {
		return nil, err
	}
	for _, ticket := range cache.GetEntries() {
		if strings.HasPrefix(ticket.Server.PrincipalName.PrincipalNameString(), "krbtgt/") && time.Now().After(ticket.EndTime) {
			return nil, fmt.Errorf("it expired at %s", ticket.EndTime.Format(time.RFC3339))
		}
	}
	return client.NewFromCCache(cache, conf.krb5, client.DisablePAFXFAST(true))
}
