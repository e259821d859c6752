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

// Keytab is a file of keys. It is read again when it has changed, so that a new key is used as soon as the file has it. Its methods
// may be called from any goroutine. No error has bytes of a key.
type Keytab struct {
	path string

	mu      sync.Mutex
	info    fs.FileInfo
	keys    *keyring
	problem error
}

// OpenKeytab reads a keytab, so that errors are known at the start.
func OpenKeytab(path string) (*Keytab, error) {
	k := &Keytab{path: strings.TrimPrefix(path, "FILE:")}
	if k.read(); k.keys == nil {
		return nil, k.problem
	}
	return k, nil
}

// Path returns the file's name.
func (k *Keytab) Path() string { return k.path }

// Problem returns why the file cannot be read, nil if it can. Meanwhile the previous keys are used.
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

// Has reports whether the file has a key of a principal.
func (k *Keytab) Has(principal string) bool { return len(k.read().of(principal)) > 0 }

// read returns the same keyring until the file has other keys.
func (k *Keytab) read() *keyring {
	k.mu.Lock()
	defer k.mu.Unlock()
	info, err := os.Stat(k.path)
	if err == nil && (k.keys == nil || !os.SameFile(info, k.info) || info.Size() != k.info.Size() || !info.ModTime().Equal(k.info.ModTime())) {
		var keys keyring
		if keys, err = loadKeytab(k.path); err == nil {
			k.info, k.keys = info, &keys
		}
	}
	k.problem = err
	return k.keys
}

// key is an entry of a keytab.
type key struct {
	principal string
	version   int
	types.EncryptionKey
}

func (k key) kind() krb5conf.Type { return krb5conf.Type(k.KeyType) }

// keyring is the keys of a file, the highest version first, and of one version the last in the file. Their times do not count.
type keyring []key

func loadKeytab(path string) (keys keyring, err error) {
	b, err := readFile(path)
	if err != nil {
		return nil, err
	}
	file := &fields{rest: b}
	if file.number(2) != 0x0502 {
		return nil, fmt.Errorf("%s is not a keytab", path)
	}
	for len(file.rest) > 0 {
		at := len(b) - len(file.rest)
		k, whole := nextKey(file)
		if !whole {
			return nil, fmt.Errorf("the keytab %s is corrupt or truncated, in the entry at offset %d", path, at)
		}
		if k.principal != "" {
			keys = append(keys, k)
		}
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("the keytab %s has no key", path)
	}
	slices.Reverse(keys)
	slices.SortStableFunc(keys, func(a, b key) int { return cmp.Compare(b.version, a.version) })
	return keys, nil
}

// nextKey reads an entry. One that was deleted, or cannot be used, has no principal.
func nextKey(file *fields) (k key, whole bool) {
	length := int(int32(file.number(4)))
	if length <= 0 {
		file.take(-length)
		return k, !file.short
	}
	lacks := max(length-len(file.rest), 0)
	e := &fields{rest: file.take(length - lacks)}
	principal := e.name(2)
	e.take(4 + 4) // the name's type, and a time
	k.version, k.KeyType = e.number(1), int32(e.number(2))
	size := e.number(2)
	if lacks > 0 { // the JDK does not notice a file that ends within its last key, and uses the others
		return k, !e.short && len(e.rest)+lacks == size
	}
	if k.KeyValue = e.take(size); len(e.rest) >= 4 {
		k.version = cmp.Or(e.number(4), k.version)
	}
	if principal.isText() {
		k.principal = principal.String()
	}
	return k, !e.short
}

// of returns the keys of a principal. As in the JDK its case does not count: tools for Active Directory change it.
func (r *keyring) of(principal string) (keys keyring) {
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
		found = append(found, fmt.Sprintf("%d (%s)", k.version, k.kind()))
	}
	return cmp.Or(strings.Join(found, ", "), "no key of that principal")
}

// ErrKey is wrapped by the error for a ticket or an answer that the keytab has no permitted key for.
var ErrKey = errors.New("the KDC has another one")

type keyError struct{ error }

func (keyError) Unwrap() error { return ErrKey }

// open decrypts what a KDC has sealed for a principal. It tries each key of that type: many keytabs for Active Directory have
// version 0, or another than the KDC names (sun.security.krb5.EncryptionKey.findKey).
func (k *Keytab) open(what, principal string, sealed types.EncryptedData, usage uint32) ([]byte, error) {
	keys, named := k.read().of(principal), false
	for _, key := range keys {
		if key.KeyType != sealed.EType {
			continue
		}
		if plain, err := unseal(sealed, key.EncryptionKey, usage); err == nil {
			return plain, nil
		}
		named = named || key.version == sealed.KVNO || sealed.KVNO == 0 // the answer to a login may name none
	}
	if named {
		return nil, fmt.Errorf("the key of %s in %s does not open the %s: %w", principal, k.path, what, ErrKey)
	}
	return nil, keyError{fmt.Errorf("the %s for %s needs key version %d of type %s, and %s has %s", what, principal, sealed.KVNO,
		krb5conf.Type(sealed.EType), k.path, &keys)}
}

func unseal(sealed types.EncryptedData, key types.EncryptionKey, usage uint32) (plain []byte, err error) {
	defer guard(&err)
	return crypto.DecryptEncPart(sealed, key, usage)
}

// guard turns a panic into an error. gokrb5 does not check all lengths that it reads.
func guard(err *error) {
	if r := recover(); r != nil {
		*err = fmt.Errorf("malformed: %v", r)
	}
}
