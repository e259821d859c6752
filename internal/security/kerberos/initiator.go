package kerberos

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// An Initiator starts security contexts on behalf of a client principal. [Login] implements it.
type Initiator interface {
	Initiate(ctx context.Context, service string) (*Initiation, error)
}

// An Initiation is a client's security context that is waiting for the service's reply.
type Initiation struct {
	// Token is the initial token, which the caller must send to the service.
	Token []byte

	context    *Context
	auth       types.Authenticator
	sessionKey types.EncryptionKey
}

// NewInitiation builds the initial token from a ticket and its session key. Like JGSS, it includes a subkey and
// requests mutual authentication.
func NewInitiation(
	name types.PrincipalName, realm, service string, ticket messages.Ticket, key types.EncryptionKey,
) (*Initiation, error) {
	auth, err := types.NewAuthenticator(realm, name)
	if err != nil {
		return nil, err
	}
	if err := auth.GenerateSeqNumberAndSubKey(key.KeyType, len(key.KeyValue)); err != nil {
		return nil, err
	}
	auth.SeqNumber++ // avoid 0, which the encoder would omit
	sum := make([]byte, 24)
	binary.LittleEndian.PutUint32(sum, 16) // length of the channel bindings field, which stays zeroed
	binary.LittleEndian.PutUint32(sum[20:], flagMutual|flagReplay|flagSequence|flagConf|flagIntegrity)
	auth.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: sum}
	req, err := messages.NewAPReq(ticket, key, auth)
	if err != nil {
		return nil, err
	}
	types.SetFlag(&req.APOptions, flags.APOptionMutualRequired)
	body, err := req.Marshal()
	if err != nil {
		return nil, err
	}
	c, err := newContext(service, auth.SubKey, false)
	if err != nil {
		return nil, err
	}
	c.sendSeq = uint64(auth.SeqNumber)
	return &Initiation{Token: frame(tokenRequest, body), context: c, auth: auth, sessionKey: key}, nil
}

// Finish verifies the service's reply, which proves that the peer holds the service key, and returns the established
// context.
func (i *Initiation) Finish(reply []byte) (c *Context, err error) {
	defer recoverAsError(&err)
	body, err := unframe(reply, tokenReply)
	if err != nil {
		return nil, err
	}
	var rep messages.APRep
	if err := rep.Unmarshal(body); err != nil {
		return nil, err
	}
	plain, err := crypto.DecryptEncPart(rep.EncPart, i.sessionKey, keyusage.AP_REP_ENCPART)
	if err != nil {
		return nil, fmt.Errorf("the other side cannot read the ticket: %w", err)
	}
	var part messages.EncAPRepPart
	if err := part.Unmarshal(plain); err != nil {
		return nil, err
	}
	if !part.CTime.Equal(i.auth.CTime.Truncate(time.Second)) || part.Cusec != i.auth.Cusec {
		return nil, errors.New("the service's reply does not match the request")
	}
	if len(part.Subkey.KeyValue) > 0 {
		sub, err := newContext(i.context.peer, part.Subkey, false)
		if err != nil {
			return nil, err
		}
		sub.sendSeq = i.context.sendSeq
		sub.usesAcceptorSubkey = true
		i.context = sub
	}
	i.context.recvSeq = uint64(uint32(part.SequenceNumber))
	return i.context, nil
}
