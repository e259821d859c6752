package hadoop

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"time"
)

// secureServices lists the services that each get a keytab and a principal <service>/localhost.
var secureServices = []string{"nn", "jn", "dn", "HTTP"}

// A SecureRealm holds the Kerberos setup of a site's clusters.
type SecureRealm struct {
	*KDC
	Protection string // hadoop.rpc.protection
	// Web is hadoop.http.authentication.type of the JournalNodes.
	Web string
	// ByAddress makes the configuration refer to nodes by IP address instead of by host name.
	ByAddress bool
	// Superuser is the path of the keytab for hdfs, the user who runs admin commands.
	Superuser string

	// Authenticate, if not nil, performs the SASL negotiation as hdfs on a new connection to a NameNode.
	Authenticate func(context.Context, net.Conn) (net.Conn, error)

	keytabs map[string]string // paths, by service
	// superuserCache and nameNodeCache are the ticket caches of hdfs and nn/localhost.
	superuserCache, nameNodeCache string
}

// Secure starts a KDC and creates a principal and a keytab for each service. Call it before [Site.Cluster].
func (s *Site) Secure(ctx context.Context, r SecureRealm) error {
	kdc, err := s.StartKDC(ctx)
	if err != nil {
		return err
	}
	r.KDC, r.keytabs = kdc, map[string]string{}
	for _, service := range secureServices {
		if r.keytabs[service], err = kdc.Keytab(ctx, service+".keytab", service+"/localhost"); err != nil {
			return err
		}
	}
	if r.Superuser, err = kdc.Keytab(ctx, "hdfs.keytab", "hdfs"); err != nil {
		return err
	}
	return s.joinRealm(ctx, r)
}

// joinRealm makes the site's processes use r. The KDC must be running and the keytabs must exist.
func (s *Site) joinRealm(ctx context.Context, r SecureRealm) error {
	r.superuserCache, r.nameNodeCache = filepath.Join(r.Dir, "hdfs.cache"), filepath.Join(r.Dir, "nn.cache")
	// These tickets are for admin commands and drivers. They are not renewed.
	err := errors.Join(r.Login(ctx, r.superuserCache, r.Superuser, "hdfs"), r.Login(ctx, r.nameNodeCache, r.keytabs["nn"], "nn/localhost"))
	if err != nil {
		return err
	}
	options := "-Djava.security.krb5.conf=" + r.Config
	if s.Install == nil || s.Install.Release.jdk != JDK8 { // 2.7.7 needs these classes.
		options += " --add-exports=java.security.jgss/sun.security.jgss=ALL-UNNAMED" +
			" --add-exports=java.security.jgss/sun.security.krb5=ALL-UNNAMED"
	}
	s.launcher.env = []string{"KRB5_CONFIG=" + r.Config, "KRB5CCNAME=FILE:" + r.superuserCache, "JAVA_TOOL_OPTIONS=" + options}
	s.Realm = &r
	return nil
}

// LimitTickets sets the maximum lifetime of new tickets issued to or for the given services.
func (r *SecureRealm) LimitTickets(ctx context.Context, life time.Duration, services ...string) error {
	for _, service := range services {
		limit := fmt.Sprintf("modprinc -maxlife %ds %s/localhost", int(life.Seconds()), service)
		if err := r.run(ctx, "kadmin.local", "-r", Realm, "-q", limit); err != nil {
			return err
		}
	}
	return nil
}

// Rotate generates a new key for a service and appends it to the service's keytab.
func (r *SecureRealm) Rotate(ctx context.Context, service string) error {
	return r.run(ctx, "kadmin.local", "-r", Realm, "-q", "ktadd -k "+r.keytabs[service]+" "+service+"/localhost")
}

// Keytab returns the path of the keytab for a service: nn, jn, dn, or HTTP.
func (r *SecureRealm) Keytab(service string) string { return r.keytabs[service] }

func (r *SecureRealm) commonConf() Properties {
	return Properties{
		"hadoop.security.authentication":                "kerberos",
		"hadoop.security.authorization":                 "true",
		"hadoop.rpc.protection":                         r.Protection,
		"hadoop.security.auth_to_local":                 "RULE:[2:$1](nn|jn)s/.*/hdfs/\n  DEFAULT",
		"dfs.namenode.kerberos.principal":               "nn/_HOST@" + Realm,
		"dfs.journalnode.kerberos.principal":            "jn/_HOST@" + Realm,
		"dfs.datanode.kerberos.principal":               "dn/_HOST@" + Realm,
		"dfs.web.authentication.kerberos.principal":     "HTTP/_HOST@" + Realm,
		"dfs.web.authentication.kerberos.keytab":        r.keytabs["HTTP"],
		"hadoop.http.authentication.kerberos.principal": "HTTP/_HOST@" + Realm,
		"hadoop.http.authentication.kerberos.keytab":    r.keytabs["HTTP"],
	}
}

// journalNodeConf returns the security properties of a JournalNode, or nil if r is nil.
func (r *SecureRealm) journalNodeConf() Properties {
	if r == nil {
		return nil
	}
	p := r.commonConf()
	maps.Copy(p, Properties{
		"dfs.journalnode.keytab.file":                        r.keytabs["jn"],
		"dfs.journalnode.kerberos.internal.spnego.principal": "HTTP/_HOST@" + Realm,
		"hadoop.http.authentication.type":                    r.Web,
	})
	return p
}

// nameNodeConf returns the security properties of NameNodes, DataNodes, and clients, or nil if r is nil.
func (r *SecureRealm) nameNodeConf() Properties {
	if r == nil {
		return nil
	}
	p := r.commonConf()
	maps.Copy(p, Properties{
		"dfs.namenode.keytab.file":                        r.keytabs["nn"],
		"dfs.namenode.kerberos.internal.spnego.principal": "HTTP/_HOST@" + Realm,
		"dfs.datanode.keytab.file":                        r.keytabs["dn"],
		"dfs.block.access.token.enable":                   "true",
		"ignore.secure.ports.for.testing":                 "true",
	})
	return p
}

// localhostPrincipals returns properties that replace _HOST with localhost in the principals of a JournalNode whose
// address has no host name.
func (r *SecureRealm) localhostPrincipals() Properties {
	if r == nil {
		return nil
	}
	web := "HTTP/localhost@" + Realm
	return Properties{
		"dfs.journalnode.kerberos.principal": "jn/localhost@" + Realm, "dfs.journalnode.kerberos.internal.spnego.principal": web,
		"dfs.web.authentication.kerberos.principal": web, "hadoop.http.authentication.kerberos.principal": web,
	}
}
