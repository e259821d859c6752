package keystore

import (
	"cmp"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"

	"gojn/internal/base/unsupported"
)

// This file parses PKCS12 (RFC 7292). The available libraries are not sufficient, because they return either a single
// key or only certificates, and do not report which certificates Java trusts.

const (
	oidData          = "1.2.840.113549.1.7.1"
	oidEncryptedData = "1.2.840.113549.1.7.6"
	oidKeyBag        = "1.2.840.113549.1.12.10.1.1"
	oidShroudedKey   = "1.2.840.113549.1.12.10.1.2"
	oidCertBag       = "1.2.840.113549.1.12.10.1.3"
	oidFriendlyName  = "1.2.840.113549.1.9.20"
	oidLocalKeyID    = "1.2.840.113549.1.9.21"
	oidJavaTrusted   = "2.16.840.1.113894.746875.1.1"
)

// errCorruptPKCS12 deliberately gives no details, because ASN.1 errors can contain bytes of the file.
var errCorruptPKCS12 = errors.New("the PKCS12 store is corrupt or truncated")

type contentInfo struct {
	Type    asn1.ObjectIdentifier
	Content asn1.RawValue `asn1:"tag:0,explicit,optional"`
}

// A bag is a PKCS12 SafeBag, which holds an item such as a key or a certificate.
type bag struct {
	Type       asn1.ObjectIdentifier
	Value      asn1.RawValue `asn1:"tag:0,explicit"`
	Attributes []struct {
		Type  asn1.ObjectIdentifier
		Value asn1.RawValue `asn1:"set"`
	} `asn1:"set,optional"`
}

// attribute returns the encoded value of an attribute, or "" if the bag lacks it.
func (b bag) attribute(oid string) string {
	for _, a := range b.Attributes {
		if a.Type.String() == oid {
			return string(a.Value.FullBytes)
		}
	}
	return ""
}

// A pkcs12Store holds the keys and certificates of a PKCS12 store, each sorted by alias.
type pkcs12Store struct {
	keys         []bag
	certificates []certBag
	parseErrs    []error // one error for each certificate that Go cannot parse
}

type certBag struct {
	bag
	*x509.Certificate
}

// unmarshalBER is like asn1.Unmarshal but accepts BER, which some tools write and the JDK accepts.
func unmarshalBER(ber []byte, value any) error {
	der, rest, ok := toDER(ber, 0)
	if !ok || len(rest) > 0 {
		return errCorruptPKCS12
	}
	if _, err := asn1.Unmarshal(der, value); err != nil {
		return errCorruptPKCS12
	}
	return nil
}

// loadPKCS12 parses a store (sun.security.pkcs12.PKCS12KeyStore.engineLoad). If the store has no MAC, the password is
// used only for decryption. If password is empty and the MAC does not match, only the unencrypted parts are read.
func loadPKCS12(data []byte, password string) (*pkcs12Store, error) {
	var file struct {
		Version int
		Safe    contentInfo
		MAC     macData `asn1:"optional"`
	}
	if err := unmarshalBER(data, &file); err != nil {
		return nil, err
	}
	var safe []byte
	if err := unmarshalBER(file.Safe.Content.Bytes, &safe); err != nil {
		return nil, err
	}
	macErr := file.MAC.verify(safe, password)
	passwordOmitted := password == "" && errors.Is(macErr, ErrPassword)
	if macErr != nil && !passwordOmitted {
		return nil, macErr
	}
	var parts []contentInfo
	if err := unmarshalBER(safe, &parts); err != nil {
		return nil, err
	}
	var bags []bag
	for _, part := range parts {
		if macErr == nil || part.Type.String() == oidData {
			more, err := part.bags(password)
			if err != nil {
				return nil, err
			}
			bags = append(bags, more...)
		}
	}
	s := newPKCS12Store(bags)
	if macErr != nil && len(s.certificates) == 0 {
		return nil, macErr
	}
	return s, nil
}

func (c contentInfo) bags(password string) (bags []bag, err error) {
	var plain []byte
	var sealed struct {
		Version int
		Info    struct {
			Type      asn1.ObjectIdentifier
			Algorithm pkix.AlgorithmIdentifier
			Content   asn1.RawValue `asn1:"tag:0,optional"`
		}
	}
	switch c.Type.String() {
	case oidData:
		err = unmarshalBER(c.Content.Bytes, &plain)
	case oidEncryptedData:
		if err := unmarshalBER(c.Content.Bytes, &sealed); err != nil {
			return nil, err
		}
		plain, err = decryptPKCS12(sealed.Info.Algorithm, octetStringBytes(sealed.Info.Content), password)
	default:
		err = unsupported.StoreAlgorithm.Errorf("the PKCS12 store is protected by a public key, which is not supported")
	}
	if err != nil {
		return nil, err
	}
	err = unmarshalBER(plain, &bags)
	return bags, err
}

