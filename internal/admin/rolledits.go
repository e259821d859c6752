package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"gojn/hadooprpc"
	"gojn/internal/security"
	"gojn/storage"
)

// ErrRollUnknown is wrapped by the error of a roll that was requested, but not answered. The NameNode may still perform it.
var ErrRollUnknown = errors.New("the result of the roll is unknown")

// RollEdits makes NameNode n roll its edit log, like hdfs dfsadmin -rollEdits, and returns the first txid of the new
// segment. The NameNode aborts if it has lost its majority or was deposed, so the caller must rule that out.
func (c *Cluster) RollEdits(ctx context.Context, n NameNode) (storage.TxID, error) {
	caller, err := c.caller()
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.options.Timeout, fmt.Errorf("no answer within %v", c.options.Timeout))
	defer cancel()
	var segment wrapperspb.UInt64Value // has the same wire format as RollEditsResponseProto
	sent, err := c.callNameNode(ctx, n, caller, "rollEdits", new(emptypb.Empty), &segment)
	if err == nil {
		return storage.TxID(segment.GetValue()), nil
	}
	_, refused := errors.AsType[*hadooprpc.RemoteError](err)
	err = c.explainRollFailure(n, err, caller.User)
	if sent && !refused {
		err = fmt.Errorf("%w: %w", ErrRollUnknown, err)
	}
	return 0, err
}

// SyncedTxID returns the last txid that NameNode n has synced to its edit log, or 0 if it has never been active. It needs only
// the RPC port, and an HDFS superuser. Unlike a roll, the call is harmless to a deposed NameNode.
func (c *Cluster) SyncedTxID(ctx context.Context, n NameNode) (storage.TxID, error) {
	caller, err := c.caller()
	if err != nil {
		return 0, err
	}
	ctx, cancel := c.withNameNodeTimeout(ctx)
	defer cancel()
	// For a txid in the future, NameNodeRpcServer.getEditsFromTxid reads no edits. The wrappers have the wire format of its messages.
	var events wrapperspb.BytesValue
	if _, err := c.callNameNode(ctx, n, caller, "getEditsFromTxid", wrapperspb.Int64(1<<62), &events); err != nil {
		return 0, c.explainRollFailure(n, err, caller.User)
	}
	const syncTxIDField = 4 // in EventsListProto
	for rest := events.GetValue(); ; {
		field, kind, length := protowire.ConsumeField(rest)
		if length < 0 {
			return 0, fmt.Errorf("NameNode %s has not reported its txid", n.Name())
		}
		if field == syncTxIDField && kind == protowire.VarintType {
			txid, _ := protowire.ConsumeVarint(rest[protowire.SizeTag(field):])
			return storage.TxID(txid), nil
		}
		rest = rest[length:]
	}
}

// caller returns a Caller for the current user. On a secure cluster, it falls back to the local JournalNode's identity
// if the user has no ticket.
func (c *Cluster) caller() (*Caller, error) {
	if c.user != nil {
		return &Caller{
			User:       c.user.Login.Principal(),
			conf:       c.Conf,
			login:      c.user.Login,
			krb5:       c.krb5,
			protection: c.Settings.Security.Protection,
		}, nil
	}
	user, err := security.SimpleUser()
	if err = cmp.Or(c.ticketErr, err); err != nil {
		return nil, fmt.Errorf("%w; %s", err, c.superuserAdvice())
	}
	return &Caller{User: user}, nil
}

func (c *Cluster) superuserAdvice() string {
	if c.Settings.Security.Kerberos {
		return "run kinit as an HDFS superuser, then run this command again"
	}
	return "run this command as an HDFS superuser, or set HADOOP_USER_NAME to a superuser's name"
}

// callNameNode calls a method of ClientProtocol, and reports whether the request may have reached the NameNode.
func (c *Cluster) callNameNode(
	ctx context.Context, n NameNode, caller *Caller, method string, request, response proto.Message,
) (sent bool, err error) {
	defer func() {
		if err != nil && ctx.Err() != nil {
			err = context.Cause(ctx)
		}
	}()
	client, _, err := caller.Connect(ctx, n, c.dial)
	if err != nil {
		return false, err
	}
	defer client.Close()
	return true, client.Call(ctx, method, request, response)
}

// explainRollFailure returns an error that explains a failed roll and what to do about it.
func (c *Cluster) explainRollFailure(n NameNode, err error, user string) error {
	text := err.Error()
	if remote, ok := errors.AsType[*hadooprpc.RemoteError](err); ok {
		text, _, _ = strings.Cut(remote.Message, "\n") // drop the stack trace
		text = fmt.Sprintf("%.300s", strings.TrimRight(text, ". "))
		class := remote.Class[strings.LastIndex(remote.Class, ".")+1:]
		switch {
		case class == "AuthorizationException":
			return fmt.Errorf("NameNode %s refuses %s: %s; security.client.protocol.acl must include the user", n.Name(), user, text)
		case class == "AccessControlException" && !remote.Fatal:
			return fmt.Errorf("NameNode %s refuses %s: %s; %s", n.Name(), user, text, c.superuserAdvice())
		case class == "SafeModeException", strings.Contains(text, "SafeModeException"): // may be wrapped in a RetriableException
			return fmt.Errorf("NameNode %s is in safe mode, so it cannot roll the edit log: see 'hdfs dfsadmin -safemode get'", n.Name())
		case class == "StandbyException", class == "ObserverRetryOnActiveException":
			text = "not active"
		}
	}
	return fmt.Errorf("NameNode %s: %s; see 'journalnode status'", n.Name(), text)
}
