package jmxexporter

import (
	"bytes"
	"cmp"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.yaml.in/yaml/v3"

	"gojn/internal/security/ssl"
)

// unknownKeys collects the unrecognized keys in a part of the httpServer section. Any of them might be a security
// setting, so they cause an error instead of being ignored.
type unknownKeys map[string]any

func (u unknownKeys) checkEmpty(path string) error {
	if len(u) == 0 {
		return nil
	}
	return fmt.Errorf("gojn does not support %s.%s", path, slices.Min(slices.Collect(maps.Keys(u))))
}

// serverSection is the httpServer section of the rules file. An authentication or ssl key enables that feature even if
// its value is empty.
type serverSection struct {
	Authentication yaml.Node   `yaml:"authentication"`
	SSL            yaml.Node   `yaml:"ssl"`
	Threads        any         `yaml:"threads"` // ignored, since scrapes run one at a time
	Metrics        any         `yaml:"metrics"` // ignored, since the metrics are not tied to one path
	Unknown        unknownKeys `yaml:",inline"`
}

// parseServer parses the httpServer section and returns its authentication and TLS settings, each nil if not
// configured. The system argument holds the Java system properties.
func parseServer(n *yaml.Node, system map[string]string, log *slog.Logger) (l *basicAuth, config *tls.Config, err error) {
	var s serverSection
	if err := cmp.Or(n.Decode(&s), s.Unknown.checkEmpty("httpServer")); err != nil {
		return nil, nil, err
	}
	if !s.Authentication.IsZero() {
		if l, err = parseBasicAuth(&s.Authentication); err != nil {
			return nil, nil, err
		}
	}
	if !s.SSL.IsZero() {
		config, err = parseTLS(&s.SSL, system, log)
	}
	return l, config, err
}

// resolveSecret returns the value of the environment variable NAME if text has the form ${NAME}, and text itself
// otherwise.
func resolveSecret(text string) string {
	if name, ok := strings.CutPrefix(text, "${"); ok && strings.HasSuffix(name, "}") {
		return os.Getenv(strings.TrimSuffix(name, "}"))
	}
	return text
}

type storeSection struct {
	Filename string      `yaml:"filename"`
	Type     string      `yaml:"type"` // ignored; the format is detected from the content, as in a JVM
	Password string      `yaml:"password"`
	Unknown  unknownKeys `yaml:",inline"`
}

func (s storeSection) store(system map[string]string, property string) ssl.Store {
	return ssl.Store{
		Location: cmp.Or(s.Filename, system[property]),
		Type:     "jks",
		Password: cmp.Or(resolveSecret(s.Password), system[property+"Password"]),
	}
}

func parseTLS(n *yaml.Node, system map[string]string, log *slog.Logger) (*tls.Config, error) {
	const path = "httpServer.ssl"
	var s struct {
		Keys        storeSection `yaml:"keyStore"`
		Trust       storeSection `yaml:"trustStore"`
		Mutual      bool         `yaml:"mutualTLS"`
		Certificate any          `yaml:"certificate"` // ignored; the key store must contain exactly one key
		Unknown     unknownKeys  `yaml:",inline"`
	}
	if err := n.Decode(&s); err != nil {
		return nil, err
	}
	err := cmp.Or(
		s.Unknown.checkEmpty(path),
		s.Keys.Unknown.checkEmpty(path+".keyStore"),
		s.Trust.Unknown.checkEmpty(path+".trustStore"),
	)
	if err != nil {
		return nil, err
	}
	conf := ssl.ServerConfig{KeyStore: s.Keys.store(system, "javax.net.ssl.keyStore"), NeedClientAuth: s.Mutual,
		MinVersion: tls.VersionTLS12, ReloadInterval: time.Minute, Logger: log}
	if s.Mutual {
		conf.TrustStore = s.Trust.store(system, "javax.net.ssl.trustStore")
	}
	switch {
	case conf.KeyStore.Location == "":
		return nil, errors.New(path + ".keyStore.filename is not set")
	case s.Mutual && conf.TrustStore.Location == "":
		return nil, errors.New(path + ".trustStore.filename is not set, but mutualTLS requires a truststore")
	}
	config, err := ssl.Server(conf)
	if bad, ok := errors.AsType[*ssl.StoreError](err); ok {
		return nil, fmt.Errorf("%s: cannot load %s: %w", path, bad.Location, err)
	}
	if err != nil {
		return nil, err
	}
	if now, err := config.GetConfigForClient(nil); err != nil || len(now.Certificates) != 1 {
		return nil, fmt.Errorf("gojn ignores %s.certificate.alias, and the keystore %s has several keys: "+
			"use a keystore with only one key", path, conf.KeyStore.Location)
	}
	return config, nil
}

