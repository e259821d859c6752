package security

import (
	"context"
	"fmt"

	"gojn/internal/config/hadoopconf"
)

// A CheckResult is the result of one step of TryTickets.
type CheckResult struct {
	What     string // what succeeded, if Err is nil
	Err      error
	Remedy   string
	Optional bool // NameNodes work even if this step fails
}

// TryTickets tests the node's Kerberos setup. It logs in, obtains a ticket for each of the node's own principals, and
// checks that the node accepts the ticket. Kerberos must be enabled, and [Rules.Run] must not be in progress. The
// dialed argument is the same as for Run.
func (r *Access) TryTickets(ctx context.Context, dialed func(context.Context) ([]string, bool)) []CheckResult {
	id := r.identity
	err := id.login.Renew(ctx)
	list := []CheckResult{{What: id.principal + " can log in", Err: err, Remedy: "correct the keytab, or the KDCs in krb5.conf"}}
	if err != nil {
		return list
	}
	i, err := id.login.Initiate(ctx, id.principal)
	if err == nil {
		_, _, err = id.rpcAcceptor().Accept(i.Token)
	}
	list = append(list, CheckResult{
		What:   "the node's keytab decrypts a ticket for its own principal",
		Err:    err,
		Remedy: "NameNodes would be refused: install the current keytab",
	})
	if r.http.ticketFilter == nil || r.http.ticket == hadoopconf.TicketNever {
		return list // NewAccess has logged why downloads need no ticket
	}
	own := r.http.keys
	web := CheckResult{
		Optional: r.http.autoPolicy != nil,
		Remedy:   "NameNodes would be unable to read edits: install a keytab with the HTTP principal's current key",
	}
	if web.Optional {
		web.Remedy = waiverWarning + ", so any user of those hosts can read them: install a keytab with that principal's current key"
	}
	names, certain := dialed(ctx)
	if !certain && !web.Optional { // A new node is in no list yet, and will be dialed by its own name.
		if hosts, err := own.hostsWithKeys(ctx, nil, false); err == nil && own.testKey(ctx, hosts[0]) == nil {
			names = hosts
		}
	}
	hosts, errMissing := own.hostsWithKeys(ctx, names, certain)
	if errMissing != nil {
		web.Err = errMissing
		return append(list, web)
	}
	for _, host := range hosts {
		web.What = fmt.Sprintf("%s decrypts a ticket for HTTP/%s", own.keytab.Path(), host)
		web.Err = own.testKey(ctx, host)
		list = append(list, web)
	}
	if web.Optional && web.Err == nil {
		const note = "/getJournal requires a ticket although hadoop.http.authentication.type is simple, so a failover " +
			"depends on a KDC; gojn.getjournal.needs-ticket=false removes this dependency but lets anyone download the edits, " +
			"as the Java JournalNode does since 3.3"
		list = append(list, CheckResult{What: note})
	}
	return list
}
