package kerberos

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/types"

	"gojn/internal/config/krb5conf"
	"gojn/internal/testing/errtest"
)

var aesTypes = []int32{etypeID.AES128_CTS_HMAC_SHA1_96, etypeID.AES256_CTS_HMAC_SHA1_96, etypeID.AES128_CTS_HMAC_SHA256_128,
	etypeID.AES256_CTS_HMAC_SHA384_192}

var must = errtest.Must

// TestReplayCacheEvictsExpired: expired entries are evicted from the replay cache.
func TestReplayCacheEvictsExpired(t *testing.T) {
	r, now := &ReplayCache{}, time.Now()
	for n := range 1000 {
		r.add([]byte{byte(n), byte(n >> 8)}, now.Add(time.Duration(n)*time.Second), 10*time.Second)
	}
	if len(r.seen) > 30 {
		t.Errorf("%d are kept", len(r.seen))
	}
}

// TestCipher: encryption and checksums interoperate with gokrb5 in both directions, for messages of up to 69 bytes.
func TestCipher(t *testing.T) {
	for _, kind := range aesTypes {
		size := map[int32]int{aesTypes[0]: 16, aesTypes[1]: 32, aesTypes[2]: 16, aesTypes[3]: 32}[kind]
		key := types.EncryptionKey{KeyType: kind, KeyValue: bytes.Repeat([]byte{3}, size)}
		library, err := crypto.GetEtype(kind)
		must(t, err)
		d, err := newMessageCipher(key, 22)
		must(t, err)
		for length := range 70 {
			message := bytes.Repeat([]byte{byte(length)}, length)
			got, err := library.DecryptMessage(key.KeyValue, d.appendSealed(nil, message), 22)
			if err != nil || !bytes.Equal(got, message) {
				t.Errorf("%s, %d bytes: gokrb5 reads %x, %v", krb5conf.Type(kind), length, got, err)
			}
			_, sealed, err := library.EncryptMessage(key.KeyValue, message, 22)
			must(t, err)
			if got, err = d.open(sealed); err != nil || !bytes.Equal(got, message) {
				t.Errorf("%s, %d bytes: read %x, %v", krb5conf.Type(kind), length, got, err)
			}
			if sum, err := library.GetChecksumHash(key.KeyValue, message, 22); err != nil || !bytes.Equal(sum, d.mac(d.checksum, message)) {
				t.Errorf("%s, %d bytes: another checksum, %v", krb5conf.Type(kind), length, err)
			}
		}
	}
}

// TestUnsupportedCipher: a session key of an unsupported type is rejected with an error that names the type.
func TestUnsupportedCipher(t *testing.T) {
	_, err := newContext("nn/h2", types.EncryptionKey{KeyType: etypeID.DES3_CBC_SHA1_KD, KeyValue: make([]byte, 24)}, true)
	if err == nil || !strings.Contains(err.Error(), "des3-cbc-sha1 are not supported") {
		t.Error(err)
	}
}

// FuzzUnwrap: a malformed message is refused.
func FuzzUnwrap(f *testing.F) {
	key := types.EncryptionKey{KeyType: aesTypes[1], KeyValue: make([]byte, 32)}
	for _, seal := range []bool{false, true} {
		c, err := newContext("nn/h2", key, false)
		must(f, err)
		f.Add(c.Wrap([]byte("hello"), seal))
	}
	f.Fuzz(func(t *testing.T, token []byte) {
		c, err := newContext("nn/h2", key, true)
		must(t, err)
		if message, _, err := c.Unwrap(token); err == nil && string(message) != "hello" {
			t.Errorf("%q", message)
		}
	})
}

// BenchmarkContext measures the security layer's cost per RPC, which is one Unwrap and one Wrap.
func BenchmarkContext(b *testing.B) {
	key := types.EncryptionKey{KeyType: aesTypes[1], KeyValue: make([]byte, 32)}
	for _, seal := range []bool{false, true} {
		for _, size := range []int{200, 64 << 10, 512 << 10} {
			b.Run(fmt.Sprintf("sealed=%t/%d", seal, size), func(b *testing.B) {
				client, err := newContext("jn", key, false)
				must(b, err)
				server, err := newContext("nn", key, true)
				must(b, err)
				message := make([]byte, size)
				token := client.Wrap(message, seal)
				b.SetBytes(int64(size))
				b.ReportAllocs()
				for b.Loop() {
					server.recvSeq = 0
					if _, _, err := server.Unwrap(slices.Clone(token)); err != nil {
						b.Fatal(err)
					}
					server.Wrap(message[:50], seal)
				}
			})
		}
	}
}