// A basicAuth holds the credentials of the single user that HTTP basic authentication accepts.
type basicAuth struct {
	user    string
	matches func(password string) bool // checks a password against the configured hash; may be slow
	// passwordDigest is the SHA-256 digest of the correct password. If only a hash is configured, it is nil until a
	// client sends that password. Once it is set, requests skip the slow hash check.
	passwordDigest atomic.Pointer[[sha256.Size]byte]
}

// algorithms lists the supported algorithms for passwordHash. The iterations field is the default iteration count for
// PBKDF2, or 0 for a plain digest.
var algorithms = map[string]struct {
	hash       func() hash.Hash
	iterations int
}{
	"SHA-1":                {sha1.New, 0},
	"SHA-256":              {sha256.New, 0},
	"SHA-512":              {sha512.New, 0},
	"PBKDF2WithHmacSHA1":   {sha1.New, 1_300_000},
	"PBKDF2WithHmacSHA256": {sha256.New, 600_000},
	"PBKDF2WithHmacSHA512": {sha512.New, 210_000},
}

func parseBasicAuth(n *yaml.Node) (*basicAuth, error) {
	const path = "httpServer.authentication"
	var s struct {
		Basic struct {
			User       string      `yaml:"username"`
			Password   string      `yaml:"password"`
			Hash       string      `yaml:"passwordHash"`
			Algorithm  string      `yaml:"algorithm"`
			Salt       string      `yaml:"salt"`
			Iterations int         `yaml:"iterations"`
			KeyLength  any         `yaml:"keyLength"` // ignored; implied by the length of passwordHash
			Unknown    unknownKeys `yaml:",inline"`
		} `yaml:"basic"`
		Unknown unknownKeys `yaml:",inline"`
	}
	if n.Decode(&s) != nil { // Discard the error, which may quote a password.
		return nil, fmt.Errorf("line %d: %s needs a basic section with username and password or passwordHash", n.Line, path)
	}
	b := s.Basic
	if err := cmp.Or(s.Unknown.checkEmpty(path), b.Unknown.checkEmpty(path+".basic")); err != nil {
		return nil, err
	}
	l := &basicAuth{user: resolveSecret(b.User)}
	digits := strings.ReplaceAll(resolveSecret(b.Hash), ":", "")
	algorithm, isHashed := algorithms[b.Algorithm]
	switch password := resolveSecret(b.Password); {
	case l.user == "":
		return nil, errors.New(path + ".basic.username is empty")
	case isHashed:
	case b.Algorithm != "" && !strings.EqualFold(b.Algorithm, "plaintext"):
		return nil, fmt.Errorf("gojn does not support %s.basic.algorithm %s", path, b.Algorithm)
	case password == "":
		return nil, errors.New(path + ".basic.password is empty")
	default:
		l.passwordDigest.Store(new(sha256.Sum256([]byte(password))))
		return l, nil
	}
	size := algorithm.hash().Size()
	if algorithm.iterations == 0 && digits != "" { // The Java agent omits a digest's leading zeros.
		digits = strings.Repeat("0", max(2*size-len(digits), 0)) + digits
	}
	want, err := hex.DecodeString(digits)
	if err != nil || len(want) < 16 || b.Salt == "" || b.Iterations < 0 {
		return nil, errors.New(path + ".basic needs a salt, and a passwordHash of 32 or more hexadecimal digits")
	}
	l.matches = func(password string) bool {
		if algorithm.iterations == 0 {
			h := algorithm.hash()
			h.Write([]byte(b.Salt + ":" + password))
			return subtle.ConstantTimeCompare(h.Sum(nil), want) == 1
		}
		// Compare only the first block. Each further block costs as much to derive and adds no security.
		want := want[:min(len(want), size)]
		got, err := pbkdf2.Key(algorithm.hash, password, []byte(b.Salt), cmp.Or(b.Iterations, algorithm.iterations), len(want))
		return err == nil && subtle.ConstantTimeCompare(got, want) == 1
	}
	return l, nil
}

// authenticate reports whether user and password are correct. It runs the slow hash check, if one is needed, through
// runThrottled.
func (l *basicAuth) authenticate(user, password string, runThrottled func(func())) bool {
	sum := sha256.Sum256([]byte(password))
	if l.passwordDigest.Load() == nil {
		runThrottled(func() {
			if l.passwordDigest.Load() == nil && l.matches(password) {
				l.passwordDigest.Store(&sum)
			}
		})
	}
	known := l.passwordDigest.Load()
	if known == nil {
		return false
	}
	passwordOK := subtle.ConstantTimeCompare(known[:], sum[:])
	userOK := subtle.ConstantTimeCompare([]byte(user), []byte(l.user))
	return passwordOK&userOK == 1
}

// sameServerSection reports whether two rules files have the same httpServer section.
func sameServerSection(a, b *rules) bool {
	text := func(r *rules) []byte {
		var section any
		_ = r.Server.Decode(&section) // A section that cannot be decoded at all is treated as empty.
		text, _ := yaml.Marshal(section)
		return text
	}
	return bytes.Equal(text(a), text(b))
}
