package keystore

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
)

// IsPEM reports whether kind is the store type "pem", ignoring case. A PEM store is a file of certificates, with the
// private key in the same file or in a separate file.
func IsPEM(kind string) bool { return strings.EqualFold(kind, "pem") }

const pemBegin = "-----BEGIN "

// ReadPEMKey parses a PEM-encoded private key and its certificate chain. If key is nil, the private key is read from
// certificates.
func ReadPEMKey(certificates, key []byte) (tls.Certificate, error) {
	chain, parseErrs, err := ReadPEMTrusted(certificates)
	if err = errors.Join(append(parseErrs, err)...); err != nil {
		return tls.Certificate{}, err
	}
	where := ""
	if key == nil {
		key = certificates
	} else {
		where = "cannot use the private key file: "
	}
	private, err := parsePEMPrivateKey(key)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("%s%w", where, err)
	}
	leaf, err := certificateForKey(private, chain)
	if err != nil {
		return tls.Certificate{}, err
	}
	if leaf != chain[0] { // TLS requires the key's certificate to come first
		chain = buildChain(leaf, chain)
	}
	return newTLSCertificate(private, chain)
}

// ReadPEMTrusted returns the certificates in a PEM file. A certificate that Go cannot parse is omitted and reported in
// parseErrs. ReadPEMTrusted returns an error if no certificate remains.
func ReadPEMTrusted(data []byte) (list []*x509.Certificate, parseErrs []error, err error) {
	blocks, err := pemBlocks(data)
	if err != nil {
		return nil, nil, err
	}
	for i, b := range blocks {
		if b.Type != "CERTIFICATE" {
			continue
		}
		cert, err := parseCertificate(b.Bytes)
		if err != nil {
			parseErrs = append(parseErrs, fmt.Errorf("cannot parse the certificate in block %d of the file: %w", i+1, err))
			continue
		}
		list = append(list, cert)
	}
	if len(list) == 0 {
		noneErr := fmt.Errorf("the file contains no readable certificate, only: %s", blockTypes(blocks))
		return nil, nil, errors.Join(append(parseErrs, noneErr)...)
	}
	return list, parseErrs, nil
}

func parsePEMPrivateKey(data []byte) (crypto.PrivateKey, error) {
	blocks, err := pemBlocks(data)
	if err != nil {
		return nil, err
	}
	var keys []*pem.Block
	for _, b := range blocks {
		if strings.HasSuffix(b.Type, "PRIVATE KEY") {
			keys = append(keys, b)
		}
	}
	if len(keys) != 1 {
		return nil, fmt.Errorf("expected one private key, but found %d; the file contains: %s", len(keys), blockTypes(blocks))
	}
	var key crypto.PrivateKey
	switch b := keys[0]; {
	case b.Type == "ENCRYPTED PRIVATE KEY", strings.Contains(b.Headers["Proc-Type"], "ENCRYPTED"):
		return nil, errors.New("the private key is encrypted, which is not supported in PEM files; " +
			"decrypt it into a separate file with: openssl pkey -in FILE -out KEYFILE")
	case b.Type == "PRIVATE KEY":
		key, err = redactKeyError(x509.ParsePKCS8PrivateKey(b.Bytes))
	case b.Type == "RSA PRIVATE KEY":
		key, err = redactKeyError(x509.ParsePKCS1PrivateKey(b.Bytes))
	case b.Type == "EC PRIVATE KEY":
		key, err = redactKeyError(x509.ParseECPrivateKey(b.Bytes))
	default:
		return nil, fmt.Errorf("a key of type '%s' cannot be used for TLS", b.Type)
	}
	if err != nil {
		return nil, fmt.Errorf("the private key cannot be read: %w", err)
	}
	return key, nil
}

// pemBlocks returns all blocks of a PEM file. Unlike pem.Decode, it treats a malformed block as an error.
func pemBlocks(data []byte) ([]*pem.Block, error) {
	if len(data) > MaxSize {
		return nil, fmt.Errorf("the file is larger than %d bytes", MaxSize)
	}
	if _, kind := detectFormat(data); !IsPEM(kind) {
		return nil, wrongTypeError(data, "a PEM file")
	}
	begun := bytes.Count(data, []byte("\n"+pemBegin))
	if bytes.HasPrefix(data, []byte(pemBegin)) {
		begun++
	}
	var blocks []*pem.Block
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, block)
	}
	if len(blocks) == 0 || len(blocks) < begun {
		return nil, fmt.Errorf("corrupt PEM file: it has %d blocks, but only %d can be read", begun, len(blocks))
	}
	return blocks, nil
}

// blockTypes returns the types of the blocks as a comma-separated list.
func blockTypes(blocks []*pem.Block) string {
	var list []string
	for _, b := range blocks {
		list = append(list, b.Type)
	}
	return strings.Join(list, ", ")
}
