package kerberos

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gojn/internal/base/osuser"
	"gojn/internal/base/unsupported"
	"gojn/internal/config/krb5conf"
)

// LoginFromCache returns a Login that uses the ticket cache written by kinit. The cache is named by KRB5CCNAME or else
// by default_ccache_name, and defaults to /tmp/krb5cc_<uid>. As in Java, the default file is also used if the named
// cache is of a type such as KEYRING, which is not stored in a file. It is likewise the fallback if the cache named by
// default_ccache_name holds no valid ticket. The cache is reread for each new ticket, so a later kinit takes effect.
//
// If KRB5_CLIENT_KTNAME is set and KRB5CCNAME is not, the Login uses that keytab instead. This suits services for which
// nobody runs kinit.
func LoginFromCache(getenv func(string) string, conf *krb5conf.Config) (*Login, error) {
	if keytab := getenv("KRB5_CLIENT_KTNAME"); keytab != "" && getenv("KRB5CCNAME") == "" {
		return loginFromClientKeytab(strings.TrimPrefix(keytab, "FILE:"), conf)
	}
	defaultPath := fmt.Sprintf("/tmp/krb5cc_%d", os.Getuid()) // like kinit and the JDK, ignore TMPDIR
	named := cmp.Or(getenv("KRB5CCNAME"), expandCacheName(conf.CacheName()), defaultPath)
	path, isFile := cacheFile(named)
	tgt, err := readCache(cmp.Or(path, defaultPath))
	if err != nil && isFile && getenv("KRB5CCNAME") == "" {
		if other, failed := readCache(defaultPath); failed == nil {
			path = defaultPath
			tgt = other
			err = nil
		}
	}
	switch {
	case err == nil:
		l := newLogin(tgt.client, conf)
		l.cachePath = cmp.Or(path, defaultPath)
		l.cachedTGT = tgt
		return l, nil
	case !isFile:
		kind, _, _ := strings.Cut(named, ":")
		return nil, unsupported.TicketCaches.Errorf(
			"ticket caches of type %s cannot be read; use a file cache instead: KRB5CCNAME=FILE:%s kinit", kind, defaultPath)
	}
	return nil, err
}

// rereadCache returns the ticket-granting ticket that is now in the cache. A process that has given up root's rights may
// no longer read root's cache, and keeps using the ticket that it has read before.
func (l *Login) rereadCache() (*ticket, error) {
	tgt, err := readCache(l.cachePath)
	if errors.Is(err, os.ErrPermission) && l.cachedTGT.validFor(0) {
		return l.cachedTGT, nil
	}
	return tgt, err
}

// expandCacheName expands parameters such as %{uid} in a cache name from krb5.conf.
func expandCacheName(name string) string {
	uid := strconv.Itoa(os.Getuid())
	if strings.Contains(name, "%{username}") {
		me, _ := osuser.Current() // an error surfaces later as a missing cache file
		name = strings.ReplaceAll(name, "%{username}", me.Name)
	}
	return strings.NewReplacer(
		"%{uid}", uid,
		"%{USERID}", uid,
		"%{euid}", strconv.Itoa(os.Geteuid()),
		"%{TEMP}", os.TempDir(),
		"%{null}", "",
	).Replace(name)
}

// cacheFile returns the path of the named ticket cache. It reports false for caches that are not files, such as KEYRING
// and KCM.
func cacheFile(name string) (path string, ok bool) {
	kind, rest, typed := strings.Cut(name, ":")
	switch {
	case !typed || strings.Contains(kind, "/"):
		return name, true
	case strings.EqualFold(kind, "FILE"):
		return rest, true
	case kind != "DIR":
		return "", false
	case strings.HasPrefix(rest, ":"): // DIR::path names a single file in a cache directory
		return rest[1:], true
	}
	primary, _ := readFile(filepath.Join(rest, "primary")) // if this file is missing, the cache is named tkt
	if file := strings.TrimSpace(string(primary)); strings.HasPrefix(file, "tkt") && len(file) < 64 {
		return filepath.Join(rest, file), true
	}
	return filepath.Join(rest, "tkt"), true
}

// readCache returns the ticket-granting ticket in the cache at path. An expired ticket is an error.
func readCache(path string) (*ticket, error) {
	noTicket := func(err error) error { return fmt.Errorf("no ticket in %s (%w): run kinit", path, err) }
	b, err := readFile(path)
	if err != nil {
		return nil, noTicket(err)
	}
	tgt, err := parseCache(b)
	if err != nil {
		return nil, noTicket(err)
	}
	if time.Now().After(tgt.expires) {
		return nil, noTicket(fmt.Errorf("it expired at %s", formatTime(tgt.expires)))
	}
	return tgt, nil
}

func parseCache(b []byte) (tgt *ticket, err error) {
	f := &fieldReader{rest: b}
	version := f.readUint(2)
	if version != 0x0503 && version != 0x0504 {
		return nil, errors.New("it is not a ticket cache")
	}
	if version == 0x0504 {
		f.readBytes(2) // skip the header, which holds the KDC's clock offset
	}
	principal := func() principalName {
		f.next(4) // skip the name type
		return f.readPrincipal(4)
	}
	owner := principal()
	for len(f.rest) > 0 {
		t := &ticket{client: principal(), service: principal()}
		if version == 0x0503 {
			f.next(2) // version 3 stores the key type twice
		}
		t.key.KeyType = int32(f.readUint(2))
		t.key.KeyValue = f.readBytes(4)
		f.next(4 + 4) // skip the authentication and start times
		t.expires = time.Unix(int64(f.readUint(4)), 0)
		f.next(4 + 1 + 4) // skip the renewal deadline and flags
		for range 2 {     // skip the addresses and authorization data
			for n := f.readUint(4); n > 0 && !f.truncated; n-- {
				f.next(2)
				f.readBytes(4)
			}
		}
		sealed := f.readBytes(4)
		f.readBytes(4) // skip the second ticket
		isTGT := t.service.String() == tgsName(owner.realm, owner.realm).String()
		if !isTGT || !t.client.isPrintable() || f.truncated {
			continue
		}
		if err := t.unmarshal(sealed); err == nil {
			tgt = t
		}
	}
	switch {
	case tgt != nil:
		return tgt, nil
	case f.truncated:
		return nil, errors.New("it is corrupt or truncated")
	}
	return nil, errors.New("it has no ticket-granting ticket")
}

// loginFromClientKeytab returns a Login for the first principal in the keytab at path, as MIT Kerberos does. It skips
// HTTP/ principals, which Hadoop keytabs often contain as well.
func loginFromClientKeytab(path string, conf *krb5conf.Config) (*Login, error) {
	keytab, err := OpenKeytab(path)
	if err != nil {
		return nil, fmt.Errorf("KRB5_CLIENT_KTNAME: %w", err)
	}
	keys := slices.Clone(*keytab.read())
	slices.SortFunc(keys, func(a, b keytabEntry) int { return cmp.Compare(a.offset, b.offset) })
	for _, k := range keys {
		if !strings.HasPrefix(k.principal, "HTTP/") {
			return NewLogin(k.principal, keytab, conf), nil
		}
	}
	return nil, fmt.Errorf("KRB5_CLIENT_KTNAME: %s has no key for a client principal", path)
}
