package hadoopconf

import (
	"strings"

	"gojn/internal/config/credentials"
)

// secrets reads the passwords of one configuration (Configuration.getPassword).
type secrets struct {
	reader
	providers *credentials.Providers // nil until a password is looked up
}

// provided returns what the first credential provider has under a name. The error is a *credentials.Error.
func (s *secrets) provided(name string) (password string, found bool, err error) {
	if s.providers == nil {
		s.providers, err = credentials.New(providerPath.read(&s.reader), credentials.Environment{Getenv: s.env, ReadFile: s.options.ReadFile,
			PasswordFile: providerPasswordFile.read(&s.reader), ConfDir: s.options.ConfDir})
		if err != nil {
			return "", false, err
		}
		if missing := s.providers.Missing(); len(missing) > 0 {
			s.warn(providerPath.Key, "there is no file "+strings.Join(missing, ", ")+": as in Java it counts as a provider without passwords")
		}
	}
	return s.providers.Password(name)
}

// clearText returns the value of a key, unless passwords in clear text are ignored.
func (s *secrets) clearText(key typedKey[string]) string {
	password := key.read(&s.reader)
	if password != "" && !clearTextFallback.read(&s.reader) {
		s.warn(clearTextFallback.Key, key.Name+" is set in clear text, and is not used")
		return ""
	}
	return password
}
