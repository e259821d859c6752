package hadoopconf

import (
	"regexp"
	"slices"
	"strings"
)

// This file identifies the keys whose values must not appear in /conf or in messages (org.apache.hadoop.conf.ConfigRedactor).

const (
	// PatternsKey is the configuration key that lists additional patterns of sensitive keys.
	PatternsKey = "hadoop.security.sensitive-config-keys"
	// RedactedText is displayed in place of a sensitive value.
	RedactedText = "<redacted>"
)

// builtInPatterns lists the patterns from Hadoop's core-default.xml, plus two from
// CommonConfigurationKeysPublic.HADOOP_SECURITY_SENSITIVE_CONFIG_KEYS_DEFAULT. They always apply, in addition to any
// configured patterns.
var builtInPatterns = []string{
	`secret$`, `password$`, `username$`, `ssl.keystore.pass$`,
	`fs.s3.*[Ss]ecret.?[Kk]ey`, `fs.s3a.server-side-encryption.key`, `fs.s3a.*.server-side-encryption.key`,
	`fs.s3a.encryption.algorithm`, `fs.s3a.encryption.key`, `fs.s3a.encryption.context`,
	`fs.s3a.secret.key`, `fs.s3a.*.secret.key`, `fs.s3a.session.key`, `fs.s3a.*.session.key`, `fs.s3a.session.token`,
	`fs.s3a.*.session.token`,
	`fs.azure.account.key.*`, `fs.azure.oauth2.*`, `fs.adl.oauth2.*`, `fs.gs.encryption.*`, `fs.gs.proxy.*`,
	`fs.gs.auth.*`, `credential$`, `oauth.*secret`, `oauth.*password`, `oauth.*token`,
	`hadoop.security.sensitive-config-keys`,
}

// A Redactor identifies sensitive keys. It is safe for concurrent use.
type Redactor struct {
	patterns  []*regexp.Regexp
	redactAll bool // a configured pattern is invalid, so every key is treated as sensitive
}

// NewRedactor returns a Redactor for the built-in and the configured patterns. The argument is the value of PatternsKey, a list
// of regular expressions separated by commas or newlines.
func NewRedactor(configured string) *Redactor {
	extra := strings.FieldsFunc(configured, func(r rune) bool { return r == ',' || r == '\n' })
	patterns := slices.Concat(builtInPatterns, extra)
	var r Redactor
	for _, text := range patterns {
		text = strings.TrimSpace(text)
		if text == "" {
			continue
		}
		re, err := regexp.Compile(text)
		if err != nil {
			r.redactAll = true
			continue
		}
		r.patterns = append(r.patterns, re)
	}
	return &r
}

// Sensitive reports whether the value of a key must not be shown.
func (r *Redactor) Sensitive(key string) bool {
	for _, re := range r.patterns {
		if re.MatchString(key) {
			return true
		}
	}
	return r.redactAll
}
