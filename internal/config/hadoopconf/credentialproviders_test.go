package hadoopconf

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/base/unsupported"
)

// TestProviderURIs: a provider URI resolves to the same file as in Hadoop 2.7.7 and 3.4.2 (ProviderUtils.unnestUri).
func TestProviderURIs(t *testing.T) {
	for uri, want := range map[string]string{
		"jceks://file/etc/a.jceks": "/etc/a.jceks", "localjceks://file/a%20b?c#d": "/a b?c#d", "jceks:///etc/a.jceks": "/etc/a.jceks",
		"user:///": "", "kms://https@h:9600/kms": "", "bcfks://file/a": "", "localbcfks://file/a": "", "JCEKS://file/a": "",
		"jceks://hdfs@nn:8020/a": "", "jceks://file@h/a": "", "jceks://file": "", "/etc/a.jceks": "", "jceks://file/%zz": "", "": "",
	} {
		p, err := NewProviders([]string{uri}, ProviderEnvironment{ReadFile: func(string) ([]byte, error) { return nil, fs.ErrNotExist }})
		var bad *ProviderError
		if want == "" {
			if !errors.As(err, &bad) || !errors.As(err, new(*unsupported.Error)) || bad.Provider != uri {
				t.Errorf("%s: %v", uri, err)
			}
		} else if err != nil || p.Missing()[0] != want {
			t.Errorf("%s: %+v, %v, want %s", uri, p, err, want)
		}
	}
}

// TestStorePasswordSources: the store password comes from the environment, the password file or the default, in that
// order. The error for a wrong password names its source.
func TestStorePasswordSources(t *testing.T) {
	store, err := os.ReadFile("../keystore/testdata/hadoop-2.7.7.jceks") // its password is credpass
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{"/s.jceks": string(store), "/conf/good": "\n credpass\t\n", "/conf/bad": "x", "/etc/good": "credpass", "/garbage": "x"}
	read := func(name string) ([]byte, error) {
		if name == "/conf/secret" || name == "/secret.jceks" {
			return nil, fs.ErrPermission
		}
		if text, found := files[filepath.Clean(name)]; found {
			return []byte(text), nil
		}
		return nil, fs.ErrNotExist
	}
	for name, c := range map[string]struct{ env, file, provider, want string }{
		"the environment":         {"credpass", "bad", "/s.jceks", ""},
		"an empty one counts too": {"empty", "good", "/s.jceks", "tried was taken from the environment variable HADOOP_CREDSTORE_PASSWORD"},
		"a file":                  {"", "good", "/s.jceks", ""},
		"a file by its path":      {"", "/etc/good", "/s.jceks", ""},
		"another one's file":      {"", "bad", "/s.jceks", "was taken from the file /conf/bad"},
		"a file that is missing":  {"", "gone", "/s.jceks", "was the default, 'none', since there is no file gone"},
		"a file that is closed":   {"", "secret", "/s.jceks", "its password file cannot be read: permission denied"},
		"nothing":                 {"", "", "/s.jceks", "was the default, 'none'"},
		"no store":                {"credpass", "", "/garbage", "not a JCEKS keystore"},
		"a store that is closed":  {"credpass", "", "/secret.jceks", "its file cannot be read: permission denied"},
	} {
		p, err := NewProviders([]string{"jceks://file" + c.provider}, ProviderEnvironment{ReadFile: read, ConfDir: "/conf", PasswordFile: c.file,
			Getenv: func(string) (string, bool) { return strings.TrimPrefix(c.env, "empty"), c.env != "" }})
		var got string
		var found bool
		if err == nil {
			got, found, err = p.Password("ssl.server.keystore.password")
		}
		if (err == nil) != (c.want == "") || found != (c.want == "") || found && got != "storepass" ||
			err != nil && (!strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), "jceks://file"+c.provider) ||
				strings.Contains(err.Error(), "credpass")) {
			t.Errorf("%s: %q, %v, want %q", name, got, err, c.want)
		}
	}
}
