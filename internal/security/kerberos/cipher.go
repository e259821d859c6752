package kerberos

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"hash"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/types"

	"gojn/internal/base/unsupported"
	"gojn/internal/config/krb5conf"
)

// A messageCipher signs and encrypts the messages that flow in one direction of a context (RFC 3961 with RFC 3962 or
// 8009). Unlike gokrb5, it derives its keys only once and works in place. Deriving the keys for each message would take
// longer than writing a small batch of edits.
type messageCipher struct {
	block         cipher.Block
	checksum      hash.Hash // HMAC for messages that are only signed
	integrity     hash.Hash // HMAC for encrypted messages
	macSize       int       // length of either HMAC on the wire
	macCiphertext bool      // integrity covers the ciphertext (RFC 8009) rather than the plaintext
	scratch       []byte
}

func newMessageCipher(key types.EncryptionKey, usage uint32) (*messageCipher, error) {
	if t := krb5conf.Type(key.KeyType); t.Weak() {
		return nil, unsupported.EncryptionTypes.Errorf("session keys of type %s are not supported; only AES and rc4-hmac are", t)
	}
	kind, err := crypto.GetEtype(key.KeyType)
	if err != nil {
		return nil, err
	}
	var keys [3][]byte
	for i, purpose := range []byte{0xaa, 0x55, 0x99} { // encryption, integrity and checksum keys (RFC 3961, 5.3)
		constant := append(binary.BigEndian.AppendUint32(nil, usage), purpose)
		if keys[i], err = kind.DeriveKey(key.KeyValue, constant); err != nil {
			return nil, err
		}
	}
	d := &messageCipher{
		integrity:     hmac.New(kind.GetHashFunc(), keys[1]),
		checksum:      hmac.New(kind.GetHashFunc(), keys[2]),
		macSize:       kind.GetHMACBitLength() / 8,
		macCiphertext: key.KeyType == etypeID.AES128_CTS_HMAC_SHA256_128 || key.KeyType == etypeID.AES256_CTS_HMAC_SHA384_192,
	}
	d.block, err = aes.NewCipher(keys[0])
	return d, err
}

var zeroBlock [aes.BlockSize]byte

// mac returns the truncated HMAC of parts, computed with h. The result is valid until the next call.
func (d *messageCipher) mac(h hash.Hash, parts ...[]byte) []byte {
	h.Reset()
	for _, p := range parts {
		h.Write(p)
	}
	d.scratch = h.Sum(d.scratch[:0])
	return d.scratch[:d.macSize]
}

// appendSealed encrypts the concatenation of parts, and appends the ciphertext and its HMAC to b.
func (d *messageCipher) appendSealed(b []byte, parts ...[]byte) []byte {
	start := len(b)
	b = append(b, zeroBlock[:]...)
	_, _ = rand.Read(b[start:]) // fill in the confounder; Read never fails
	for _, p := range parts {
		b = append(b, p...)
	}
	if d.macCiphertext {
		b = encrypt(d.block, b, start)
		return append(b, d.mac(d.integrity, zeroBlock[:], b[start:])...)
	}
	sum := d.mac(d.integrity, b[start:])
	return append(encrypt(d.block, b, start), sum...)
}

var errDecrypt = errors.New("the message cannot be decrypted: it was modified in transit, or encrypted with a different key")

// open decrypts b in place, verifies its HMAC and returns the plaintext.
func (d *messageCipher) open(b []byte) ([]byte, error) {
	if len(b) < aes.BlockSize+d.macSize {
		return nil, errDecrypt
	}
	b, sum := b[:len(b)-d.macSize], b[len(b)-d.macSize:]
	if d.macCiphertext && subtle.ConstantTimeCompare(d.mac(d.integrity, zeroBlock[:], b), sum) != 1 {
		return nil, errDecrypt
	}
	decrypt(d.block, b)
	if !d.macCiphertext && subtle.ConstantTimeCompare(d.mac(d.integrity, b), sum) != 1 {
		return nil, errDecrypt
	}
	return b[aes.BlockSize:], nil
}

// encrypt encrypts b[start:] in CBC mode with ciphertext stealing (RFC 3962, 5) and returns the updated slice. The
// input must be at least one block long.
func encrypt(block cipher.Block, b []byte, start int) []byte {
	length := len(b) - start
	if rest := length % aes.BlockSize; rest != 0 {
		b = append(b, zeroBlock[rest:]...)
	}
	text := b[start:]
	cipher.NewCBCEncrypter(block, zeroBlock[:]).CryptBlocks(text, text)
	if len(text) > aes.BlockSize {
		last := text[len(text)-aes.BlockSize:]
		before := text[len(text)-2*aes.BlockSize:]
		held := [aes.BlockSize]byte(before)
		copy(before, last)
		copy(last, held[:])
	}
	return b[:start+length]
}

// decrypt undoes encrypt in place.
func decrypt(block cipher.Block, b []byte) {
	if len(b) == aes.BlockSize {
		block.Decrypt(b, b)
		return
	}
	rest := len(b) % aes.BlockSize
	if rest == 0 {
		rest = aes.BlockSize
	}
	end := len(b) - rest
	before := b[end-aes.BlockSize : end] // the final CBC block, which encrypt swapped with its truncated predecessor
	var last [aes.BlockSize]byte
	block.Decrypt(last[:], before)
	copy(before, b[end:])
	copy(before[rest:], last[rest:])
	subtle.XORBytes(last[:rest], last[:rest], b[end:])
	cipher.NewCBCDecrypter(block, zeroBlock[:]).CryptBlocks(b[:end], b[:end])
	copy(b[end:], last[:rest])
}
