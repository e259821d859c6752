package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path"
	"strings"

	"github.com/colinmarc/hdfs/v2"

	"gojn/internal/admin"
	"gojn/internal/base/osuser"
	"gojn/internal/config/hadoopconf"
	"gojn/internal/security/kerberos"
)

func openHDFS(ctx context.Context, place string, o hadoopconf.Options) (_ *Target, err error) {
	defer catch(&err)
	u, err := url.Parse(place)
	if err != nil || u.Host == "" || u.Path == "" || u.User != nil || u.RawQuery+u.Fragment != "" {
		return nil, refusef("%s: write hdfs://NAMESERVICE/PATH or hdfs://HOST:PORT/PATH", place)
	}
	conf, err := hadoopconf.Load(o)
	if err != nil {
		return nil, err
	}
	options, err := clientOptions(&admin.Site{Conf: conf}, u.Host)
	if err != nil {
		return nil, err
	}
	if err := identify(ctx, &options, conf); err != nil {
		return nil, fmt.Errorf("%s: %w", place, err)
	}
	s := newHDFSStore(ctx, options, path.Clean(u.Path))
	if err := s.do(func(*session) error { return nil }); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", place, err), s.close())
	}
	return &Target{store: s, root: s.root, nameNodes: options.Addresses}, nil
}

// clientOptions chooses the NameNodes itself: the library would mix those of all nameservices.
func clientOptions(s *admin.Site, authority string) (hdfs.ClientOptions, error) {
	keys := make(map[string]string)
	for _, key := range []string{"hadoop.security.authentication", "dfs.namenode.kerberos.principal", "dfs.data.transfer.protection",
		"dfs.encrypt.data.transfer", "dfs.client.use.datanode.hostname"} {
		keys[key] = s.Get(key, authority)
	}
	o := hdfs.ClientOptionsFromConf(keys)
	for _, id := range s.NameNodeIDs(authority) {
		key := "dfs.namenode.rpc-address." + authority + "." + id
		if s.Get(key) == "" {
			return o, cmp.Or(s.Err, refusef("%s is not set", key))
		}
		o.Addresses = append(o.Addresses, admin.RPCAddress(s.Get(key)))
	}
	if len(o.Addresses) == 0 {
		o.Addresses = []string{admin.RPCAddress(cmp.Or(s.Get("dfs.namenode.rpc-address."+authority), authority))}
	}
	return o, s.Err
}

// identify sets the user as Hadoop's client does.
func identify(ctx context.Context, o *hdfs.ClientOptions, conf *hadoopconf.Configuration) error {
	if o.KerberosClient == nil {
		if o.User = os.Getenv("HADOOP_USER_NAME"); o.User != "" {
			return nil
		}
		me, err := osuser.Current()
		if err != nil {
			return fmt.Errorf("set HADOOP_USER_NAME: %w", err)
		}
		o.User = me.Name
		return nil
	}
	settings, err := hadoopconf.ReadClient(conf)
	if err != nil {
		return err
	}
	krb5, err := settings.Security.LoadKrb5Conf()
	if err != nil {
		return err
	}
	login, err := kerberos.LoginFromCache(os.Getenv, krb5)
	if err != nil {
		return err
	}
	var services []string // as the library will name them
	for _, address := range o.Addresses {
		host, _, _ := net.SplitHostPort(address)
		services = append(services, strings.Replace(o.KerberosServicePrincipleName, "/_HOST", "/"+host, 1))
	}
	o.KerberosClient, err = login.Client(ctx, services...)
	return err
}
