package nodetest

import (
	"context"
	"errors"
	"testing"

	"gojn/hadooprpc"
	pb "gojn/qjournalpb"
)

// QJournalACL is the key of the users and groups that may write journals.
const QJournalACL = "security.qjournal.service.protocol.acl"

// MayConnect reports whether a node authorizes a connection, and the message if it does not. A refusal must have the class and
// the code that Java's has, and end the connection.
func MayConnect(t *testing.T, addr string, as hadooprpc.ClientConfig) (text string, allowed bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), Patience)
	defer cancel()
	c, err := hadooprpc.Dial(ctx, addr, as)
	Must(t, err)
	defer func() { c.Close() }()
	jid := "j1"
	err = c.Call(ctx, "getJournalCTime", &pb.GetJournalCTimeRequestProto{Jid: &pb.JournalIdProto{Identifier: &jid}},
		&pb.GetJournalCTimeResponseProto{})
	var remote *hadooprpc.RemoteError
	if !errors.As(err, &remote) {
		t.Fatalf("%s: %v", as.User, err) // no journal has been formatted
	}
	if remote.Class != hadooprpc.ClassAuthorization {
		return "", true
	}
	if !remote.Fatal || remote.Code != hadooprpc.CodeFatalUnauthorized {
		t.Errorf("%s: fatal %t, code %d", as.User, remote.Fatal, remote.Code)
	}
	return remote.Message, false
}
