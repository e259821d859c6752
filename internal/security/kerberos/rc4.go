package kerberos

import (
	"bytes"
	"crypto/hmac"
	"crypto/md5"
	"crypto/rand"
	"crypto/rc4"
	"crypto/subtle"
	"encoding/binary"
	"errors"
)

// Offsets of the fields in an RC4 wrap token (RFC 4757, 7.3). Inside the GSS-API framing, the token consists of a
// header, a sequence number, a checksum, a confounder, the message and one byte of padding.
const (
	rc4SeqNum     = 8
	rc4Checksum   = 16
	rc4Confounder = 24
	rc4Message    = 32
)

// rc4Keys holds the keys derived from an RC4 session key.
type rc4Keys struct{ sign, sequence, seal []byte }

func newRC4Keys(key []byte) (*rc4Keys, error) {
	if len(key) != md5.Size {
		return nil, errors.New("the RC4 session key has the wrong length")
	}
	local := bytes.Clone(key)
	zero := make([]byte, 4)
	for i := range local {
		local[i] ^= 0xf0
	}
	return &rc4Keys{sign: hmacMD5(key, []byte("signaturekey\x00")), sequence: hmacMD5(key, zero), seal: hmacMD5(local, zero)}, nil
}

func hmacMD5(key, text []byte) []byte {
	h := hmac.New(md5.New, key)
	h.Write(text)
	return h.Sum(nil)
}

// xorRC4 encrypts or decrypts b in place, with a key derived from key and salt.
func xorRC4(key, salt, b []byte) {
	c, _ := rc4.NewCipher(hmacMD5(key, salt)) //nolint:staticcheck // the site opted in to RC4; the key length is always valid
	c.XORKeyStream(b, b)
}

func (k *rc4Keys) checksum(token []byte) []byte {
	h := md5.New()
	h.Write([]byte{13, 0, 0, 0}) // the key usage
	h.Write(token[:rc4SeqNum])
	h.Write(token[rc4Confounder:])
	return hmacMD5(k.sign, h.Sum(nil))[:rc4Confounder-rc4Checksum]
}

// rc4Header returns the token header for a signed message, which is also encrypted if seal is set.
func rc4Header(seal bool) []byte {
	if seal {
		return []byte{2, 1, 0x11, 0, 0x10, 0, 0xff, 0xff}
	}
	return []byte{2, 1, 0x11, 0, 0xff, 0xff, 0xff, 0xff}
}

// rc4Sequence encodes sequence number n, followed by four bytes that indicate whether the acceptor is the sender.
func rc4Sequence(n uint64, acceptor bool) []byte {
	if acceptor {
		return binary.BigEndian.AppendUint64(nil, n<<32|0xffffffff)
	}
	return binary.BigEndian.AppendUint64(nil, n<<32)
}

func (c *Context) wrapRC4(message []byte, seal bool) []byte {
	sequence := rc4Sequence(c.sendSeq, c.isAcceptor)
	c.sendSeq++
	token := bytes.Join([][]byte{rc4Header(seal), sequence, make([]byte, rc4Message-rc4Checksum), message, {1}}, nil)
	_, _ = rand.Read(token[rc4Confounder:rc4Message]) // never fails
	copy(token[rc4Checksum:], c.rc4.checksum(token))
	if seal {
		xorRC4(c.rc4.seal, sequence[:4], token[rc4Confounder:])
	}
	xorRC4(c.rc4.sequence, token[rc4Checksum:rc4Confounder], token[rc4SeqNum:rc4Checksum])
	return frame(nil, token)
}

func (c *Context) unwrapRC4(framed []byte) (message []byte, encrypted bool, err error) {
	token, err := unframe(framed, nil)
	encrypted = bytes.HasPrefix(token, rc4Header(true))
	if err != nil || len(token) <= rc4Message || !bytes.HasPrefix(token, rc4Header(encrypted)) {
		return nil, false, errNotWrapToken
	}
	sequence := token[rc4SeqNum:rc4Checksum]
	sum := token[rc4Checksum:rc4Confounder]
	xorRC4(c.rc4.sequence, sum, sequence)
	if encrypted {
		xorRC4(c.rc4.seal, sequence[:4], token[rc4Confounder:])
	}
	padding := int(token[len(token)-1])
	validPadding := padding >= 1 && padding <= min(8, len(token)-rc4Message)
	if subtle.ConstantTimeCompare(c.rc4.checksum(token), sum) != 1 || !validPadding {
		return nil, false, errChecksum
	}
	if !bytes.Equal(sequence, rc4Sequence(c.recvSeq, !c.isAcceptor)) {
		return nil, false, outOfOrder(uint64(binary.BigEndian.Uint32(sequence)), c.recvSeq)
	}
	c.recvSeq++
	return token[rc4Message : len(token)-padding], encrypted, nil
}
