package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/colinmarc/hdfs/v2"

	"gojn/internal/admin"
	"gojn/internal/hadoopconf"
	"gojn/internal/osuser"
	"gojn/internal/security/kerberos"
)

// hdfsTimeout limits each read and write of a connection, and the wait for the replicas of a closed file.
const hdfsTimeout = 2 * time.Minute

// hdfsStore counts a file as durable when it is closed and the NameNode knows its replicas: the library has no hsync.
type hdfsStore struct {
	ctx    context.Context
	client *hdfs.Client
}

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
	client, err := hdfs.NewClient(options)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", place, err)
	}
	return &Target{store: hdfsStore{ctx, client}, root: path.Clean(u.Path), nameNodes: options.Addresses}, nil
}

// clientOptions chooses the NameNodes itself: the library would mix those of all nameservices.
func clientOptions(s *admin.Site, authority string) (hdfs.ClientOptions, error) {
	keys := make(map[string]string)
	for _, key := range []string{"hadoop.security.authentication", "dfs.namenode.kerberos.principal", "dfs.data.transfer.protection",
		"dfs.encrypt.data.transfer", "dfs.client.use.datanode.hostname"} {
		keys[key] = s.Get(key, authority)
	}
	o := hdfs.ClientOptionsFromConf(keys)
	o.NamenodeDialFunc, o.DatanodeDialFunc = dial, dial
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

func dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: 10 * time.Second}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return deadlineConn{conn}, nil
}

type deadlineConn struct{ net.Conn }

func (c deadlineConn) Read(p []byte) (int, error) {
	_ = c.SetReadDeadline(time.Now().Add(hdfsTimeout)) // fails only if Read does
	return c.Conn.Read(p)
}

func (c deadlineConn) Write(p []byte) (int, error) {
	_ = c.SetWriteDeadline(time.Now().Add(hdfsTimeout))
	return c.Conn.Write(p)
}

// catch turns a panic into an error: the library trusts the lengths and optional fields of an answer.
func catch(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("the HDFS client has failed: %v", p)
	}
}

func (s hdfsStore) list(dir string) (names []string, err error) {
	defer catch(&err)
	entries, err := s.client.ReadDir(dir)
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, err
}

func (s hdfsStore) read(name string, use func(io.Reader) error) (err error) {
	defer catch(&err)
	f, err := s.client.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := checkPlain(name, f.Stat()); err != nil {
		return err
	}
	return use(f)
}

var errEncryptionZone = refusef("encryption zones are not supported: name a directory outside of them")

// checkPlain refuses the files whose blocks the library would mistake for their content.
func checkPlain(name string, info os.FileInfo) error {
	switch status, _ := info.Sys().(*hdfs.FileStatus); {
	case status.GetEcPolicy() != nil:
		return refusef("%s: erasure coding is not supported: use a directory with hdfs ec -setPolicy -replicate", name)
	case status.GetFileEncryptionInfo() != nil:
		return errEncryptionZone
	}
	return nil
}

func (s hdfsStore) mkdirAll(dir string) (err error) {
	defer catch(&err)
	return s.client.MkdirAll(dir, dirMode)
}

func (s hdfsStore) write(name string, fill func(io.Writer) error) (err error) {
	defer catch(&err)
	defaults, err := s.client.ServerDefaults()
	if err != nil {
		return err
	}
	f, err := s.client.CreateFile(name, defaults.Replication, defaults.BlockSize, fileMode)
	var remote hdfs.Error
	if errors.As(err, &remote) && remote.Exception() == "org.apache.hadoop.hdfs.UnknownCryptoProtocolVersionException" {
		return errEncryptionZone
	} else if err != nil {
		return err
	}
	info, err := s.client.Stat(name)
	if err == nil {
		err = checkPlain(name, info)
	}
	if err == nil {
		err = fill(f)
	}
	err = cmp.Or(err, f.Close())
	for pause := 5 * time.Millisecond; hdfs.IsErrReplicating(err) && pause < hdfsTimeout/2; pause *= 2 {
		err = cmp.Or(admin.Sleep(s.ctx, pause), f.Close())
	}
	return err
}

func (s hdfsStore) renameDir(from, to string) (err error) {
	defer catch(&err)
	return s.client.Rename(from, to)
}

func (s hdfsStore) removeAll(dir string) (err error) {
	defer catch(&err)
	return s.client.RemoveAll(dir)
}

func (s hdfsStore) close() error { return s.client.Close() }
