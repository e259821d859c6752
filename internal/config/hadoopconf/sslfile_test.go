package hadoopconf_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gojn/internal/config/hadoopconf"
)

const (
	providerPath     = "hadoop.security.credential.provider.path"
	clearText        = "hadoop.security.credential.clear-text-fallback"
	providerPassword = "hadoop.security.credstore.java-keystore-provider.password-file"
)

// providerURI returns the URI of a test credential provider created by Hadoop or keytool
// (internal/config/keystore/testdata/make-credentials.sh).
func providerURI(t *testing.T, name string) string {
	t.Helper()
	return "jceks://file" + filepath.Join(moduleRoot(t), "internal/config/keystore/testdata", name)
}

// TestKey_CredentialProvider: a password from a credential provider overrides the clear-text password in the file
// (Configuration.getPassword).
func TestKey_CredentialProvider(t *testing.T) {
	const gone = "localjceks://file/not/there.jceks"
	own, other := providerURI(t, "hadoop-3.4.2.jceks"), providerURI(t, "hadoop-2.7.7.jceks") // with the passwords none and credpass
	for name, c := range map[string]struct {
		keys              []string
		env               string
		password, keyPass string
		warning           string
	}{
		"no provider":             {nil, "", "clear", "", ""},
		"it goes first":           {[]string{providerPath, own}, "", "storepass", "keypass", ""},
		"a file that is missing":  {[]string{providerPath, gone}, "", "clear", "", "there is no file /not/there.jceks"},
		"the first that has it":   {[]string{providerPath, gone + ",\n  " + own + ","}, "", "storepass", "keypass", "there is no file"},
		"some in clear text":      {[]string{providerPath, other, "ssl.server.keystore.keypassword", "k"}, "credpass", "storepass", "k", ""},
		"the password's file":     {[]string{providerPath, other, providerPassword, "own.txt"}, "", "storepass", "", ""},
		"only what they have":     {[]string{providerPath, own, clearText, "false"}, "", "storepass", "keypass", ""},
		"the environment is more": {[]string{providerPath, other, providerPassword, "wrong.txt"}, "credpass", "storepass", "", ""},
	} {
		j, warnings, err := readProviders(t, c.env, append([]string{"ssl.server.keystore.password", "clear"}, c.keys...)...)
		if err != nil || j.HTTPS.KeyStore.Password != c.password || j.HTTPS.KeyStore.KeyPassword != c.keyPass ||
			(c.warning == "") != (len(warnings) == 0) || len(warnings) > 1 || !strings.Contains(fmt.Sprint(warnings), c.warning) {
			t.Errorf("%s: %+v, %v, %v", name, j, warnings, err)
		}
	}

	for name, c := range map[string]struct {
		keys              []string
		key, value, words string
		refused           bool
	}{
		"another kind":   {[]string{providerPath, own + ",user:///"}, providerPath, own + ",user:///", "user:///: its scheme is not supported", true},
		"in HDFS":        {[]string{providerPath, "jceks://hdfs@nn1:8020/x"}, providerPath, "jceks://hdfs@nn1:8020/x", "non-local stores are not supported", true},
		"wrong password": {[]string{providerPath, other}, providerPath, other, "wrong password", false},
		"nobody has it": {[]string{providerPath, gone}, "ssl.server.keystore.password", "", "no credential provider has this password; add it with: hadoop credential create " +
			"ssl.server.keystore.password", false},
		"not in clear text": {[]string{clearText, "false", "ssl.server.keystore.password", "clear"}, "ssl.server.keystore.password", "", "no credential provider has this password", false},
	} {
		_, _, err := readProviders(t, "", c.keys...)
		wantKeyError(t, err, c.key, c.value, c.words, c.refused)
		if !strings.Contains(err.Error(), "ssl-server.xml") || strings.Contains(err.Error(), "'clear'") || strings.Count(err.Error(), "\n") > 0 {
			t.Errorf("%s: %v", name, err)
		}
	}

	_, warnings, _ := hadoopconf.ReadJournalNode(mustLoad(t, hadoopconf.Options{Defines: definesWithEditsDir([]string{"ssl.client.truststore.location", "/t",
		clearText, "false", "ssl.client.truststore.password", "clear"})}))
	if text := fmt.Sprint(warnings); !strings.Contains(text, "ssl.client.truststore.password is ignored because clear-text passwords") {
		t.Errorf("%v", warnings)
	}
	// In the site files it is for others: Java reads ssl-server.xml by itself.
	readIn(t, confDir(t, sslFiles()), "dfs.http.policy", "HTTPS_ONLY", providerPath, "user:///")
}

// readProviders reads the settings of a node whose ssl-server.xml contains only kv and a keystore location. If env is
// non-empty, it is the value of HADOOP_CREDSTORE_PASSWORD.
func readProviders(t *testing.T, env string, kv ...string) (*hadoopconf.JournalNode, []hadoopconf.Warning, error) {
	t.Helper()
	dir := confDir(t, map[string]string{"ssl-server.xml": site(append(kv, "ssl.server.keystore.location", "/k")...), "own.txt": " credpass\n",
		"wrong.txt": "x"})
	return hadoopconf.ReadJournalNode(mustLoad(t, hadoopconf.Options{ConfDir: dir, Defines: definesWithEditsDir([]string{"dfs.http.policy", "HTTPS_ONLY"}),
		Env: func(name string) (string, bool) { return env, name == "HADOOP_CREDSTORE_PASSWORD" && env != "" }}))
}

// TestKey_PEM: a PEM file needs no password.
func TestKey_PEM(t *testing.T) {
	file := []string{"ssl.server.keystore.location", "/c.pem", "ssl.server.keystore.type", " PEM ", "ssl.server.keystore.keylocation", "/k.pem",
		"ssl.server.truststore.location", "/t.pem", "ssl.server.truststore.type", "pem", providerPath, providerURI(t, "hadoop-2.7.7.jceks")}
	dir := confDir(t, map[string]string{"ssl-server.xml": site(file...),
		"ssl-client.xml": strings.ReplaceAll(site(file...), "ssl.server.", "ssl.client.")})
	j := readIn(t, dir, "dfs.http.policy", "HTTPS_ONLY", "hadoop.ssl.require.client.cert", "true")
	for _, s := range []hadoopconf.KeyStore{j.HTTPS.KeyStore, j.HTTPSClient.KeyStore} {
		if !s.PEM() || s.Location != "/c.pem" || s.KeyLocation != "/k.pem" || s.Password != "" {
			t.Errorf("%+v", s)
		}
		if err := s.Error(os.ErrNotExist); !strings.Contains(err.Error(), ".keystore.keylocation and ") || strings.Contains(err.Error(), "password") {
			t.Errorf("%v", err)
		}
	}
	for _, s := range []hadoopconf.KeyStore{j.HTTPS.TrustStore, j.HTTPSClient.TrustStore} {
		if !s.PEM() || s.Location != "/t.pem" || strings.Contains(s.Error(os.ErrNotExist).Error(), "password") {
			t.Errorf("%+v", s)
		}
	}
	_, warnings, err := tryReadHTTPSOnly(t, "ssl.server.keystore.keylocation", "/k.pem")
	if err != nil || len(warningsFor(warnings, "ssl.server.keystore.keylocation")) != 1 {
		t.Errorf("with jks: %v, %v", warnings, err)
	}
}
