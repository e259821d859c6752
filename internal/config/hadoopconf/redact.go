package hadoopconf

import (
	"regexp"
	"slices"
	"strings"
)

// This file decides which values may appear in /conf and in messages. Any list of secret-looking names misses some secrets, so a value
// is shown only if gojn reads its key.

const (
	// patternsKey lists additional patterns of sensitive keys (org.apache.hadoop.conf.ConfigRedactor).
	patternsKey = "hadoop.security.sensitive-config-keys"
	// RedactedText is displayed in place of a sensitive value.
	RedactedText = "<redacted>"
)

var (
	// secretName matches the secret ones among the keys that gojn reads, and variables that look secret.
	secretName = regexp.MustCompile(`(?i)(pass|password|secret|token|credential|key)$`)
	// urlPassword matches the password in a URL such as s3a://ID:SECRET@bucket.
	urlPassword = regexp.MustCompile(`://[^/\s]*:[^@\s;,]*@`)
	// publicProperties are the system properties whose values may be shown.
	publicProperties = []string{"java.io.tmpdir", "user.name", "user.home", "user.dir", "hadoop.id.str", "hadoop.home.dir", "hadoop.log.dir"}
)

// A Redactor provides the values of a Configuration that may be shown. It is safe for concurrent use.
type Redactor struct {
	conf      *Configuration
	keys      []Key
	patterns  []*regexp.Regexp
	redactAll bool // a configured pattern is invalid, so every key is treated as sensitive
}

// Redactor returns the Redactor of c.
func (c *Configuration) Redactor() *Redactor {
	r := &Redactor{conf: c, keys: append(Keys(), sslFileKeys.keys...), patterns: []*regexp.Regexp{secretName}}
	configured, _, _ := c.Get(patternsKey)
	for text := range strings.FieldsFuncSeq(configured, func(r rune) bool { return r == ',' || r == '\n' }) {
		if text = strings.TrimSpace(text); text == "" {
			continue
		}
		if re, err := regexp.Compile(text); err != nil {
			r.redactAll = true
		} else {
			r.patterns = append(r.patterns, re)
		}
	}
	return r
}

// Value returns the text to show for a key whose unexpanded value is raw. It reports false if the value must be hidden. The variables
// are expanded only if all of their values may be shown too.
func (r *Redactor) Value(key, raw string) (text string, shown bool) {
	if !r.isPublic(key) || urlPassword.MatchString(raw) {
		return "", false
	}
	// The commands need the list of JournalNodes, and the node's other pages show it anyway.
	isNodeList := strings.HasPrefix(key, sharedEditsDir.Name)
	public := true
	text, err := substitute(raw, func(name string) (string, bool) {
		value, known := r.conf.lookupVariable(name)
		mayShow := r.isPublic(currentName(name)) || (isNodeList && !r.looksSecret(name))
		public = public && (mayShow || !known)
		return value, known
	})
	if err != nil || !public || urlPassword.MatchString(text) {
		return raw, true
	}
	return text, true
}

// isPublic reports whether gojn reads a key, and the key is no secret.
func (r *Redactor) isPublic(key string) bool {
	reads := slices.ContainsFunc(r.keys, func(k Key) bool {
		// The keys below a group mapping's <name> belong to its class.
		belowName := strings.HasSuffix(k.Name, "<name>") && strings.Count(key, ".") != strings.Count(k.Name, ".")
		return k.Status != Unused && !belowName && k.Matches(key, "[0-9]*")
	})
	return (reads || slices.Contains(publicProperties, key)) && !r.looksSecret(key)
}

func (r *Redactor) looksSecret(name string) bool {
	return r.redactAll || slices.ContainsFunc(r.patterns, func(re *regexp.Regexp) bool { return re.MatchString(name) })
}

// redact replaces the value of a key, both in value and where a message quotes it, by the text that may be shown.
func (r *Redactor) redact(key string, value, message *string) {
	raw := *value
	if expanded, _, _ := r.conf.Get(key); strings.TrimSpace(expanded) == strings.TrimSpace(raw) {
		raw = r.conf.props[currentName(key)].Value
	}
	text, shown := r.Value(key, raw)
	if !shown {
		text = RedactedText
	}
	if secret := strings.TrimSpace(*value); secret != "" && strings.TrimSpace(text) != secret && (!shown || raw != *value) {
		*message = strings.ReplaceAll(*message, secret, text)
		*value = text
	}
}
