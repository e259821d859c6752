package main

import (
	"context"
	"errors"
	"net"
	"path/filepath"

	"gojn/compat-tests/hadoop"
	"gojn/compat-tests/internal/wire"
	"gojn/hadooprpc"
	"gojn/internal/config/krb5conf"
	"gojn/internal/security/kerberos"
)

// securePrefix is the name prefix of the Kerberos scenarios.
const securePrefix = "one node, "

// secureScenarios returns the scenarios in which the native client writes to a node that requires Kerberos.
func secureScenarios(s scale) []scenario {
	var list []scenario
	for _, p := range []struct {
		name  string
		layer kerberos.Protection
	}{{"signed", kerberos.Integrity}, {"encrypted", kerberos.Privacy}} {
		list = append(list, scenario{
			name: securePrefix + "150 B, Kerberos, " + p.name, group: secureClient, concurrency: 1, rounds: s.rounds, warmupRounds: 2,
			round: func(ctx context.Context, b *bench, on *side) (values, error) {
				w, err := b.secureWriter(ctx, on, p.layer)
				if err != nil {
					return nil, err
				}
				t, err := writeBatches([]*journalWriter{w}, workload{journals: 1, size: small, calls: max(s.calls/2, p99Calls)})
				return t.values(0), err
			},
		})
	}
	return list
}

// secureWriter returns the side's writer for the given protection level. It starts the KDC and the node on first use.
func (b *bench) secureWriter(ctx context.Context, on *side, layer kerberos.Protection) (*journalWriter, error) {
	if w := on.secure[layer]; w != nil {
		return w, nil
	}
	login, err := b.startRealm(ctx)
	if err != nil {
		return nil, err
	}
	if on.secure == nil {
		on.secure = map[kerberos.Protection]*journalWriter{}
		if on.secureNode, err = b.realm.JournalNode(string(on.kind)+"-guarded", on.kind, b.binary, unthrottled); err != nil {
			return nil, err
		}
		on.secureNode.JVM = on.main.JVM
		if err := on.secureNode.Start(ctx); err != nil {
			return nil, err
		}
	}
	plain, err := (&net.Dialer{}).DialContext(ctx, "tcp", on.secureNode.RPC)
	if err != nil {
		return nil, err
	}
	m := &kerberos.ClientMechanism{Login: login, Server: "jn/localhost@" + hadoop.Realm, Wanted: []kerberos.Protection{layer}}
	conn, err := hadooprpc.Authenticate(ctx, plain, m)
	if err != nil {
		return nil, errors.Join(err, plain.Close())
	}
	c, err := newCaller(conn, "", wire.QJournalProtocol, login.Principal())
	if err != nil {
		return nil, err
	}
	on.secure[layer], err = c.newWriter("secure" + layer.String())
	return on.secure[layer], err
}

// startRealm starts the KDC if it is not running, and returns a login for the NameNode's principal.
func (b *bench) startRealm(ctx context.Context) (*kerberos.Login, error) {
	if b.realm == nil {
		site, err := hadoop.NewSite(filepath.Join(b.site.Dir, "secure"), b.site.Install)
		if err != nil {
			return nil, err
		}
		b.realm = site // measure closes it
		if err := site.Secure(ctx, hadoop.SecureRealm{Protection: "integrity,privacy", Web: "simple"}); err != nil {
			return nil, err
		}
	}
	conf, err := krb5conf.Load(b.realm.Realm.Config, krb5conf.Options{})
	if err != nil {
		return nil, err
	}
	keytab, err := kerberos.OpenKeytab(b.realm.Realm.Keytab("nn"))
	if err != nil {
		return nil, err
	}
	return kerberos.NewLogin("nn/localhost@"+hadoop.Realm, keytab, conf), nil
}
