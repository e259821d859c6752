package harness

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"gojn/compat-tests/hadoop"
	"gojn/internal/config/krb5conf"
	"gojn/internal/security/kerberos"
)

// EnableKerberos enables Kerberos for the site's clusters. It skips the test if the KDC tools are missing, unless
// COMPAT=required is set.
func EnableKerberos(t *testing.T, ctx context.Context, site *hadoop.Site, realm hadoop.SecureRealm) {
	t.Helper()
	if err := hadoop.FindKDCTools(); err != nil && !hadoop.Required() {
		t.Skip(err)
	}
	check(t, site.Secure(ctx, realm))
}

// ClientLogin returns the HDFS clients' credentials, or nil if the site does not use Kerberos.
func ClientLogin(t *testing.T, site *hadoop.Site) *kerberos.Login {
	t.Helper()
	if site.Realm == nil {
		return nil
	}
	return Login(t, site, "hdfs", site.Realm.Superuser)
}

// Login returns the credentials of principal from the keytab at path.
func Login(t *testing.T, site *hadoop.Site, principal, path string) *kerberos.Login {
	t.Helper()
	return kerberos.NewLogin(principal+"@"+hadoop.Realm, must(kerberos.OpenKeytab(path))(t), must(krb5conf.Load(site.Realm.Config, krb5conf.Options{}))(t))
}

// HadoopSecurity is the prefix of Hadoop's security classes.
const HadoopSecurity = "org.apache.hadoop.security."

// SSLFiles returns the contents of ssl-server.xml and ssl-client.xml by file name. The server's stores are JKS, and the
// client's are PKCS12.
func SSLFiles(stores string) map[string]string {
	texts := make(map[string]string)
	for side, kind := range map[string][2]string{"server": {"jks", "jks"}, "client": {"p12", "pkcs12"}} {
		var kv []string
		for store, file := range map[string]string{"keystore": "chain.", "truststore": "trust."} {
			prefix := "ssl." + side + "." + store + "."
			kv = append(kv, prefix+"location", filepath.Join(stores, file+kind[0]), prefix+"password", "storepass", prefix+"type", kind[1])
		}
		kv = append(kv, "ssl."+side+".keystore.keypassword", "storepass")
		texts["ssl-"+side+".xml"] = SiteText(kv...)
	}
	return texts
}

// SiteText returns a Hadoop XML configuration built from alternating names and values.
func SiteText(kv ...string) string {
	var b strings.Builder
	b.WriteString("<configuration>\n")
	for i := 0; i+1 < len(kv); i += 2 {
		fmt.Fprintf(&b, "<property><name>%s</name><value>%s</value></property>\n", kv[i], kv[i+1])
	}
	b.WriteString("</configuration>\n")
	return b.String()
}
