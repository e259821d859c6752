package keystore

import (
	"bytes"
	"crypto/cipher"
	"crypto/des"
	"crypto/md5"
	"crypto/sha1"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gojn/internal/base/unsupported"
)

// maxIterations is the largest iteration count accepted for deriving a key from a password. The JDK has the same limit
// (com.sun.crypto.provider.KeyProtector, sun.security.pkcs12.PKCS12KeyStore).
const maxIterations = 5_000_000

// Secret returns the secret stored under alias in a JCEKS store, as written by Hadoop's credential shell or by keytool
// -importpass. Aliases are case-insensitive, and found is false if there is no such secret. As in Hadoop, the same
// password must protect both the store and the entry.
func Secret(data []byte, password, alias string) (secret string, found bool, err error) {
	if len(data) > MaxSize {
		return "", false, fmt.Errorf("the file is larger than %d bytes", MaxSize)
	}
	if len(data) < 4+sha1.Size || binary.BigEndian.Uint32(data) != jceksMagic {
		return "", false, wrongTypeError(data, "a JCEKS keystore")
	}
	if err := checkDigest(data, password); err != nil {
		return "", false, err
	}
	entries, err := readEntries(data)
	if err != nil {
		return "", false, err
	}
	i := slices.IndexFunc(entries, func(e entry) bool { return e.secret != nil && strings.EqualFold(e.alias, alias) })
	if i < 0 {
		return "", false, nil
	}
	key, err := unseal(entries[i].secret, password)
	if err != nil {
		return "", false, fmt.Errorf("the secret '%s' cannot be read: %w", alias, err)
	}
	return string(key), true, nil
}

const sealAlgorithm = "PBEWithMD5AndTripleDES"

// unseal decrypts a secret key (JDK com.sun.crypto.provider.KeyProtector.unseal).
func unseal(sealed *javaObject, password string) ([]byte, error) {
	if algorithm, _ := sealed.fields["sealAlg"].(string); algorithm != sealAlgorithm {
		return nil, unsupported.StoreAlgorithm.Errorf("it is encrypted with '%s', but only %s is supported",
			algorithm, sealAlgorithm)
	}
	plain, err := decryptJCEKS(sealed.bytes("encryptedContent"), sealed.bytes("encodedParams"), password)
	if errors.Is(err, ErrPassword) {
		err = fmt.Errorf("%w for the entry, which must have the same password as the store", err)
	}
	if err != nil {
		return nil, err
	}
	key, err := readJavaObject(&byteReader{rest: plain})
	if err != nil {
		return nil, err
	}
	switch key.class {
	case "javax.crypto.spec.SecretKeySpec":
		return key.bytes("key"), nil
	case "java.security.KeyRep": // written by keytool -importpass
		return key.bytes("encoded"), nil
	}
	return nil, fmt.Errorf("the entry is an object of class %q, not a secret key", key.class)
}

// decryptJCEKS decrypts a secret or private key. The parameters argument holds the DER-encoded salt and iteration
// count.
func decryptJCEKS(data, parameters []byte, password string) ([]byte, error) {
	var params struct {
		Salt       []byte
		Iterations int
	}
	rest, err := asn1.Unmarshal(parameters, &params)
	if err != nil || len(rest) > 0 || len(params.Salt) != 8 || params.Iterations < 1 {
		return nil, errors.New("corrupt encryption parameters")
	}
	if params.Iterations > maxIterations {
		return nil, unsupported.StoreAlgorithm.Errorf("its iteration count exceeds the supported maximum of %d", maxIterations)
	}
	return decryptPBE(data, password, [8]byte(params.Salt), params.Iterations)
}

// decryptPBE decrypts data with Java's PBEWithMD5AndTripleDES (JDK com.sun.crypto.provider.PBES1Core). Each half of the
// salt is hashed with the password, and the two hashes together form the key and the IV.
func decryptPBE(data []byte, password string, salt [8]byte, iterations int) ([]byte, error) {
	if len(data) == 0 || len(data)%des.BlockSize != 0 {
		return nil, errors.New("corrupt: the ciphertext is empty or ends in a partial block")
	}
	if [4]byte(salt[:4]) == [4]byte(salt[4:]) { // equal halves would produce equal hashes
		slices.Reverse(salt[:4])
	}
	var derived []byte
	for _, half := range [][]byte{salt[:4], salt[4:]} {
		input := append(bytes.Clone(half), password...)
		sum := md5.Sum(input)
		input = append(sum[:], password...)
		for range iterations - 1 {
			sum = md5.Sum(input)
			copy(input, sum[:])
		}
		derived = append(derived, sum[:]...)
	}
	block, err := des.NewTripleDESCipher(derived[:24])
	if err != nil {
		return nil, err
	}
	plain := make([]byte, len(data))
	cipher.NewCBCDecrypter(block, derived[24:]).CryptBlocks(plain, data)
	padding := int(plain[len(plain)-1])
	if padding < 1 || padding > des.BlockSize ||
		!bytes.Equal(plain[len(plain)-padding:], bytes.Repeat([]byte{byte(padding)}, padding)) {
		return nil, ErrPassword
	}
	return plain[:len(plain)-padding], nil
}
