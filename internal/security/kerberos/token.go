package kerberos

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/jcmturner/gofork/encoding/asn1"
	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// GSS-API flags, which are carried in the checksum field of an authenticator (RFC 4121, 4.1.1.1).
const (
	flagMutual    = 2
	flagReplay    = 4
	flagSequence  = 8
	flagConf      = 16
	flagIntegrity = 32
)

func gssFlags(sum types.Checksum) (uint32, error) {
	if sum.CksumType != chksumtype.GSSAPI || len(sum.Checksum) < 24 || binary.LittleEndian.Uint32(sum.Checksum) != 16 {
		return 0, errors.New("the client's Kerberos token lacks the GSS-API checksum")
	}
	return binary.LittleEndian.Uint32(sum.Checksum[20:]), nil
}

// randomSequenceNumber returns a random initial sequence number from 1 to 2^30. The limit leaves room to count up,
// because other implementations treat sequence numbers as signed 32-bit integers.
func randomSequenceNumber() uint64 {
	var b [4]byte
	_, _ = rand.Read(b[:]) // never fails
	return uint64(binary.BigEndian.Uint32(b[:])&0x3fffffff) + 1
}

func marshalReply(auth *types.Authenticator, sequence uint64, key types.EncryptionKey) ([]byte, error) {
	part, err := asn1.Marshal(messages.EncAPRepPart{CTime: auth.CTime.UTC(), Cusec: auth.Cusec, SequenceNumber: int64(sequence)})
	if err != nil {
		return nil, err
	}
	sealed, err := crypto.GetEncryptedData(asn1tools.AddASNAppTag(part, asnAppTag.EncAPRepPart), key, keyusage.AP_REP_ENCPART, 0)
	if err != nil {
		return nil, err
	}
	rep, err := asn1.Marshal(messages.APRep{PVNO: iana.PVNO, MsgType: msgtype.KRB_AP_REP, EncPart: sealed})
	if err != nil {
		return nil, err
	}
	return frame(tokenReply, asn1tools.AddASNAppTag(rep, asnAppTag.APREP)), nil
}

// IDs of the tokens that establish a context (RFC 4121, 4.1).
var (
	tokenRequest = []byte{1, 0}
	tokenReply   = []byte{2, 0}
	tokenError   = []byte{3, 0}

	// krb5OID is the DER-encoded object identifier of the Kerberos 5 mechanism.
	krb5OID = []byte{0x06, 0x09, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x02}
)

func frame(kind, body []byte) []byte {
	return asn1tools.AddASNAppTag(bytes.Join([][]byte{krb5OID, kind, body}, nil), 0)
}

func unframe(token, kind []byte) ([]byte, error) {
	var outer asn1.RawValue
	rest, err := asn1.Unmarshal(token, &outer)
	if err != nil || len(rest) > 0 || outer.Class != asn1.ClassApplication || outer.Tag != 0 {
		return nil, errors.New("the token is not a GSS-API token")
	}
	body, ok := bytes.CutPrefix(outer.Bytes, krb5OID)
	if !ok {
		return nil, errors.New("the token is not a Kerberos 5 token")
	}
	if body, ok := bytes.CutPrefix(body, tokenError); ok {
		var refused messages.KRBError
		if err := refused.Unmarshal(body); err != nil {
			return nil, errors.New("the server has rejected the authentication with an error that cannot be decoded")
		}
		return nil, fmt.Errorf("the server has rejected the authentication: %w", refused)
	}
	if body, ok = bytes.CutPrefix(body, kind); !ok {
		return nil, errors.New("the Kerberos 5 token has an unexpected type")
	}
	return body, nil
}
