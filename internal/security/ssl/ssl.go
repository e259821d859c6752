// Package ssl builds a JournalNode's TLS configurations from Java key stores or PEM files. It covers the HTTPS server
// (Java DFSUtil.loadSslConfToHttpServerBuilder, HttpServer2.Builder.createHttpsChannelConnector) and outgoing
// connections (SSLFactory, SSLHostnameVerifier). A store whose file has changed is reloaded during a later handshake.
package ssl

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"gojn/internal/config/keystore"
)

// A Store describes a Java key store or a PEM file, with its passwords.
type Store struct {
	Location string // path of the file; empty if no store is configured
	Type     string // jks, jceks, pkcs12 or pem
	// KeyLocation is the path of a separate PEM file with the private key. If empty, the key is read from Location.
	KeyLocation string
	Password    string
	// KeyPassword decrypts the private keys. If empty, Password is used.
	KeyPassword string
}

// A StoreError reports a key store or trust store that cannot be used.
type StoreError struct {
	Trust    bool // the store was being read as a trust store
	Location string
	Err      error
}

func (e *StoreError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *StoreError) Unwrap() error { return e.Err }

// Environment supplies a client or server with its clock and logger. The zero value uses the system clock and discards
// logs.
type Environment struct {
	Now    func() time.Time
	Logger *slog.Logger
	// OnKeysLoaded, if not nil, is called after each load of the key store with the earliest expiry time of the node's
	// own certificates.
	OnKeysLoaded func(notAfter time.Time)
}

func (s Environment) withDefaults() Environment {
	if s.Now == nil {
		s.Now = time.Now
	}
	if s.Logger == nil {
		s.Logger = slog.New(slog.DiscardHandler)
	}
	return s
}

func (s Store) files() []string {
	var list []string
	for _, name := range []string{s.Location, s.KeyLocation} {
		if name != "" {
			list = append(list, name)
		}
	}
	return list
}

func (s Store) read() ([]byte, error) {
	if err := keystore.CheckType(s.Type); err != nil {
		return nil, err
	}
	return readFile(s.Location)
}

func readFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		if path, ok := errors.AsType[*fs.PathError](err); ok {
			err = path.Err // the caller adds the path
		}
		return nil, fmt.Errorf("the file cannot be opened: %w", err)
	}
	data, err := io.ReadAll(io.LimitReader(f, keystore.MaxSize+1))
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("the file cannot be read: %w", err)
	}
	return data, nil
}

func (s Store) loadKeys() ([]tls.Certificate, error) {
	data, err := s.read()
	if err != nil {
		return nil, &StoreError{Location: s.Location, Err: err}
	}
	var keys []tls.Certificate
	if keystore.IsPEM(s.Type) {
		keys, err = s.pemKey(data)
	} else {
		keys, err = keystore.ReadKeys(data, s.Password, s.KeyPassword)
	}
	if err != nil {
		return nil, &StoreError{Location: s.Location, Err: err}
	}
	return keys, nil
}

func (s Store) pemKey(certificates []byte) ([]tls.Certificate, error) {
	var key []byte
	if s.KeyLocation != "" {
		var err error
		if key, err = readFile(s.KeyLocation); err != nil {
			return nil, fmt.Errorf("the private key's file %s: %w", s.KeyLocation, err)
		}
	}
	pair, err := keystore.ReadPEMKey(certificates, key)
	return []tls.Certificate{pair}, err
}

func (s Store) loadTrusted(log *slog.Logger) (*trustStore, error) {
	data, err := s.read()
	if err != nil {
		return nil, &StoreError{Trust: true, Location: s.Location, Err: err}
	}
	read := keystore.ReadPEMTrusted
	if !keystore.IsPEM(s.Type) {
		read = func(data []byte) ([]*x509.Certificate, []error, error) { return keystore.ReadTrusted(data, s.Password) }
	}
	list, unread, err := read(data)
	if s.Password == "" && errors.Is(err, keystore.ErrPassword) { // a JVM skips the encrypted entries and still starts
		log.Warn("a trust store needs a password, and none is set: no certificate is trusted", "file", s.Location,
			"remedy", "set ssl.server.truststore.password or ssl.client.truststore.password")
		locked := newTrustStore(nil)
		locked.passwordErr = &StoreError{
			Trust:    true,
			Location: s.Location,
			Err:      fmt.Errorf("%s needs a password, and none is set: %w", s.Location, err),
		}
		return locked, nil
	}
	if err != nil {
		return nil, &StoreError{Trust: true, Location: s.Location, Err: err}
	}
	for _, err := range unread {
		log.Warn("a certificate in a truststore cannot be read, so it is not trusted", "file", s.Location, "error", err)
	}
	return newTrustStore(list), nil
}
