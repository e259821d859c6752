package keystore

import (
	"bytes"
	"crypto/sha1"
	"encoding/binary"
	"errors"
	"fmt"
	"unicode/utf16"
)

// digestSalt is the fixed string that is hashed between the password and the store's contents (JDK
// sun.security.provider.JavaKeyStore and com.sun.crypto.provider.JceKeyStore).
const digestSalt = "Mighty Aphrodite"

// digest computes the integrity digest that follows body at the end of a JKS or JCEKS file.
func digest(password string, body []byte) []byte {
	h := sha1.New()
	h.Write(encodeUTF16(password))
	h.Write([]byte(digestSalt))
	h.Write(body)
	return h.Sum(nil)
}

// encodeUTF16 encodes password as big-endian UTF-16.
func encodeUTF16(password string) (chars []byte) {
	for _, unit := range utf16.Encode([]rune(password)) {
		chars = binary.BigEndian.AppendUint16(chars, unit)
	}
	return chars
}

// An entry is an item in a JKS or JCEKS store: a private key with its certificate chain, a trusted certificate, or (in
// JCEKS only) a secret key.
type entry struct {
	alias        string
	key          []byte   // encrypted private key; nil for other kinds of entry
	certificates [][]byte // DER-encoded
	secret       *javaObject
}

// Tags that identify the kind of an entry in the file.
const (
	privateKeyEntry = 1
	trustedEntry    = 2
	secretKeyEntry  = 3
)

// checkDigest verifies the password and integrity of a JKS or JCEKS file. The data must be at least sha1.Size bytes
// long.
func checkDigest(data []byte, password string) error {
	if body := data[:len(data)-sha1.Size]; !bytes.Equal(digest(password, body), data[len(body):]) {
		return fmt.Errorf("%w, or the store is corrupt", ErrPassword)
	}
	return nil
}

// readEntries parses a JKS or JCEKS file. The returned entries share memory with data.
func readEntries(data []byte) ([]entry, error) {
	if len(data) < 12+sha1.Size {
		return nil, errors.New("corrupt keystore: too short")
	}
	r := &byteReader{rest: data[:len(data)-sha1.Size]}
	magic := r.uint32()
	version := r.uint32()
	count := r.uint32()
	if version != 1 && version != 2 {
		return nil, fmt.Errorf("unknown Java keystore version %d", version)
	}
	var entries []entry
	for ; count > 0 && !r.truncated; count-- {
		tag := r.uint32()
		e := entry{alias: r.text()}
		r.skip(8) // creation time
		switch {
		case r.truncated:
		case tag == privateKeyEntry:
			e.key = r.take(r.uint32())
			for n := r.uint32(); n > 0 && !r.truncated; n-- {
				e.certificates = append(e.certificates, r.certificate(version))
			}
		case tag == trustedEntry:
			e.certificates = [][]byte{r.certificate(version)}
		case tag == secretKeyEntry && magic == jceksMagic:
			var err error
			if e.secret, err = readJavaObject(r); err != nil {
				return nil, err
			}
		default:
			return nil, fmt.Errorf("corrupt keystore: unknown entry type %d", tag)
		}
		entries = append(entries, e)
	}
	if r.truncated || len(r.rest) > 0 {
		return nil, errors.New("corrupt keystore: the file is truncated or has trailing data")
	}
	return entries, nil
}

// A byteReader reads big-endian values from a byte slice. A read past the end returns a zero value and sets truncated.
type byteReader struct {
	rest      []byte
	truncated bool
}

// take consumes and returns the next n bytes. It returns nil if fewer than n bytes remain.
func (r *byteReader) take(n uint32) []byte {
	if uint64(n) > uint64(len(r.rest)) {
		r.truncated = true
		r.rest = nil
		return nil
	}
	taken := r.rest[:n]
	r.rest = r.rest[n:]
	return taken
}

func (r *byteReader) skip(n uint32) { r.take(n) }

func (r *byteReader) byte() byte {
	if b := r.take(1); b != nil {
		return b[0]
	}
	return 0
}

func (r *byteReader) uint16() uint16 {
	if b := r.take(2); b != nil {
		return binary.BigEndian.Uint16(b)
	}
	return 0
}

func (r *byteReader) uint32() uint32 {
	if b := r.take(4); b != nil {
		return binary.BigEndian.Uint32(b)
	}
	return 0
}

func (r *byteReader) text() string { return string(r.take(uint32(r.uint16()))) }

func (r *byteReader) certificate(version uint32) []byte {
	if version == 2 {
		r.text() // skip the certificate type
	}
	return r.take(r.uint32())
}