func newPKCS12Store(bags []bag) *pkcs12Store {
	// alias returns the bag's friendlyName attribute, still in UTF-16, without its two ASN.1 headers.
	alias := func(b bag) string {
		name := b.attribute(oidFriendlyName)
		return name[min(4, len(name)):]
	}
	slices.SortStableFunc(bags, func(a, b bag) int { return cmp.Compare(alias(a), alias(b)) })
	s := &pkcs12Store{}
	for _, b := range bags {
		switch b.Type.String() {
		case oidKeyBag, oidShroudedKey:
			s.keys = append(s.keys, b)
		case oidCertBag:
			var inner struct {
				Type asn1.ObjectIdentifier
				DER  []byte `asn1:"tag:0,explicit"`
			}
			_ = unmarshalBER(b.Value.Bytes, &inner) // on error, DER stays empty and parseCertificate fails
			if cert, err := parseCertificate(inner.DER); err != nil {
				s.parseErrs = append(s.parseErrs, fmt.Errorf("invalid certificate: %w", err))
			} else {
				s.certificates = append(s.certificates, certBag{b, cert})
			}
		}
	}
	return s
}

func (b bag) key(password string) (crypto.PrivateKey, error) {
	plain := b.Value.Bytes
	if b.Type.String() == oidShroudedKey {
		var sealed struct {
			Algorithm pkix.AlgorithmIdentifier
			Data      []byte
		}
		err := unmarshalBER(plain, &sealed)
		if err != nil {
			return nil, err
		}
		plain, err = decryptPKCS12(sealed.Algorithm, sealed.Data, password)
		if err != nil {
			return nil, err
		}
	}
	return redactKeyError(x509.ParsePKCS8PrivateKey(plain))
}

// keyWithChain decrypts the key in b and returns it with its certificate chain. If several certificates match the key,
// as after a renewal, it prefers the certificate with the same localKeyID.
func (s *pkcs12Store) keyWithChain(b bag, password string) (tls.Certificate, error) {
	key, err := b.key(password)
	if err != nil {
		return tls.Certificate{}, err
	}
	var all []*x509.Certificate
	for _, c := range s.certificates {
		if c.attribute(oidLocalKeyID) == b.attribute(oidLocalKeyID) {
			all = slices.Insert(all, 0, c.Certificate)
		} else {
			all = append(all, c.Certificate)
		}
	}
	if len(all) == 0 {
		return tls.Certificate{}, errors.Join(append(s.parseErrs, errors.New("the private key has no certificate"))...)
	}
	leaf, err := certificateForKey(key, all)
	if err != nil {
		return tls.Certificate{}, err
	}
	return newTLSCertificate(key, buildChain(leaf, all))
}

// certificateForKey returns the first certificate in all that matches key. The list must not be empty.
func certificateForKey(key crypto.PrivateKey, all []*x509.Certificate) (*x509.Certificate, error) {
	for _, c := range all {
		if _, err := newTLSCertificate(key, []*x509.Certificate{c}); err == nil {
			return c, nil
		}
	}
	_, err := newTLSCertificate(key, all[:1])
	return nil, err
}

func readPKCS12Keys(data []byte, password, keyPassword string) (keys []tls.Certificate, err error) {
	s, err := loadPKCS12(data, password)
	if err != nil {
		return nil, err
	}
	for _, b := range s.keys {
		key, keyErr := s.keyWithChain(b, keyPassword)
		if keyErr != nil {
			err = cmp.Or(err, fmt.Errorf("a private key cannot be used: %w", keyErr))
			continue
		}
		keys = append(keys, key)
	}
	if len(keys) > 0 {
		return keys, nil // like the JDK, ignore keys that TLS cannot use
	}
	return nil, err
}

func readPKCS12Trusted(data []byte, password string) (list []*x509.Certificate, parseErrs []error, err error) {
	s, err := loadPKCS12(data, password)
	if err != nil {
		return nil, nil, err
	}
	for _, c := range s.certificates {
		id := c.attribute(oidLocalKeyID)
		hasKey := id != "" && slices.ContainsFunc(s.keys, func(b bag) bool { return b.attribute(oidLocalKeyID) == id })
		if c.attribute(oidJavaTrusted) != "" || hasKey {
			list = append(list, c.Certificate)
		}
	}
	return list, s.parseErrs, nil
}
