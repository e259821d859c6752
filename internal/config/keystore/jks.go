package keystore

import (
	"bytes"
	"crypto/sha1"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/base/unsupported"
)

// loadJKS returns the entries of a JKS or JCEKS store, sorted by alias. If password is empty, the store's digest is not
// verified.
func loadJKS(data []byte, password string) ([]entry, error) {
	entries, err := readEntries(data)
	if err != nil {
		return nil, err
	}
	if password != "" {
		if err := checkDigest(data, password); err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(entries, func(a, b entry) int { return strings.Compare(a.alias, b.alias) })
	return entries, nil
}

func readJKSKeys(data []byte, password, keyPassword string) ([]tls.Certificate, error) {
	entries, err := loadJKS(data, password)
	if err != nil {
		return nil, err
	}
	var keys []tls.Certificate
	var bad []error
	for _, e := range entries {
		if e.key == nil {
			continue
		}
		der, err := recoverKey(e.key, keyPassword)
		if errors.Is(err, ErrPassword) {
			err = fmt.Errorf("%w for the key, or the store is corrupt", err)
		}
		if err != nil {
			return nil, fmt.Errorf("the key '%s' cannot be read: %w", e.alias, err)
		}
		key, err := parseJKSKeyPair(der, e.certificates)
		if err != nil {
			bad = append(bad, fmt.Errorf("the key '%s' cannot be used: %w", e.alias, err))
			continue
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, errors.Join(bad...)
	}
	return keys, nil // like the JDK, ignore keys that TLS cannot use
}

// OIDs of the algorithms with which JKS and JCEKS encrypt private keys. A JCEKS store that was converted from JKS can
// use both.
var (
	oidJKSKeyProtector   = asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 42, 2, 17, 1, 1}
	oidJCEKSKeyProtector = asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 42, 2, 19, 1}
)

// recoverKey decrypts a private key and returns it in PKCS #8 form (JDK com.sun.crypto.provider.KeyProtector.recover).
func recoverKey(protected []byte, password string) ([]byte, error) {
	var info struct {
		Algorithm pkix.AlgorithmIdentifier
		Data      []byte
	}
	if _, err := asn1.Unmarshal(protected, &info); err != nil {
		return nil, errors.New("it is corrupt")
	}
	switch algorithm := info.Algorithm.Algorithm; {
	case algorithm.Equal(oidJKSKeyProtector):
		return decryptJKS(info.Data, password)
	case !algorithm.Equal(oidJCEKSKeyProtector):
		return nil, unsupported.StoreAlgorithm.Errorf("it is encrypted by the algorithm %s, which is not supported", algorithm)
	}
	plain, err := decryptJCEKS(info.Data, info.Algorithm.Parameters.FullBytes, password)
	if err != nil {
		return nil, err
	}
	// A wrong password can produce valid padding by chance, so also check that the result is ASN.1.
	if rest, err := asn1.Unmarshal(plain, &asn1.RawValue{}); err != nil || len(rest) > 0 {
		return nil, ErrPassword
	}
	return plain, nil
}

// decryptJKS decrypts data, which consists of a salt, an encrypted key and a checksum. Each block of the keystream is
// SHA-1(password + previous block), starting from the salt (JDK sun.security.provider.KeyProtector).
func decryptJKS(data []byte, password string) ([]byte, error) {
	if len(data) < 2*sha1.Size {
		return nil, errors.New("it is corrupt")
	}
	chars := encodeUTF16(password)
	end := len(data) - sha1.Size
	stream := [sha1.Size]byte(data)
	plain := bytes.Clone(data[sha1.Size:end])
	for block := range slices.Chunk(plain, sha1.Size) {
		stream = sha1.Sum(slices.Concat(chars, stream[:]))
		subtle.XORBytes(block, block, stream[:])
	}
	if sha1.Sum(slices.Concat(chars, plain)) != [sha1.Size]byte(data[end:]) {
		return nil, ErrPassword
	}
	return plain, nil
}

func parseJKSKeyPair(der []byte, certificates [][]byte) (tls.Certificate, error) {
	key, err := redactKeyError(x509.ParsePKCS8PrivateKey(der))
	if err != nil {
		return tls.Certificate{}, err
	}
	var chain []*x509.Certificate
	for _, c := range certificates {
		cert, err := parseCertificate(c)
		if err != nil {
			return tls.Certificate{}, err
		}
		chain = append(chain, cert)
	}
	return newTLSCertificate(key, chain)
}

func readJKSTrusted(data []byte, password string) (list []*x509.Certificate, parseErrs []error, err error) {
	entries, err := loadJKS(data, password)
	if err != nil {
		return nil, nil, err
	}
	for _, e := range entries {
		if len(e.certificates) == 0 {
			continue
		}
		cert, err := parseCertificate(e.certificates[0])
		if err != nil {
			parseErrs = append(parseErrs, fmt.Errorf("cannot parse the certificate '%s': %w", e.alias, err))
			continue
		}
		list = append(list, cert)
	}
	return list, parseErrs, nil
}
