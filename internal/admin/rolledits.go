package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"gojn/hadooprpc"
	"gojn/internal/base/osuser"
	"gojn/internal/cluster/peers"
	"gojn/internal/security/kerberos"
	"gojn/internal/security/principals"
	"gojn/storage"
)

// clientProtocol is that of hdfs dfsadmin. NamenodeProtocol has a roll too, but service authorization keeps it for NameNodes.
const clientProtocol = "org.apache.hadoop.hdfs.protocol.ClientProtocol"

const rollByHand = "or run 'hdfs dfsadmin -rollEdits'"

// rollEdits makes the call of hdfs dfsadmin -rollEdits. All NameNodes get it at once: only the active one obeys, and so neither
// a closed web port nor a standby that hangs is in the way.
func (c *Cluster) rollEdits(ctx context.Context, j peers.Journal) (by string, segment storage.TxID, err error) {
	all, err := c.ConfiguredNameNodes(j)
	if err != nil {
		return "", 0, fmt.Errorf("the NameNodes are not known: %w; use their site files with --config, %s", err, rollByHand)
	}
	user, err := c.caller()
	if err != nil {
		return "", 0, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.options.Timeout, fmt.Errorf("no answer within %v", c.options.Timeout))
	defer cancel()
	segments, errs, done := make([]storage.TxID, len(all)), make([]error, len(all)), make(chan int, len(all))
	for i, n := range all {
		go func() {
			segments[i], errs[i] = c.callRollEdits(ctx, n, user)
			done <- i
		}()
	}
	for range all {
		if i := <-done; errs[i] == nil {
			return all[i].Name(), segments[i], nil
		}
	}
	return "", 0, c.whyNotRolled(all, errs, user)
}

// caller is the user that Hadoop's client would be; on a secure cluster without a ticket, this machine's JournalNode.
func (c *Cluster) caller() (string, error) {
	switch name := os.Getenv("HADOOP_USER_NAME"); {
	case c.noTicket != nil:
		return "", fmt.Errorf("%w; %s", c.noTicket, c.beSuperuser())
	case c.user != nil:
		return c.user.Login.Principal(), nil
	case name != "":
		return name, nil
	}
	me, err := osuser.Current()
	if err != nil {
		return "", fmt.Errorf("%w; %s", err, c.beSuperuser())
	}
	return me.Name, nil
}

func (c *Cluster) beSuperuser() string {
	if c.Settings.Security.Kerberos {
		return "run kinit as an HDFS superuser, and this command again"
	}
	return "run this command as an HDFS superuser, or name one in HADOOP_USER_NAME"
}

func (c *Cluster) callRollEdits(ctx context.Context, n NameNode, user string) (_ storage.TxID, err error) {
	defer func() {
		if err != nil && ctx.Err() != nil {
			err = context.Cause(ctx)
		}
	}()
	raw, err := c.dial(ctx, n.Address)
	if err != nil {
		return 0, err
	}
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()
	conn := raw
	if c.user != nil {
		if conn, err = hadooprpc.Authenticate(ctx, raw, nameNodeMechanism{c, n, raw.RemoteAddr()}); err != nil {
			return 0, err
		}
	}
	client, err := hadooprpc.NewClient(conn, hadooprpc.ClientConfig{Protocol: clientProtocol, User: user, MaxResponse: 1 << 20})
	if err != nil {
		return 0, err
	}
	defer client.Close()
	var segment wrapperspb.UInt64Value // the same on the wire as RollEditsResponseProto
	err = client.Call(ctx, "rollEdits", new(emptypb.Empty), &segment)
	return storage.TxID(segment.GetValue()), err
}

// nameNodeMechanism is Kerberos with the principal that a NameNode has.
type nameNodeMechanism struct {
	cluster  *Cluster
	nameNode NameNode
	at       net.Addr
}

// Start takes the NameNode's word for its principal, as Hadoop's client does by default: the call has no secret. If the site
// restricts that by a pattern, it must be the configured one.
func (m nameNodeMechanism) Start(ctx context.Context, offered []hadooprpc.Auth) (hadooprpc.Auth, hadooprpc.ClientSession, []byte, error) {
	const key = "dfs.namenode.kerberos.principal"
	c, s := m.cluster, &Site{Conf: m.cluster.Conf}
	configured, realm, _ := strings.Cut(s.Get(key, m.nameNode.Nameservice, m.nameNode.ID), "@")
	_, own, _ := strings.Cut(c.user.Login.Principal(), "@")
	k := &kerberos.ClientMechanism{Login: c.user.Login, Server: configured + "@" + cmp.Or(realm, own)}
	if pattern, set, _ := c.Conf.Trimmed(key + ".pattern"); !set || pattern == "*" {
		for _, auth := range offered {
			if auth.Method == "KERBEROS" {
				k.Server = auth.Protocol + "/" + auth.ServerID + "@" + realm // without one, krb5.conf decides
			}
		}
	} else if at, ok := m.at.(*net.TCPAddr); ok && principals.NeedsHost(k.Server) {
		k.Server = principals.WithHost(k.Server, principals.NameOf(ctx, at.AddrPort().Addr()))
	}
	for _, name := range c.Settings.Security.Protection {
		k.Wanted = append(k.Wanted, kerberos.ProtectionOf(name))
	}
	return k.Start(ctx, offered)
}

// whyNotRolled says what to do. A refusal with a remedy is all that matters; else each NameNode's answer does.
func (c *Cluster) whyNotRolled(all []NameNode, errs []error, user string) error {
	var answers []string
	for i, n := range all {
		text := errs[i].Error()
		if remote, ok := errors.AsType[*hadooprpc.RemoteError](errs[i]); ok {
			text, _, _ = strings.Cut(remote.Message, "\n") // without the stack
			text = fmt.Sprintf("%.300s", strings.TrimRight(text, ". "))
			switch class := remote.Class[strings.LastIndex(remote.Class, ".")+1:]; {
			case class == "AuthorizationException":
				return fmt.Errorf("NameNode %s refuses %s: %s; security.client.protocol.acl must have the user", n.Name(), user, text)
			case class == "AccessControlException" && !remote.Fatal:
				return fmt.Errorf("NameNode %s refuses %s: %s; %s", n.Name(), user, text, c.beSuperuser())
			case class == "SafeModeException", strings.Contains(text, "SafeModeException"): // or one to retry, around it
				return fmt.Errorf("NameNode %s is in safe mode, where it does not roll: see 'hdfs dfsadmin -safemode get'", n.Name())
			case class == "StandbyException", class == "ObserverRetryOnActiveException":
				text = "not active"
			}
		}
		answers = append(answers, n.Name()+": "+text)
	}
	return fmt.Errorf("%s; see 'hdfs haadmin -getServiceState', %s", strings.Join(answers, "; "), rollByHand)
}
