package kerberos

import (
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/types"

	"gojn/internal/config/krb5conf"
)

// A Context is an established GSS-API security context, which signs and encrypts messages (RFC 4121, 4.2.6.2). Messages
// carry sequence numbers, so they must be wrapped in the order sent and unwrapped in the order received. Wrap may run
// concurrently with Unwrap.
type Context struct {
	peer               string
	isAcceptor         bool
	usesAcceptorSubkey bool // the context uses a subkey chosen by the acceptor
	out, in            *messageCipher
	rc4                *rc4Keys // used instead of out and in with an RC4 key
	sendSeq            uint64
	recvSeq            uint64
}

func newContext(peer string, key types.EncryptionKey, acceptor bool) (*Context, error) {
	c := &Context{peer: peer, isAcceptor: acceptor}
	var err error
	if krb5conf.Type(key.KeyType) == krb5conf.RC4 {
		c.rc4, err = newRC4Keys(key.KeyValue)
		return c, err
	}
	if c.out, err = newMessageCipher(key, sealKeyUsage(acceptor)); err != nil {
		return c, err
	}
	c.in, err = newMessageCipher(key, sealKeyUsage(!acceptor))
	return c, err
}

// Peer returns the principal of the other side, such as nn/host@REALM.
func (c *Context) Peer() string { return c.peer }

const (
	wrapHeaderLen = 16

	flagSentByAcceptor = 1
	flagSealed         = 2
	flagAcceptorSubkey = 4
)

// sealKeyUsage returns the key usage number for messages sent by the acceptor or the initiator. Signed and encrypted
// messages use the same number.
func sealKeyUsage(acceptor bool) uint32 {
	if acceptor {
		return keyusage.GSSAPI_ACCEPTOR_SEAL
	}
	return keyusage.GSSAPI_INITIATOR_SEAL
}

// Wrap signs a message, and encrypts it if seal is set.
func (c *Context) Wrap(message []byte, seal bool) []byte {
	if c.rc4 != nil {
		return c.wrapRC4(message, seal)
	}
	var flags byte
	if c.isAcceptor {
		flags |= flagSentByAcceptor
	}
	if c.usesAcceptorSubkey {
		flags |= flagAcceptorSubkey
	}
	if seal {
		flags |= flagSealed
	}
	header := [wrapHeaderLen]byte{5, 4, flags, 0xff}
	binary.BigEndian.PutUint64(header[8:], c.sendSeq)
	c.sendSeq++
	const overhead = 3 * wrapHeaderLen // room for the confounder, a header copy or checksum, and block padding
	token := append(make([]byte, 0, wrapHeaderLen+len(message)+2*overhead), header[:]...)
	if seal {
		return c.out.appendSealed(token, message, header[:])
	}
	binary.BigEndian.PutUint16(token[4:], uint16(c.out.macSize))
	token = append(token, message...)
	return append(token, c.out.mac(c.out.checksum, message, header[:])...)
}

var (
	errNotWrapToken = errors.New("the message is not a Kerberos 5 wrap token")
	errChecksum     = errors.New("the checksum of the message is wrong: the message was modified in transit")
)

func outOfOrder(got, want uint64) error {
	return fmt.Errorf("received message %d instead of %d: a message was repeated, dropped or reordered", got, want)
}

// Unwrap verifies token, returns the message in it, and reports whether the message was encrypted. It may overwrite
// token, and the message may alias it. Repeated and out-of-order tokens are rejected.
func (c *Context) Unwrap(token []byte) (message []byte, encrypted bool, err error) {
	if c.rc4 != nil {
		return c.unwrapRC4(token)
	}
	if len(token) < wrapHeaderLen || token[0] != 5 || token[1] != 4 || token[3] != 0xff {
		return nil, false, errNotWrapToken
	}
	header := token[:wrapHeaderLen]
	flags := token[2]
	sentByAcceptor := flags&flagSentByAcceptor != 0
	usesSubkey := flags&flagAcceptorSubkey != 0
	if sentByAcceptor == c.isAcceptor || usesSubkey != c.usesAcceptorSubkey {
		return nil, false, fmt.Errorf("%w from the other side", errNotWrapToken)
	}
	extra := int(binary.BigEndian.Uint16(header[4:]))
	rotated := int(binary.BigEndian.Uint16(header[6:]))
	body := unrotate(token[wrapHeaderLen:], rotated)
	encrypted = flags&flagSealed != 0
	if encrypted {
		message, err = c.decrypt(header, body, extra)
	} else {
		message, err = c.verify(header, body, extra)
	}
	if err != nil {
		return nil, false, err
	}
	if n := binary.BigEndian.Uint64(header[8:]); n != c.recvSeq {
		return nil, false, outOfOrder(n, c.recvSeq)
	}
	c.recvSeq++
	return message, encrypted, nil
}

// unrotate undoes a rotation to the right by n bytes.
func unrotate(b []byte, n int) []byte {
	if len(b) == 0 || n%len(b) == 0 {
		return b
	}
	n %= len(b)
	return append(append(make([]byte, 0, len(b)), b[n:]...), b[:n]...)
}

func (c *Context) decrypt(header, body []byte, extra int) ([]byte, error) {
	plain, err := c.in.open(body)
	if err != nil {
		return nil, err
	}
	end := len(plain) - wrapHeaderLen
	if end < extra {
		return nil, errNotWrapToken
	}
	inner := [wrapHeaderLen]byte(plain[end:])
	copy(inner[6:8], header[6:8]) // ignore the rotation count, which the sender sets after encrypting
	if subtle.ConstantTimeCompare(inner[:], header) != 1 {
		return nil, errors.New("the header of the message was modified in transit")
	}
	return plain[:end-extra], nil
}

func (c *Context) verify(header, body []byte, extra int) ([]byte, error) {
	if extra > len(body) {
		return nil, errNotWrapToken
	}
	message, sum := body[:len(body)-extra], body[len(body)-extra:]
	signed := [wrapHeaderLen]byte(header)
	clear(signed[4:8]) // the checksum length and rotation count are signed as zeros
	if subtle.ConstantTimeCompare(c.in.mac(c.in.checksum, message, signed[:]), sum) != 1 {
		return nil, errChecksum
	}
	return message, nil
}
