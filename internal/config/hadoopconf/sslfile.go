package hadoopconf

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"gojn/internal/base/unsupported"
	"gojn/internal/config/conffile"
	"gojn/internal/config/keystore"
)

var sslFileKeys = &section{title: "Keys of ssl-server.xml and ssl-client.xml",
	intro: "`dfs.https.server.keystore.resource` and `hadoop.ssl.client.conf` name these files. " +
		"The site files do not override their keys. An error in ssl-client.xml makes startup fail " +
		"if `dfs.http.policy` enables HTTPS, and otherwise logs a warning."}

// These keys belong in the files named by dfs.https.server.keystore.resource and hadoop.ssl.client.conf. For LDAP
// passwords, the credential provider keys are read from the site files instead.
var (
	_ = newKey(sslFileKeys, Key{
		Name: "ssl.server.keystore.location",
		Doc:  "Keystore, or PEM file, with this node's certificate and key. Required.",
	}, conffile.Text)
	_ = newKey(sslFileKeys, Key{
		Name: "ssl.server.truststore.location",
		Doc:  "Truststore or PEM file for verifying clients. The default is the node's keystore.",
	}, conffile.Text)
	_ = newKey(sslFileKeys, Key{
		Name: "ssl.client.keystore.location",
		Doc: "Keystore or PEM file with the client certificate. It is read only with " +
			"`hadoop.ssl.require.client.cert`.",
	}, conffile.Text)
	_ = newKey(sslFileKeys, Key{
		Name: "ssl.client.truststore.location",
		Doc:  "Truststore or PEM file for verifying other nodes. The default is the system's CA certificates.",
	}, conffile.Text)

	storeLocation = typedKey[string]{Key{Name: "ssl.<store>.location"}, conffile.Text}
	storeType     = newKey(sslFileKeys, Key{
		Name: "ssl.<store>.type", Default: "jks",
		Doc: "The type of a store: `jks`, `jceks` or `pkcs12`, which are detected from the file; or `pem`, which " +
			"only gojn supports. Others, such as `bcfks`, are not supported.",
	}, conffile.Text)
	storePassword = newKey(sslFileKeys, Key{
		Name: "ssl.<store>.password",
		Doc:  "Its password. A keystore of type jks or jceks needs one; other stores only if they were made with one.",
	}, conffile.Verbatim)
	storeKeyPassword = newKey(sslFileKeys, Key{
		Name: "ssl.<store>.keypassword",
		Doc:  "The key's password, if it differs.",
	}, conffile.Verbatim)
	storeKeyLocation = newKey(sslFileKeys, Key{
		Name: "ssl.<store>.keylocation",
		Doc:  "The unencrypted private key, if it is not in the certificate's PEM file. Only gojn has this setting.",
	}, conffile.Text)

	reloadInterval = newKey(sslFileKeys, Key{
		Name: "ssl.<side>.stores.reload.interval", Default: "10000",
		Doc: "For `server` and `client`: how often the stores are checked for changes, in milliseconds. 0 or less: " +
			"never.",
	}, conffile.Milliseconds)
	trustReloadInterval = newKey(sslFileKeys, Key{
		Name: "ssl.client.truststore.reload.interval",
		Doc:  "The same for the client's truststore alone.",
	}, conffile.Milliseconds)

	includeCiphers = newKey(sslFileKeys, Key{
		Name: "ssl.server.include.cipher.list",
		Doc:  "The enabled cipher suites, as names or patterns. Those that Go does not support are ignored.",
	}, cipherPatterns)
	excludeCiphers = newKey(sslFileKeys, Key{
		Name: "ssl.server.exclude.cipher.list",
		Doc:  "The disabled cipher suites.",
	}, cipherPatterns)

	providerPath = newKey(sslFileKeys, Key{
		Name: "hadoop.security.credential.provider.path",
		Doc: "Credential providers made by `hadoop credential create`: `jceks://file/PATH` or " +
			"`localjceks://file/PATH`. Passwords are looked up there first, by the names of their keys. Other kinds " +
			"are not supported.",
	}, conffile.List)
	clearTextFallback = newKey(sslFileKeys, Key{
		Name: "hadoop.security.credential.clear-text-fallback", Default: "true",
		Doc: "`false`: passwords in these files are ignored.",
	}, conffile.Boolean)
	providerPasswordFile = newKey(sslFileKeys, Key{
		Name: "hadoop.security.credstore.java-keystore-provider.password-file",
		Doc: "File with the password of these stores, in the configuration directory or by its path. The environment " +
			"variable `HADOOP_CREDSTORE_PASSWORD` overrides it. The default password is `none`.",
	}, conffile.Text)
)

// cipherPatterns parses a list of cipher suite patterns into one regular expression that must match an entire name. An
// empty list yields nil.
var cipherPatterns = conffile.NewFormat(func(s string) (*regexp.Regexp, error) {
	entries := conffile.ParseStringSet(s)
	if len(entries) == 0 {
		return nil, nil
	}
	return regexp.Compile("^(?:" + strings.Join(entries, "|") + ")$")
}, "set cipher suite names or patterns, separated by commas")

// A KeyStore holds the location and passwords of a Java keystore or truststore, or the location of an equivalent PEM
// file.
type KeyStore struct {
	Location    string // path of the file; empty if no store is configured
	Type        string // defaults to jks; not validated here
	KeyLocation string // separate private key file for a PEM store; if empty, the key is in Location
	Password    string
	KeyPassword string // if empty, Password is used; always empty for truststores
	Key         string // configuration key that sets Location
	Source      string // where Key was set
}

