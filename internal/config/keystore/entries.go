package keystore

import (
	"crypto/sha1"
	"encoding/binary"
	"errors"
	"fmt"
	"unicode/utf16"
)

// digestSalt is hashed between password and content (JDK sun.security.provider.JavaKeyStore, com.sun.crypto.provider.JceKeyStore).
const digestSalt = "Mighty Aphrodite"

// digest returns the last bytes of a JKS or JCEKS file, whose other bytes are body.
func digest(password string, body []byte) []byte {
	h := sha1.New()
	for _, unit := range utf16.Encode([]rune(password)) {
		h.Write([]byte{byte(unit >> 8), byte(unit)})
	}
	h.Write([]byte(digestSalt))
	h.Write(body)
	return h.Sum(nil)
}

// checkJKS checks the lengths in a JKS file: the library allocates memory for any length that it reads.
func checkJKS(data []byte) error { return walkEntries(data, nil) }

// walkEntries reads the entries of a JKS or JCEKS file. secret reads each secret key, which only JCEKS has: the file does not
// contain its length.
func walkEntries(data []byte, secret func(alias string, f *frame) error) error {
	if len(data) < 12+sha1.Size {
		return errors.New("damaged key store: too short")
	}
	f := &frame{rest: data[4 : len(data)-sha1.Size]}
	version, entries := f.uint32(), f.uint32()
	if version != 1 && version != 2 {
		return fmt.Errorf("a Java key store of version %d, which is not known", version)
	}
	for ; entries > 0 && !f.short; entries-- {
		tag := f.uint32()
		alias := f.text()
		f.skip(8) // its time
		switch {
		case f.short:
		case tag == 1: // a private key
			f.skip(f.uint32())
			for n := f.uint32(); n > 0 && !f.short; n-- {
				f.certificate(version)
			}
		case tag == 2: // a trusted certificate
			f.certificate(version)
		case tag == 3 && secret != nil:
			if err := secret(alias, f); err != nil {
				return err
			}
		default:
			return fmt.Errorf("damaged key store: an entry of kind %d", tag)
		}
	}
	if f.short || len(f.rest) > 0 {
		return errors.New("damaged key store: its lengths do not add up")
	}
	return nil
}

// frame is the rest of a file. short is set when something extends beyond its end.
type frame struct {
	rest  []byte
	short bool
}

// take returns the next n bytes, nil if there are fewer.
func (f *frame) take(n uint32) []byte {
	if uint64(n) > uint64(len(f.rest)) {
		f.short, f.rest = true, nil
		return nil
	}
	taken := f.rest[:n]
	f.rest = f.rest[n:]
	return taken
}

func (f *frame) skip(n uint32) { f.take(n) }

func (f *frame) byte() byte {
	if b := f.take(1); b != nil {
		return b[0]
	}
	return 0
}

func (f *frame) uint16() uint16 {
	if b := f.take(2); b != nil {
		return binary.BigEndian.Uint16(b)
	}
	return 0
}

func (f *frame) uint32() uint32 {
	if b := f.take(4); b != nil {
		return binary.BigEndian.Uint32(b)
	}
	return 0
}

func (f *frame) text() string { return string(f.take(uint32(f.uint16()))) }

func (f *frame) certificate(version uint32) {
	if version == 2 {
		f.text()
	}
	f.skip(f.uint32())
}
