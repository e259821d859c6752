// Package krb5conf reads krb5.conf as the JDK does (sun.security.krb5.Config): the first value of a key counts, and a value that
// is not used is never an error. Where the JDK fails, it reads some forms as MIT's library does.
package krb5conf

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Config is a krb5.conf with the files that it includes. It does not change.
type Config struct {
	root  *section
	realm string
	fixed Fixed
	types map[Use][]Type
	dns   Resolver
}

// Fixed are a default realm and its KDCs that count before the file, which may then be missing (java.security.krb5.realm and
// java.security.krb5.kdc). Either both are set or none.
type Fixed struct {
	Realm string
	KDCs  []string
}

// File returns the first file of KRB5_CONFIG, or the system's.
func File(getenv func(string) string) string {
	first, _, _ := strings.Cut(getenv("KRB5_CONFIG"), ":")
	return cmp.Or(first, "/etc/krb5.conf")
}

// Options are what Load needs besides the file. The zero value is the usual one.
type Options struct {
	Fixed
	DNS Resolver // nil: the system's
}

// Load reads a krb5.conf. It asks name servers only if that has no default realm and sets dns_lookup_realm.
func Load(path string, o Options) (*Config, error) {
	var f files
	if err := f.add(path, 0); err != nil && (o.Realm == "" || f.read > 0 || !errors.Is(err, fs.ErrNotExist)) {
		return nil, err
	}
	root, err := parse(f.lines)
	if err != nil {
		return nil, err
	}
	c := &Config{root: root, fixed: o.Fixed, dns: o.DNS}
	if c.types, err = c.readTypes(); err != nil {
		return nil, errors.New(path + ": " + err.Error())
	}
	if c.realm = cmp.Or(o.Realm, comment.ReplaceAllString(c.setting("default_realm"), "")); c.realm == "" && c.usesDNS("dns_lookup_realm", false) {
		if c.realm, err = c.realmByDNS(); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return c, nil
}

// comment matches a comment after a value. The JDK takes it for a part of the value, and then finds no such realm.
var comment = regexp.MustCompile(`\s+[#;].*`)

func (c *Config) setting(key string) string {
	value, _ := c.root.first("libdefaults", key)
	return value
}

// is returns a switch. Other words than these, such as "on" and "fallback", leave it unset.
func (c *Config) is(key string, unset bool) bool {
	switch strings.ToLower(c.setting(key)) {
	case "true", "yes":
		return true
	case "false", "no":
		return false
	}
	return unset
}

func (c *Config) usesDNS(key string, unset bool) bool { return c.is(key, c.is("dns_fallback", unset)) }

// DefaultRealm returns the realm of principals that have none, "" if there is no such realm.
func (c *Config) DefaultRealm() string { return c.realm }

// Canonicalizes reports whether a login asks the KDC for the principal's true name.
func (c *Config) Canonicalizes() bool { return c.is("canonicalize", false) }

// CacheName returns default_ccache_name as it is written. The JDK does not read it.
func (c *Config) CacheName() string { return c.setting("default_ccache_name") }

// DefaultSkew is how much the clocks of two machines may differ, unless clockskew has a number of seconds.
const DefaultSkew = 5 * time.Minute

// Skew returns how much clocks may differ.
func (c *Config) Skew() time.Duration {
	text, base := c.setting("clockskew"), 10
	if hex, ok := strings.CutPrefix(text, "0x"); ok {
		text, base = hex, 16
	}
	if seconds, err := strconv.ParseInt(text, base, 32); err == nil && seconds > 0 {
		return time.Duration(seconds) * time.Second
	}
	return DefaultSkew
}

var (
	// The groups of both are days, hours, minutes and seconds.
	byClock = regexp.MustCompile(`^()(?:(\d+):([0-5]?\d)(?::|$))?(\d+)?$`)
	byUnits = regexp.MustCompile(`^(?i)(?:(\d+)d)?\s*(?:(\d+)h)?\s*(?:(\d+)m)?\s*(?:(\d+)s)?$`)
)

// TicketLifetime returns for how long a login's ticket is asked for, 0 for as long as the KDC allows.
func (c *Config) TicketLifetime() (lifetime time.Duration) {
	text := c.setting("ticket_lifetime")
	m := byClock.FindStringSubmatch(text)
	if m == nil {
		m = byUnits.FindStringSubmatch(text)
	}
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second} {
		if m != nil {
			n, _ := strconv.ParseInt(m[i+1], 10, 32) // 0 if it is missing
			lifetime += min(time.Duration(n), longest/unit) * unit
		}
	}
	return lifetime
}

// longest keeps sums of times from overflowing.
const longest = 50 * 365 * 24 * time.Hour
