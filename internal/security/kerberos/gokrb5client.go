package kerberos

import (
	"context"
	"errors"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/credentials"
)

// Client returns a gokrb5 client that holds tickets for the given services, for libraries such as colinmarc/hdfs. The
// client never contacts a KDC, so it works only until these tickets expire. Services for which no ticket can be
// obtained are skipped, but at least one must remain.
func (l *Login) Client(ctx context.Context, services ...string) (c *client.Client, err error) {
	defer recoverAsError(&err)
	tgt, err := l.getTGT(ctx, nil)
	if err != nil {
		return nil, err
	}
	tickets := []*ticket{tgt}
	failed := errors.New("the name of the service principal is empty")
	for _, service := range services {
		t, err := l.serviceTicket(ctx, service)
		if err != nil {
			failed = err
			continue
		}
		tickets = append(tickets, t)
	}
	if len(tickets) == 1 {
		return nil, failed
	}
	var cache credentials.CCache
	cache.DefaultPrincipal.Realm = tgt.client.realm
	cache.DefaultPrincipal.PrincipalName = tgt.client.toWire()
	for _, t := range tickets {
		entry := &credentials.Credential{Key: t.key, EndTime: t.expires}
		entry.Server.Realm = t.service.realm
		entry.Server.PrincipalName = t.service.toWire()
		if entry.Ticket, err = t.sealed.Marshal(); err != nil {
			return nil, err
		}
		cache.Credentials = append(cache.Credentials, entry)
	}
	return client.NewFromCCache(&cache, config.New())
}