// PEM reports whether the store is a PEM file, which has no password.
func (s KeyStore) PEM() bool { return strings.EqualFold(s.Type, "pem") }

// Error wraps err, a failure to load the store, in a *KeyError that identifies the store and suggests a remedy.
func (s KeyStore) Error(err error) error {
	keyErr := &KeyError{Key: s.Key, Value: s.Location, Source: s.Source, Reason: err.Error(), Err: err}
	if typeErr, ok := errors.AsType[*keystore.TypeError](err); ok {
		keyErr.Remedy = typeErr.Remedy(s.Location)
		keyErr.Refused = true
		return keyErr
	}
	prefix := strings.TrimSuffix(s.Key, "location")
	keys := prefix + "type"
	switch hasKey := strings.HasSuffix(prefix, "keystore."); {
	case strings.HasPrefix(s.Key, ldapPrefix):
		keys = s.Key + ".password or " + s.Key + ".password.file"
	case strings.HasPrefix(s.Key, "javax."):
		keys = s.Key + "Password"
	case s.PEM() && hasKey:
		keys = prefix + "keylocation and " + keys
	case hasKey:
		keys = prefix + "password, " + prefix + "keypassword and " + keys
	case !s.PEM():
		keys = prefix + "password and " + keys
	}
	keyErr.Remedy = "check the file and " + keys
	return keyErr
}

// An sslFile reads the keys of ssl-server.xml or ssl-client.xml. The site files do not override the keys in these
// files.
type sslFile struct {
	passwordReader
	name           string
	providerFailed bool // a credential provider is unusable, and the error has been recorded
}

// loadSSLFile loads the file that key names, or returns nil if there is no such file. It searches only the
// configuration directory, which stands in for Java's class path.
func (r *reader) loadSSLFile(key typedKey[string]) (*sslFile, error) {
	name := key.read(r)
	c, err := r.Resource(name)
	if c == nil {
		return nil, err
	}
	return &sslFile{Configuration: c, warnings: c.Warnings(), name: name}, nil
}

// store reads the settings of the named store, such as "server.keystore".
func (f *sslFile) store(store string) KeyStore {
	location := readSetting(&f.reader, storeLocation.instantiate(store))
	s := KeyStore{Key: location.Key, Location: location.Value, Source: location.Source}
	if s.Location == "" {
		return s
	}
	s.Type = storeType.instantiate(store).read(&f.reader)
	hasKey := strings.HasSuffix(store, ".keystore")
	if s.PEM() {
		if hasKey {
			s.KeyLocation = storeKeyLocation.instantiate(store).read(&f.reader)
		}
		return s
	}
	s.Password = f.password(storePassword.instantiate(store))
	if hasKey {
		s.KeyPassword = f.password(storeKeyPassword.instantiate(store))
		if key := storeKeyLocation.instantiate(store); key.read(&f.reader) != "" {
			f.warn(key.Key, "ignored: a separate key file applies only to a keystore of type pem")
		}
	}
	return s
}

// checkKeyStore records an error if s has no location, or if it is a JKS or JCEKS keystore without a password, which
// Java cannot open. The why argument tells the operator why the keystore is required.
func (f *sslFile) checkKeyStore(s KeyStore, why string) {
	absent := s.Key
	remedy := why
	if s.Location != "" {
		if s.Password != "" || s.PEM() || f.providerFailed {
			return
		}
		// A PKCS12 store may have no password. A file that cannot be read is assumed to need one.
		data, _ := f.options.ReadFile(s.Location)
		if keystore.IsPKCS12(data) {
			return
		}
		absent = strings.TrimSuffix(s.Key, "location") + "password"
		remedy = "set the password, or set the keystore's type to pem if it is a PEM file"
		if len(providerPath.read(&f.reader)) > 0 || !clearTextFallback.read(&f.reader) {
			remedy = "no credential provider has this password; add it with: hadoop credential create " + absent + " -provider PROVIDER"
		}
	}
	f.addErrors(&KeyError{Key: absent, Source: f.name, Reason: fmt.Sprintf("Property %s not specified", absent), Remedy: remedy})
}

// password looks up the key's name in the credential providers and falls back to the key's value, like
// Configuration.getPassword. An unusable provider is recorded as an error, whereas the Java JournalNode continues
// without a password.
func (f *sslFile) password(key typedKey[string]) string {
	if f.providerFailed {
		return ""
	}
	password, found, err := f.providerPassword(key.Name)
	if err != nil {
		f.providerFailed = true
		f.rejectProvider(err)
		return ""
	}
	if found {
		return password
	}
	return f.clearTextPassword(key)
}

func (f *sslFile) rejectProvider(err error) {
	if unsupportedErr, ok := errors.AsType[*unsupported.Error](err); ok {
		remedy := "remove this provider from the list, and put its passwords into a supported provider or into " + f.name
		f.rejectUnsupported(providerPath.Name, unsupportedErr.Feature.Errorf("%w", err), remedy)
		return
	}
	value, _, _ := f.Trimmed(providerPath.Name)
	remedy := "check the file and its password, which comes from " + PasswordVariable + " or " + providerPasswordFile.Name
	f.rejectInvalid(providerPath.Name, value, err.Error(), remedy, err)
}
