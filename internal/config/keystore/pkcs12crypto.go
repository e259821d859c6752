package keystore

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"fmt"
	"hash"
	"slices"
	"unicode/utf16"

	"gojn/internal/base/unsupported"
)

const (
	oidPBES2  = "1.2.840.113549.1.5.13"
	oidPBMAC1 = "1.2.840.113549.1.5.14"
)

// hashes maps the OIDs of digests and of their HMACs to hash functions. The empty OID selects SHA-1, the default of
// PBKDF2.
var hashes = map[string]func() hash.Hash{
	"1.3.14.3.2.26": sha1.New, "1.2.840.113549.2.7": sha1.New, "": sha1.New,
	"2.16.840.1.101.3.4.2.4": sha256.New224, "1.2.840.113549.2.8": sha256.New224,
	"2.16.840.1.101.3.4.2.1": sha256.New, "1.2.840.113549.2.9": sha256.New,
	"2.16.840.1.101.3.4.2.2": sha512.New384, "1.2.840.113549.2.10": sha512.New384,
	"2.16.840.1.101.3.4.2.3": sha512.New, "1.2.840.113549.2.11": sha512.New,
}

// ciphers maps the OIDs of the PKCS12 and PBES2 encryption schemes to block ciphers. All are used in CBC mode.
var ciphers = map[string]struct {
	keySize int
	new     func(key []byte) (cipher.Block, error)
}{
	"1.2.840.113549.1.12.1.3": {24, des.NewTripleDESCipher},
	"1.2.840.113549.1.12.1.5": {16, newRC2},
	"1.2.840.113549.1.12.1.6": {5, newRC2},
	"1.2.840.113549.3.7":      {24, des.NewTripleDESCipher},
	"2.16.840.1.101.3.4.1.2":  {16, aes.NewCipher},
	"2.16.840.1.101.3.4.1.22": {24, aes.NewCipher},
	"2.16.840.1.101.3.4.1.42": {32, aes.NewCipher},
}

var (
	errUnsupportedAlgorithm error = unsupported.StoreAlgorithm.Errorf(
		"the PKCS12 store's algorithm is not supported; use AES, 3DES or RC2, with SHA-1 or SHA-2")
	errStorePassword = fmt.Errorf("%w, or the store is corrupt", ErrPassword)
)

// checkIterations returns an error if the iteration count n is out of range. A single flipped bit could otherwise make
// key derivation take hours.
func checkIterations(n int) error {
	if n < 1 || n > maxIterations {
		return unsupported.StoreAlgorithm.Errorf(
			"the store's iteration count %d is outside the supported range of 1 to %d: the file may be corrupt", n, maxIterations)
	}
	return nil
}

// passwordEncodings returns the encodings of password to try in PKCS12 key derivation. The standard encoding is a
// zero-terminated BMPString, but some tools omit the terminator if the password is empty.
func passwordEncodings(password string) (forms [][]byte) {
	var b []byte
	for _, unit := range utf16.Encode([]rune(password + "\x00")) {
		b = binary.BigEndian.AppendUint16(b, unit)
	}
	if password == "" {
		return [][]byte{b, nil}
	}
	return [][]byte{b}
}

// Purposes of derived key material (the ID byte of RFC 7292, appendix B.3).
const (
	purposeKey byte = iota + 1
	purposeIV
	purposeMAC
)

// derivePKCS12Key derives size bytes of key material from a password, as specified in RFC 7292, appendix B.2.
func derivePKCS12Key(newHash func() hash.Hash, purpose byte, password, salt []byte, iterations, size int) (out []byte) {
	h := newHash()
	v := h.BlockSize()
	// fill repeats b up to the next multiple of the block size.
	fill := func(b []byte) []byte { return bytes.Repeat(b, v)[:(len(b)+v-1)/v*v] }
	input := slices.Concat(fill(salt), fill(password))
	for len(out) < size {
		sum := slices.Concat(fill([]byte{purpose}), input)
		for range iterations {
			h.Reset()
			h.Write(sum)
			sum = h.Sum(sum[:0])
		}
		out = append(out, sum...)
		for block := range slices.Chunk(input, v) {
			carry := 1
			for i := v - 1; i >= 0; i-- {
				carry += int(block[i]) + int(sum[i%len(sum)])
				block[i] = byte(carry)
				carry >>= 8
			}
		}
	}
	return out[:size]
}

// pkcs5Params holds the parameters of PBES2 or PBMAC1: the key derivation function, and the cipher or MAC that uses the
// derived key.
type pkcs5Params struct {
	Derivation struct {
		Algorithm  asn1.ObjectIdentifier
		Parameters struct {
			Salt       []byte
			Iterations int
			KeySize    int                      `asn1:"optional"`
			HMAC       pkix.AlgorithmIdentifier `asn1:"optional"`
		}
	}
	Scheme pkix.AlgorithmIdentifier
}

