package kerberos

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/types"

	"gojn/internal/config/krb5conf"
)

// A Keytab provides the keys in a keytab file. It rereads the file whenever the file changes, so that new keys take
// effect immediately. It is safe for concurrent use, and its errors never contain key material.
type Keytab struct {
	path string

	mu      sync.Mutex
	info    fs.FileInfo
	keys    *keyring
	problem error
}

// OpenKeytab opens the keytab at path. It reads the file immediately, so that errors are detected at startup.
func OpenKeytab(path string) (*Keytab, error) {
	k := &Keytab{path: strings.TrimPrefix(path, "FILE:")}
	k.read()
	if k.keys == nil {
		return nil, k.problem
	}
	return k, nil
}

// Path returns the path of the keytab file.
func (k *Keytab) Path() string { return k.path }

// Problem returns the error that currently prevents the file from being read, if any. While the error persists, the
// previous keys stay in use.
func (k *Keytab) Problem() error {
	k.read()
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.problem
}

// Principals returns the principals that have keys in the file, sorted.
func (k *Keytab) Principals() []string {
	var names []string
	for _, e := range *k.read() {
		names = append(names, e.principal)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Has reports whether the keytab contains a key for principal.
func (k *Keytab) Has(principal string) bool { return len(k.read().forPrincipal(principal)) > 0 }

// read returns the current keys, rereading the file if it has changed. The pointer changes only when the file is reread
// successfully, so callers can compare pointers to detect new keys.
func (k *Keytab) read() *keyring {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.problem = k.reloadIfChanged()
	return k.keys
}

// reloadIfChanged loads the file unless it is unchanged since the last successful load. k.mu must be held.
func (k *Keytab) reloadIfChanged() error {
	info, err := os.Stat(k.path)
	if err != nil {
		return err
	}
	if k.keys != nil && os.SameFile(info, k.info) && info.Size() == k.info.Size() && info.ModTime().Equal(k.info.ModTime()) {
		return nil
	}
	keys, err := loadKeytab(k.path)
	if err != nil {
		return err
	}
	k.info = info
	k.keys = &keys
	return nil
}

// A keytabEntry is one key of a principal in a keytab.
type keytabEntry struct {
	principal string
	version   int
	offset    int // position of the entry in the file
	types.EncryptionKey
}

func (k keytabEntry) encType() krb5conf.Type { return krb5conf.Type(k.KeyType) }

// A keyring holds the entries of a keytab, highest version first. Entries of the same version are in reverse file
// order. Timestamps are ignored.
type keyring []keytabEntry

func loadKeytab(path string) (keys keyring, err error) {
	b, err := readFile(path)
	if err != nil {
		return nil, err
	}
	file := &fieldReader{rest: b}
	if file.readUint(2) != 0x0502 {
		return nil, fmt.Errorf("%s is not a keytab", path)
	}
	for len(file.rest) > 0 {
		offset := len(b) - len(file.rest)
		k, ok := readKeytabEntry(file)
		if !ok {
			return nil, fmt.Errorf("the keytab %s is corrupt or truncated, in the entry at offset %d", path, offset)
		}
		if k.principal != "" {
			k.offset = offset
			keys = append(keys, k)
		}
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("the keytab %s has no key", path)
	}
	slices.Reverse(keys)
	slices.SortStableFunc(keys, func(a, b keytabEntry) int { return cmp.Compare(b.version, a.version) })
	return keys, nil
}

// readKeytabEntry reads the next keytab entry and reports false if the file is corrupt. A deleted or unusable entry is
// returned with an empty principal.
func readKeytabEntry(file *fieldReader) (k keytabEntry, ok bool) {
	length := int(int32(file.readUint(4)))
	if length <= 0 {
		file.next(-length)
		return k, !file.truncated
	}
	missing := max(length-len(file.rest), 0)
	e := &fieldReader{rest: file.next(length - missing)}
	principal := e.readPrincipal(2)
	e.next(4 + 4) // skip the name type and timestamp
	k.version = e.readUint(1)
	k.KeyType = int32(e.readUint(2))
	size := e.readUint(2)
	if missing > 0 { // like the JDK, tolerate a file that ends inside its last key and use the other keys
		return k, !e.truncated && len(e.rest)+missing == size
	}
	k.KeyValue = e.next(size)
	if len(e.rest) >= 4 {
		k.version = cmp.Or(e.readUint(4), k.version)
	}
	if principal.isPrintable() {
		k.principal = principal.String()
	}
	return k, !e.truncated
}

// forPrincipal returns the keys of principal. As in the JDK, the comparison ignores case, which Active Directory tools
// may change.
func (r *keyring) forPrincipal(principal string) (keys keyring) {
	for _, k := range *r {
		if strings.EqualFold(k.principal, principal) {
			keys = append(keys, k)
		}
	}
	return keys
}

func (r *keyring) String() string {
	var found []string
	for _, k := range *r {
		found = append(found, fmt.Sprintf("%d (%s)", k.version, k.encType()))
	}
	return cmp.Or(strings.Join(found, ", "), "no key of that principal")
}

// ErrKeyMismatch is wrapped by errors that mean that the keytab has no permitted key for a ticket or a KDC response.
var ErrKeyMismatch = errors.New("the KDC has another one")

type keyMismatchError struct{ error }

func (keyMismatchError) Unwrap() error { return ErrKeyMismatch }

// decrypt decrypts data that a KDC has encrypted for principal. The what argument names the data in error messages. All
// of the principal's keys of the right encryption type are tried, because many Active Directory keytabs have key
// version 0 or a version other than the KDC's (sun.security.krb5.EncryptionKey.findKey).
func (k *Keytab) decrypt(what, principal string, sealed types.EncryptedData, usage uint32) ([]byte, error) {
	keys := k.read().forPrincipal(principal)
	hasVersion := false
	for _, key := range keys {
		if key.KeyType != sealed.EType {
			continue
		}
		if plain, err := unseal(sealed, key.EncryptionKey, usage); err == nil {
			return plain, nil
		}
		hasVersion = hasVersion || key.version == sealed.KVNO || sealed.KVNO == 0 // a login response may omit the version
	}
	if hasVersion {
		return nil, fmt.Errorf("the key of %s in %s does not open the %s: %w", principal, k.path, what, ErrKeyMismatch)
	}
	return nil, keyMismatchError{fmt.Errorf("the %s for %s needs key version %d of type %s, and %s has %s", what, principal, sealed.KVNO,
		krb5conf.Type(sealed.EType), k.path, &keys)}
}

func unseal(sealed types.EncryptedData, key types.EncryptionKey, usage uint32) (plain []byte, err error) {
	defer recoverAsError(&err)
	return crypto.DecryptEncPart(sealed, key, usage)
}

// recoverAsError, when deferred, converts a panic to an error. Malformed input can make gokrb5 panic, since it does not
// validate all lengths.
func recoverAsError(err *error) {
	if r := recover(); r != nil {
		*err = fmt.Errorf("malformed: %v", r)
	}
}
