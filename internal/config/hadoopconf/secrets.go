package hadoopconf

import (
	"strings"
)

// A passwordReader is a reader that can also look up passwords, like Configuration.getPassword.
type passwordReader struct {
	reader
	providers *Providers // nil until a password is looked up
}

// providerPassword returns the named password from the first credential provider that contains it. Any error is a
// *ProviderError.
func (s *passwordReader) providerPassword(name string) (password string, found bool, err error) {
	if s.providers == nil {
		paths := providerPath.read(&s.reader)
		s.providers, err = NewProviders(paths, ProviderEnvironment{
			Getenv:       s.env,
			ReadFile:     s.options.ReadFile,
			PasswordFile: providerPasswordFile.read(&s.reader),
			ConfDir:      s.options.ConfDir,
		})
		if err != nil {
			return "", false, err
		}
		if missing := s.providers.Missing(); len(missing) > 0 {
			s.warn(providerPath.Key,
				"there is no file "+strings.Join(missing, ", ")+": as in Java, it is treated as an empty credential provider")
		}
	}
	return s.providers.Password(name)
}

// clearTextPassword returns the password that is written directly in the value of key. If clear-text passwords are
// disabled, it ignores the password with a warning and returns "".
func (s *passwordReader) clearTextPassword(key typedKey[string]) string {
	password := key.read(&s.reader)
	if password != "" && !clearTextFallback.read(&s.reader) {
		s.warn(clearTextFallback.Key, key.Name+" is ignored because clear-text passwords are disabled")
		return ""
	}
	return password
}
