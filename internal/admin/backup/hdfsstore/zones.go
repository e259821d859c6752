package hdfsstore

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"gojn/internal/admin/backup/filestore"
)

// The HDFS library's KMS client uses neither the configured trust store nor gojn's Kerberos login. Encryption is therefore hidden from
// the library and implemented here.

// Field numbers in HdfsFileStatusProto.
const (
	fileEncryptionInfo = 15
	ecPolicy           = 17
)

var kmsURI = regexp.MustCompile(`^kms://(https?)@([^:/]+)(:\d+)?(/.*)?$`)

// keyServers returns the URLs of the KMS instances. It returns a refusal if the key provider is not a KMS, or if suite,
// a CipherSuiteProto value, is not supported.
func (s *session) keyServers(suite uint64) (urls []string, err error) {
	const aesCTR = 2
	m := kmsURI.FindStringSubmatch(s.keyProvider)
	switch {
	case m == nil:
		return nil, filestore.Refusef("the backup is in an encryption zone, so hadoop.security.key.provider.path must be a kms:// URI; "+
			"%q is not supported", s.keyProvider)
	case suite != aesCTR:
		return nil, filestore.Refusef("an encryption zone with a cipher other than AES/CTR/NoPadding is not supported")
	}
	for host := range strings.SplitSeq(m[2], ";") {
		urls = append(urls, m[1]+"://"+host+m[3]+strings.TrimSuffix(m[4], "/"))
	}
	return urls, nil
}

// cipherOf returns the cipher stream for the named file, or nil if the file is not encrypted. It refuses an
// erasure-coded file, which the HDFS library cannot read.
func (s *session) cipherOf(name string) (cipher.Stream, error) {
	response, err := s.call("getFileInfo", appendField(nil, 1, name))
	status := protoField(response, 1)
	if protoField(status, ecPolicy) != nil {
		return nil, filestore.Refusef("%s is erasure-coded, which is not supported: "+
			"copy the backup to a local directory with hdfs dfs -get", name)
	}
	info := protoField(status, fileEncryptionInfo)
	if info == nil {
		return nil, err
	}
	urls, err := s.keyServers(protoVarint(info, 1))
	var key []byte
	for _, url := range urls {
		key, err = s.decryptKey(url, info)
		if err == nil {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	iv := protoField(info, 4)
	if len(iv) != aes.BlockSize {
		return nil, errors.New("the NameNode sent no valid AES initialization vector for the encrypted file")
	}
	return cipher.NewCTR(block, iv), nil
}

// decryptKey asks a KMS to decrypt the key in a FileEncryptionInfoProto, as KMSClientProvider.decryptEncryptedKey does.
func (s *session) decryptKey(kms string, info []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(s.ctx, nameNodeTimeout)
	defer cancel()
	request, _ := json.Marshal(map[string]any{
		"material": protoField(info, 3),
		"iv":       protoField(info, 4),
		"name":     string(protoField(info, 5)),
	})
	keyVersion := url.PathEscape(string(protoField(info, 6)))
	status, body, err := s.Caller.Post(ctx, kms+"/v1/keyversion/"+keyVersion+"/_eek?eek_op=decrypt", request)
	if err != nil {
		return nil, fmt.Errorf("KMS %s: %v", kms, err) //nolint:errorlint // a missing trust store must not look like a missing entry
	}
	var response struct {
		Material        string
		RemoteException struct{ Message string }
	}
	if err := json.Unmarshal(body, &response); err != nil || status != http.StatusOK {
		reason := cmp.Or(response.RemoteException.Message, http.StatusText(status))
		return nil, fmt.Errorf("KMS %s returned no key: %d %s", kms, status, firstLine(reason))
	}
	return base64.RawURLEncoding.DecodeString(strings.TrimRight(response.Material, "="))
}