func (s pkcs5Params) deriveKey(password string, size int) ([]byte, error) {
	p := s.Derivation.Parameters
	newHash := hashes[p.HMAC.Algorithm.String()]
	if newHash == nil || size < 1 || size > sha512.Size {
		return nil, errUnsupportedAlgorithm
	}
	if err := checkIterations(p.Iterations); err != nil {
		return nil, err
	}
	return pbkdf2.Key(newHash, password, p.Salt, p.Iterations, size)
}

type macData struct {
	Digest struct {
		Algorithm pkix.AlgorithmIdentifier
		Sum       []byte
	}
	Salt       []byte
	Iterations int `asn1:"optional,default:1"`
}

// verify checks the MAC of content. It returns nil if the store has no MAC.
func (m macData) verify(content []byte, password string) error {
	algorithm := m.Digest.Algorithm
	newHash := hashes[algorithm.Algorithm.String()]
	var keys [][]byte
	switch {
	case len(algorithm.Algorithm) == 0:
		return nil
	case algorithm.Algorithm.String() == oidPBMAC1:
		var params pkcs5Params
		if err := unmarshalBER(algorithm.Parameters.FullBytes, &params); err != nil {
			return err
		}
		newHash = hashes[params.Scheme.Algorithm.String()]
		key, err := params.deriveKey(password, params.Derivation.Parameters.KeySize)
		if err != nil {
			return err
		}
		keys = append(keys, key)
	case newHash != nil:
		if err := checkIterations(m.Iterations); err != nil {
			return err
		}
		for _, form := range passwordEncodings(password) {
			keys = append(keys, derivePKCS12Key(newHash, purposeMAC, form, m.Salt, m.Iterations, newHash().Size()))
		}
	}
	if newHash == nil {
		return errUnsupportedAlgorithm
	}
	for _, key := range keys {
		mac := hmac.New(newHash, key)
		mac.Write(content)
		if hmac.Equal(mac.Sum(nil), m.Digest.Sum) {
			return nil
		}
	}
	return errStorePassword
}

// decryptPKCS12 decrypts sealed with PBES2 or a PKCS12 encryption scheme. The plaintext must be a single ASN.1 value.
func decryptPKCS12(algorithm pkix.AlgorithmIdentifier, sealed []byte, password string) ([]byte, error) {
	if algorithm.Algorithm.String() == oidPBES2 {
		var params pkcs5Params
		if err := unmarshalBER(algorithm.Parameters.FullBytes, &params); err != nil {
			return nil, errUnsupportedAlgorithm
		}
		var iv []byte
		if err := unmarshalBER(params.Scheme.Parameters.FullBytes, &iv); err != nil {
			return nil, errUnsupportedAlgorithm
		}
		c := ciphers[params.Scheme.Algorithm.String()]
		key, err := params.deriveKey(password, c.keySize)
		if err != nil {
			return nil, err
		}
		return decryptCBC(c.new, key, iv, sealed)
	}
	var p struct {
		Salt       []byte
		Iterations int
	}
	c, known := ciphers[algorithm.Algorithm.String()]
	if !known {
		return nil, errUnsupportedAlgorithm
	}
	if err := unmarshalBER(algorithm.Parameters.FullBytes, &p); err != nil {
		return nil, errUnsupportedAlgorithm
	}
	if err := checkIterations(p.Iterations); err != nil {
		return nil, err
	}
	for _, form := range passwordEncodings(password) {
		key := derivePKCS12Key(sha1.New, purposeKey, form, p.Salt, p.Iterations, c.keySize)
		iv := derivePKCS12Key(sha1.New, purposeIV, form, p.Salt, p.Iterations, des.BlockSize)
		if plain, err := decryptCBC(c.new, key, iv, sealed); err == nil {
			return plain, nil
		}
	}
	return nil, errStorePassword
}

func decryptCBC(newCipher func([]byte) (cipher.Block, error), key, iv, sealed []byte) ([]byte, error) {
	block, err := newCipher(key)
	if err != nil || len(iv) != block.BlockSize() || len(sealed) == 0 || len(sealed)%block.BlockSize() != 0 {
		return nil, errCorruptPKCS12
	}
	plain := make([]byte, len(sealed))
	cipher.NewCBCDecrypter(block, iv).CryptBlocks(plain, sealed)
	_, padding, ok := toDER(plain, 0)
	if !ok || len(padding) == 0 || !bytes.Equal(padding, bytes.Repeat([]byte{byte(len(padding))}, len(padding))) {
		return nil, errStorePassword
	}
	return plain[:len(plain)-len(padding)], nil
}
