package krb5conf

import (
	"slices"
	"strconv"
	"strings"

	"gojn/internal/base/unsupported"
)

// A Type is a Kerberos encryption type number.
type Type int32

// The encryption types that gojn implements.
const (
	DES3       Type = 16
	AES128     Type = 17
	AES256     Type = 18
	AES128SHA2 Type = 19
	AES256SHA2 Type = 20
	RC4        Type = 23
)

// typeNames lists the accepted names of each encryption type. The first is the name that klist prints.
var typeNames = map[Type][]string{
	DES3:       {"des3-cbc-sha1", "des3-hmac-sha1", "des3-cbc-sha1-kd", "des3-cbc-hmac-sha1-kd"},
	AES128:     {"aes128-cts-hmac-sha1-96", "aes128-cts", "aes128-sha1"},
	AES256:     {"aes256-cts-hmac-sha1-96", "aes256-cts", "aes256-sha1"},
	AES128SHA2: {"aes128-cts-hmac-sha256-128", "aes128-sha2"},
	AES256SHA2: {"aes256-cts-hmac-sha384-192", "aes256-sha2"},
	RC4:        {"arcfour-hmac", "arcfour-hmac-md5", "rc4-hmac"},
}

func (t Type) String() string {
	if known := typeNames[t]; known != nil {
		return known[0]
	}
	return strconv.Itoa(int(t))
}

// aesTypes lists the AES encryption types in the JDK's order of preference.
var aesTypes = []Type{AES256, AES128, AES256SHA2, AES128SHA2}

// Weak reports whether t is anything other than an AES type.
func (t Type) Weak() bool { return !slices.Contains(aesTypes, t) }

// A Use identifies the purpose of a list of encryption types. Its value is the list's key in krb5.conf.
type Use string

// The lists of encryption types in krb5.conf.
const (
	ForLogin    Use = "default_tkt_enctypes" // keytab keys to log in with
	ForRequests Use = "default_tgs_enctypes" // session keys to request
	ForSessions Use = "permitted_enctypes"   // session keys to accept
)

// Types returns the encryption types for use, in order of preference. The result is never empty.
//
// JDK 17 uses RC4 only if allow_weak_crypto is set, while older JDKs always allow it. In gojn, naming RC4 in a list is
// also enough to enable it.
func (c *Config) Types(use Use) []Type {
	if list := c.types[use]; list != nil {
		return list
	}
	if list := c.types[ForSessions]; list != nil {
		return list
	}
	// RC4 is allowed for login by default, so that old keytabs work. This does not let clients use RC4 session keys.
	named := slices.Contains(c.types[ForLogin], RC4) || slices.Contains(c.types[ForRequests], RC4)
	if use == ForLogin || named || c.boolSetting("allow_weak_crypto", false) {
		return append(slices.Clone(aesTypes), RC4)
	}
	return aesTypes
}

// AllowsTicketEncryption reports whether a ticket encrypted with type t is acceptable. The KDC chooses this type regardless of the
// client's request, so the JDK does not check it against permitted_enctypes. gojn applies that list only to weak types.
func (c *Config) AllowsTicketEncryption(t Type) bool {
	if !t.Weak() {
		return true
	}
	permitted := c.types[ForSessions]
	return typeNames[t] != nil && (permitted == nil || slices.Contains(permitted, t))
}

// readTypes parses the lists of encryption types that are set in [libdefaults].
func (c *Config) readTypes() (map[Use][]Type, error) {
	lists := map[Use][]Type{}
	for _, use := range []Use{ForSessions, ForLogin, ForRequests} {
		text, set := c.root.firstValue("libdefaults", string(use))
		if !set {
			continue
		}
		list := parseJDKTypes(text)
		if len(list) == 0 {
			list = parseMITTypes(text)
		}
		if !slices.ContainsFunc(list, func(t Type) bool { return t != DES3 }) {
			return nil, unsupported.EncryptionTypes.Errorf(
				"%s lists no supported encryption type: use an AES type or rc4-hmac", use)
		}
		lists[use] = list
	}
	return lists, nil
}

func typeNamed(name string) []Type {
	for t, known := range typeNames {
		if slices.Contains(known, strings.ToLower(name)) {
			return []Type{t}
		}
	}
	return nil
}

// parseJDKTypes parses a list of encryption types like the JDK. It splits text at commas if there are any, and at
// spaces otherwise. Names are not trimmed, so a name that follows ", " is not recognized.
func parseJDKTypes(text string) (list []Type) {
	separator := " "
	if strings.Contains(text, ",") {
		separator = ","
	}
	for name := range strings.SplitSeq(text, separator) {
		list = append(list, typeNamed(name)...)
	}
	return list
}

// parseMITTypes parses a list of encryption types like MIT Kerberos, which also accepts family names such as "aes", and
// a "-" prefix that removes types from the list.
func parseMITTypes(text string) (list []Type) {
	families := map[string][]Type{"default": aesTypes, "aes": aesTypes, "rc4": {RC4}, "des3": {DES3}}
	for word := range strings.FieldsSeq(strings.ReplaceAll(strings.ToLower(text), ",", " ")) {
		name := strings.TrimLeft(word, "+-")
		types := append(typeNamed(name), families[name]...)
		if word[0] == '-' {
			list = slices.DeleteFunc(list, func(t Type) bool { return slices.Contains(types, t) })
		} else {
			list = append(list, types...)
		}
	}
	return list
}
