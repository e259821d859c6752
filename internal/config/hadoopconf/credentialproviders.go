package hadoopconf

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"strings"

	"gojn/internal/base/unsupported"
	"gojn/internal/config/keystore"
)

// This file reads passwords from Hadoop's credential providers (org.apache.hadoop.security.alias). It supports local JCEKS
// files, such as those written by `hadoop credential create`.

// PasswordVariable names the environment variable that holds the password of the credential stores. If set, the
// variable is used even when it is empty.
const PasswordVariable = "HADOOP_CREDSTORE_PASSWORD"

// defaultPassword is the store password that Hadoop uses when none is configured.
const defaultPassword = "none"

// An ProviderEnvironment provides access to the credential stores and their password. Getenv and ReadFile must not be nil.
type ProviderEnvironment struct {
	Getenv   func(string) (string, bool)
	ReadFile func(string) ([]byte, error) // must return an error matching fs.ErrNotExist for a missing file
	// PasswordFile optionally names a file that contains the store password. It is first looked up in ConfDir and then
	// tried as a path.
	PasswordFile, ConfDir string
}

// An ProviderError reports that a credential provider cannot be used. Its message never reveals a secret.
type ProviderError struct {
	Provider string // the provider's URI, as configured
	Err      error  // an *unsupported.Error if gojn does not support this kind of provider
}

func (e *ProviderError) Error() string {
	return fmt.Sprintf("cannot use the credential provider %s: %v", e.Provider, e.Err)
}

// Unwrap returns the cause.
func (e *ProviderError) Unwrap() error { return e.Err }

// Providers is a list of credential stores that are searched in order.
type Providers struct {
	stores                   []store
	missing                  []string
	password, passwordSource string // the store password, and a description of its source for error messages
}

type store struct {
	provider string
	data     []byte
}

// NewProviders reads the stores named by provider URIs such as jceks://file/etc/hadoop/conf/node.jceks. Any error is of type
// *Error.
func NewProviders(providers []string, env ProviderEnvironment) (*Providers, error) {
	p := &Providers{}
	for _, provider := range providers {
		path, err := localPath(provider)
		if err != nil {
			return nil, &ProviderError{Provider: provider, Err: err}
		}
		data, err := env.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			p.missing = append(p.missing, path)
			continue
		}
		if err != nil {
			return nil, &ProviderError{Provider: provider, Err: fmt.Errorf("its file cannot be read: %w", err)}
		}
		p.password, p.passwordSource, err = env.password()
		if err != nil {
			return nil, &ProviderError{Provider: provider, Err: err}
		}
		p.stores = append(p.stores, store{provider, data})
	}
	return p, nil
}

// Missing returns the paths of the store files that do not exist. As in Hadoop, a missing store is treated as empty.
func (p *Providers) Missing() []string { return p.missing }

// Password returns the password stored under alias in the first provider that contains the alias. If no provider does,
// found is false. Any error is of type *Error.
func (p *Providers) Password(alias string) (password string, found bool, err error) {
	for _, s := range p.stores {
		password, found, err = keystore.Secret(s.data, p.password, alias)
		if errors.Is(err, keystore.ErrPassword) {
			err = fmt.Errorf("%w; the password tried was %s", err, p.passwordSource)
		}
		if err != nil {
			return "", false, &ProviderError{Provider: s.provider, Err: err}
		}
		if found {
			return password, true, nil
		}
	}
	return "", false, nil
}

// localPath returns the file path in a provider URI (Hadoop ProviderUtils.unnestUri). The host part of the URI names
// the type of file system, which must be local.
func localPath(provider string) (string, error) {
	scheme, rest, _ := strings.Cut(provider, "://")
	if scheme != "jceks" && scheme != "localjceks" {
		return "", unsupported.CredentialProvider.Errorf(
			"its scheme is not supported; use jceks://file/PATH or localjceks://file/PATH")
	}
	fileSystem, path, rooted := strings.Cut(rest, "/")
	isLocal := fileSystem == "file" || fileSystem == ""
	if !isLocal || !rooted {
		return "", unsupported.CredentialProvider.Errorf(
			"non-local stores are not supported; copy the file to this machine and use %s://file/PATH", scheme)
	}
	path, err := url.PathUnescape("/" + path)
	if err != nil {
		return "", unsupported.CredentialProvider.Errorf("invalid URI: %w", err)
	}
	return path, nil
}

// password returns the store password and a description of its source (Hadoop ProviderUtils.locatePassword).
func (env ProviderEnvironment) password() (password, from string, err error) {
	if value, set := env.Getenv(PasswordVariable); set {
		return value, "taken from the environment variable " + PasswordVariable, nil
	}
	if env.PasswordFile == "" {
		return defaultPassword, "the default, '" + defaultPassword + "'", nil
	}
	for _, path := range []string{filepath.Join(env.ConfDir, env.PasswordFile), env.PasswordFile} {
		data, err := env.ReadFile(path)
		if err == nil {
			return strings.TrimFunc(string(data), func(r rune) bool { return r <= ' ' }), "taken from the file " + path, nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return "", "", fmt.Errorf("its password file cannot be read: %w", err)
		}
	}
	return defaultPassword, "the default, '" + defaultPassword + "', since there is no file " + env.PasswordFile, nil
}
