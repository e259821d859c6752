// Package keystore reads keys and certificates from PEM files and from Java keystores in the formats JKS, JCEKS and
// PKCS12 (keytool's default since Java 9). It also reads passwords from the JCEKS stores of Hadoop's credential
// providers.
//
// A keystore contains keys with their certificate chains, trusted certificates, or both. As in the JDK
// (keystore.type.compat), the format of a Java keystore is detected from its contents, regardless of which of the three
// types is configured.
package keystore

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/base/unsupported"
)

// MaxSize is the maximum size of a store in bytes. It is about a hundred times the size of the JDK's cacerts file.
const MaxSize = 16 << 20

// ErrPassword is wrapped by errors that a wrong password may have caused.
var ErrPassword = errors.New("wrong password")

// ErrNoKey is returned by ReadKeys if the store contains no private key.
var ErrNoKey = errors.New("the keystore contains no private key")

// A TypeError reports an unsupported keystore type.
type TypeError struct{ Type string }

func (e *TypeError) Error() string {
	return fmt.Sprintf("keystores of type '%s' are not supported; use jks, jceks, pkcs12 or pem", e.Type)
}

// Remedy returns instructions for converting the named keystore file to PKCS12.
func (e *TypeError) Remedy(file string) string {
	const convert = "convert the keystore and set its type to pkcs12"
	if !strings.EqualFold(e.Type, "bcfks") {
		return convert
	}
	return fmt.Sprintf("%s: keytool -importkeystore -srckeystore %s -srcstoretype BCFKS -destkeystore %[2]s.p12 -deststoretype PKCS12 "+
		"-providerclass org.bouncycastle.jce.provider.BouncyCastleProvider "+
		"-providerpath $HADOOP_HOME/share/hadoop/common/lib/bcprov-*.jar "+
		"(with bc-fips.jar the class is org.bouncycastle.jcajce.provider.BouncyCastleFipsProvider)", convert, file)
}

// CheckType returns an error that wraps a *TypeError unless kind is jks, jceks, pkcs12 or pem, ignoring case.
func CheckType(kind string) error {
	if slices.Contains([]string{"jks", "jceks", "pkcs12"}, strings.ToLower(kind)) || IsPEM(kind) {
		return nil
	}
	return unsupported.StoreType.Errorf("%w", &TypeError{kind})
}

// ReadKeys returns the keys in a store that TLS can use, with their certificate chains, sorted by alias. It decrypts
// the keys with keyPassword, or with password if keyPassword is empty. It returns an error if there is no usable key.
func ReadKeys(data []byte, password, keyPassword string) ([]tls.Certificate, error) {
	if keyPassword == "" {
		keyPassword = password
	}
	inJKS, err := isJKS(data)
	if err != nil {
		return nil, err
	}
	read := readPKCS12Keys
	if inJKS {
		read = readJKSKeys
	}
	keys, err := catchPanic(func() ([]tls.Certificate, error) { return read(data, password, keyPassword) })
	if err == nil && len(keys) == 0 {
		err = ErrNoKey
	}
	return keys, err
}

// ReadTrusted returns the trusted certificates in a store, which are its trusted entries and the leaf certificate of
// each key (JDK sun.security.validator.TrustStoreUtil). As in Java, an empty password skips the integrity check of a
// JKS or JCEKS store.
//
// A certificate that Go cannot parse, for example because of its curve, is omitted and reported in parseErrs.
// ReadTrusted returns an error if no certificate remains.
func ReadTrusted(data []byte, password string) (list []*x509.Certificate, parseErrs []error, err error) {
	inJKS, err := isJKS(data)
	if err != nil {
		return nil, nil, err
	}
	list, err = catchPanic(func() (list []*x509.Certificate, err error) {
		if inJKS {
			list, parseErrs, err = readJKSTrusted(data, password)
		} else {
			list, parseErrs, err = readPKCS12Trusted(data, password)
		}
		return list, err
	})
	if err == nil && len(list) == 0 {
		err = errors.New("the truststore contains no trusted certificate")
		if len(parseErrs) > 0 {
			err = fmt.Errorf("%w that can be read: %w", err, errors.Join(parseErrs...))
		}
	}
	return list, parseErrs, err
}

// isJKS returns true for a JKS or JCEKS store, which share a layout, and false for a PKCS12 store. It returns an error
// for any other file and for a file larger than MaxSize.
func isJKS(data []byte) (bool, error) {
	if len(data) > MaxSize {
		return false, fmt.Errorf("the file is larger than %d bytes", MaxSize)
	}
	switch _, kind := detectFormat(data); kind {
	case "jks", "jceks":
		return true, nil
	case "pkcs12":
		return false, nil
	}
	return false, wrongTypeError(data, "a JKS, JCEKS or PKCS12 keystore")
}

