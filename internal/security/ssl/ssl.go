// Package ssl makes the TLS configurations of a JournalNode from Java key stores or PEM files: for its server (Java's
// DFSUtil.loadSslConfToHttpServerBuilder, HttpServer2.Builder.createHttpsChannelConnector), and for the client that fetches
// segments (SSLFactory, SSLHostnameVerifier). A handshake reads a store again if its file has changed.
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

// Store is a Java key store or a PEM file, with its passwords.
type Store struct {
	Location string // "": there is none
	Type     string // jks, jceks, pkcs12 or pem
	// KeyLocation is the file with the key of a PEM file; "": the PEM file has it.
	KeyLocation string
	Password    string
	// KeyPassword is for the keys; "": as Password.
	KeyPassword string
}

// StoreError is a store that cannot be used.
type StoreError struct {
	Trust    bool // it is the trust store
	Location string
	Err      error
}

func (e *StoreError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *StoreError) Unwrap() error { return e.Err }

// Surroundings are the clock and the log. The zero value is the system's clock and no log.
type Surroundings struct {
	Now    func() time.Time
	Logger *slog.Logger
	// KeysRead, if set, is called with the end of the node's own certificate each time that a key store was read; of several
	// certificates with the one that ends first.
	KeysRead func(notAfter time.Time)
}

func (s Surroundings) withDefaults() Surroundings {
	if s.Now == nil {
		s.Now = time.Now
	}
	if s.Logger == nil {
		s.Logger = slog.New(slog.DiscardHandler)
	}
	return s
}

// files returns the files of the store.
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
		var path *fs.PathError
		if errors.As(err, &path) {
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

func (s Store) keys() ([]tls.Certificate, error) {
	data, err := s.read()
	if err != nil {
		return nil, &StoreError{Location: s.Location, Err: err}
	}
	read := func() ([]tls.Certificate, error) { return keystore.ReadKeys(data, s.Password, s.KeyPassword) }
	if keystore.IsPEM(s.Type) {
		read = func() ([]tls.Certificate, error) { return s.pemKey(data) }
	}
	keys, err := read()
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

func (s Store) trusted(log *slog.Logger) (*trust, error) {
	data, err := s.read()
	if err != nil {
		return nil, &StoreError{Trust: true, Location: s.Location, Err: err}
	}
	read := keystore.ReadPEMTrusted
	if !keystore.IsPEM(s.Type) {
		read = func(data []byte) ([]*x509.Certificate, []error, error) { return keystore.ReadTrusted(data, s.Password) }
	}
	list, unread, err := read(data)
	if s.Password == "" && errors.Is(err, keystore.ErrPassword) { // a JVM skips what is encrypted, and starts
		log.Warn("a trust store needs a password, and none is set: no certificate is trusted", "file", s.Location)
		locked := newTrust(nil)
		locked.locked = &StoreError{Trust: true, Location: s.Location, Err: fmt.Errorf("%s needs a password, and none is set: %w", s.Location, err)}
		return locked, nil
	}
	if err != nil {
		return nil, &StoreError{Trust: true, Location: s.Location, Err: err}
	}
	for _, err := range unread {
		log.Warn("a certificate of a trust store cannot be read: it is not trusted", "file", s.Location, "error", err)
	}
	return newTrust(list), nil
}