// catchPanic calls read and converts a panic, which a corrupt file might cause in a parser, into an error.
func catchPanic[T any](read func() ([]T, error)) (list []T, err error) {
	defer func() {
		if p := recover(); p != nil {
			list, err = nil, fmt.Errorf("corrupt keystore: %v", p)
		}
	}()
	return read()
}

// redactKeyError passes on the result of a key parser, but replaces any error with a generic one, because the original
// may contain bytes of the key.
func redactKeyError[K any](key K, err error) (crypto.PrivateKey, error) {
	if err != nil {
		return nil, unsupported.KeyAlgorithm.Errorf("it is corrupt, or is not a supported RSA, ECDSA or Ed25519 key")
	}
	return key, nil
}

// parseCertificate is like x509.ParseCertificate but truncates the error message before any quoted file contents.
func parseCertificate(der []byte) (*x509.Certificate, error) {
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		text := err.Error()
		if i := strings.IndexAny(text, `"({`); i >= 0 {
			text = text[:i]
		}
		return nil, errors.New(strings.TrimSpace(text))
	}
	return cert, nil
}

// IsPKCS12 reports whether data looks like a PKCS12 store. Such a store does not necessarily have a password.
func IsPKCS12(data []byte) bool {
	_, kind := detectFormat(data)
	return kind == "pkcs12"
}

// newTLSCertificate combines key and chain into a tls.Certificate. It returns an error unless key matches the first
// certificate.
func newTLSCertificate(key crypto.PrivateKey, chain []*x509.Certificate) (tls.Certificate, error) {
	signer, ok := key.(crypto.Signer)
	if !ok {
		return tls.Certificate{}, unsupported.KeyAlgorithm.Errorf("a key of type %T cannot be used for TLS", key)
	}
	if len(chain) == 0 {
		return tls.Certificate{}, errors.New("the private key has no certificate")
	}
	public, ok := signer.Public().(interface{ Equal(crypto.PublicKey) bool })
	if !ok || !public.Equal(chain[0].PublicKey) {
		return tls.Certificate{}, errors.New("the certificate does not match the private key")
	}
	c := tls.Certificate{PrivateKey: key, Leaf: chain[0]}
	for _, cert := range chain {
		c.Certificate = append(c.Certificate, cert.Raw)
	}
	return c, nil
}

// buildChain builds a certificate chain that starts at leaf by repeatedly finding the issuer in others.
func buildChain(leaf *x509.Certificate, others []*x509.Certificate) []*x509.Certificate {
	chain := []*x509.Certificate{leaf}
	for range others {
		last := chain[len(chain)-1]
		i := slices.IndexFunc(others, func(c *x509.Certificate) bool {
			return !slices.ContainsFunc(chain, c.Equal) && bytes.Equal(last.RawIssuer, c.RawSubject) &&
				last.CheckSignatureFrom(c) == nil
		})
		if i < 0 {
			break
		}
		chain = append(chain, others[i])
	}
	return chain
}

// Leading bytes that identify the file formats.
const (
	jksMagic     = 0xFEEDFEED
	jceksMagic   = 0xCECECECE
	asn1Sequence = 0x30
)

// detectFormat detects the format of data. It returns a description for error messages and the keystore type, which is
// empty if data is not a keystore.
func detectFormat(data []byte) (what, kind string) {
	magic := uint32(0)
	if len(data) >= 4 {
		magic = binary.BigEndian.Uint32(data)
	}
	switch {
	case len(data) == 0:
		return "empty", ""
	case magic == jksMagic:
		return "a JKS keystore", "jks"
	case magic == jceksMagic:
		return "a JCEKS keystore", "jceks"
	case bytes.Contains(data, []byte(pemBegin)):
		return "a PEM file", "pem"
	case data[0] != asn1Sequence:
		return "in an unknown format", ""
	}
	if _, err := x509.ParseCertificate(data); err == nil {
		return "a DER certificate", ""
	}
	return "a PKCS12 keystore", "pkcs12"
}

// wrongTypeError returns an error that names the actual format of data and the wanted format.
func wrongTypeError(data []byte, want string) error {
	what, kind := detectFormat(data)
	if kind != "" {
		kind = ": set its type to " + kind
	}
	return fmt.Errorf("the file is %s, not %s%s", what, want, kind)
}
