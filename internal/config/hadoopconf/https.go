package hadoopconf

import (
	"crypto/tls"
	"errors"
	"slices"
	"strings"
	"time"

	"gojn/internal/base/compat"
	"gojn/internal/base/unsupported"
	"gojn/internal/config/conffile"
)

var httpsKeys = &section{title: "HTTPS"}

var (
	httpPolicy = newKey(httpsKeys, Key{
		Name: "dfs.http.policy", Default: "HTTP_ONLY", File: HDFSDefault,
		Doc: "`HTTP_ONLY`, `HTTPS_ONLY` or `HTTP_AND_HTTPS`. NameNodes use HTTPS only with `HTTPS_ONLY`.",
	}, conffile.WithMessage(conffile.OneOf(string(HTTPOnly), string(HTTPSOnly), string(HTTPAndHTTPS)),
		"Unrecognized value '%s' for dfs.http.policy"))
	httpsAddress = newKey(httpsKeys, Key{
		Name: "dfs.journalnode.https-address", Default: "0.0.0.0:8481", File: HDFSDefault,
		Doc: "Address of the HTTPS port. It must be valid, port included, even if HTTPS is off.",
	}, conffile.Address(conffile.NoDefaultPort))
	httpsBindHost = newKey(httpsKeys, Key{
		Name: "dfs.journalnode.https-bind-host", File: HDFSDefault, In27: NotIn27,
		Doc: "The bind address, if it differs.",
	}, conffile.BindHost)
	serverResource = newKey(httpsKeys, Key{
		Name: "dfs.https.server.keystore.resource", Default: "ssl-server.xml", File: HDFSDefault,
		Doc: "The file in the configuration directory that has the `ssl.server.*` keys.",
	}, conffile.Text)
	needClientAuth = newKey(httpsKeys, Key{
		Name: "dfs.client.https.need-auth", Default: "false", File: HDFSDefault,
		Doc: "`true`: clients must present a trusted certificate.",
	}, conffile.Boolean)
	tlsProtocols = newKey(httpsKeys, Key{
		Name: "hadoop.ssl.enabled.protocols", Default: "TLSv1.2", File: CoreDefault, ReadLater: true,
		Doc: "TLS versions. `TLSv1.2` alone means TLSv1.2 and TLSv1.3, as in Jetty. Older versions are not supported.",
	}, conffile.NewFormat(parseProtocols, "set TLSv1.2, TLSv1.3 or both"))
	clientResource = newKey(httpsKeys, Key{
		Name: "hadoop.ssl.client.conf", Default: "ssl-client.xml", File: CoreDefault,
		Doc: "The file in the configuration directory that has the `ssl.client.*` keys. If it is missing, they are " +
			"read from the site files.",
	}, conffile.Text)
	requireClientCert = newKey(httpsKeys, Key{
		Name: "hadoop.ssl.require.client.cert", Default: "false", File: CoreDefault,
		Doc: "`true`: this node presents the certificate of `ssl.client.keystore.location` to nodes that ask for one.",
	}, conffile.Boolean)
	hostnameVerifier = newKey(httpsKeys, Key{
		Name: "hadoop.ssl.hostname.verifier", Default: "DEFAULT", File: CoreDefault, ReadLater: true,
		Doc: "How the host name in another node's certificate is verified: `DEFAULT`, `DEFAULT_AND_LOCALHOST`, " +
			"`STRICT`, `STRICT_IE6` or `ALLOW_ALL`.",
	}, conffile.OneOf("DEFAULT", "DEFAULT_AND_LOCALHOST", "STRICT", "STRICT_IE6", "ALLOW_ALL"))
)

// An HTTPPolicy is a value of dfs.http.policy, which selects HTTP, HTTPS, or both.
type HTTPPolicy string

// These are the valid values of dfs.http.policy.
const (
	HTTPOnly     HTTPPolicy = "HTTP_ONLY"
	HTTPSOnly    HTTPPolicy = "HTTPS_ONLY"
	HTTPAndHTTPS HTTPPolicy = "HTTP_AND_HTTPS"
)

// HTTP reports whether plain HTTP is served.
func (p HTTPPolicy) HTTP() bool { return p != HTTPSOnly }

// HTTPS reports whether HTTPS is served.
func (p HTTPPolicy) HTTPS() bool { return p == HTTPSOnly || p == HTTPAndHTTPS }

// HTTPSServer configures the HTTPS port. If HTTPS is disabled, only Address is set. See DFSUtil.loadSslConfiguration
// and HttpServer2.Builder.
type HTTPSServer struct {
	Address  SocketAddress
	BindHost string // if non-empty, the host to listen on instead of Address.Host

	KeyStore       KeyStore // the node's certificate and private key
	TrustStore     KeyStore // verifies client certificates; if it has no location, KeyStore is used
	NeedClientAuth bool     // whether clients must present a certificate

	MinVersion, MaxVersion uint16        // range of TLS versions, as in crypto/tls
	CipherSuites           []uint16      // TLS 1.2 cipher suites; nil selects Go's defaults
	ReloadInterval         time.Duration // how often the store files are checked for changes; 0 means never
}

// Listen returns the address to listen on.
func (s HTTPSServer) Listen() SocketAddress { return s.Address.WithHost(s.BindHost) }

// HTTPSClient configures outgoing TLS connections, such as segment downloads from other nodes. See Java's SSLFactory
// and URLConnectionFactory.
type HTTPSClient struct {
	TrustStore       KeyStore // verifies servers; if it has no location, the system's CAs are trusted
	KeyStore         KeyStore // client certificate and key; if it has no location, none is presented
	KeyOptional      bool     // whether to tolerate a KeyStore that contains no private key
	HostnameVerifier string   // DEFAULT, DEFAULT_AND_LOCALHOST, STRICT, STRICT_IE6 or ALLOW_ALL
	// MaxVersion is the maximum TLS version, as in crypto/tls. With Hadoop 2.x, connections to other nodes are limited
	// to TLS 1.2, because that release's Jetty closes TLS 1.3 connections.
	MaxVersion uint16
	// These intervals specify how often the store files are checked for changes. Zero means never.
	TrustReloadInterval, KeyReloadInterval time.Duration
	// Problem, if non-empty, describes a configuration error that prevents HTTPS requests. A node starts despite such
	// an error only if the policy is HTTPOnly.
	Problem string
}

func (r *reader) httpsServer(policy HTTPPolicy) HTTPSServer {
	s := HTTPSServer{Address: httpsAddress.read(r)}
	if !policy.HTTPS() {
		return s
	}
	s.BindHost = httpsBindHost.read(r)
	s.NeedClientAuth = needClientAuth.read(r)
	f, err := r.loadSSLFile(serverResource)
	if err != nil {
		r.addErrors(err)
		return s
	}
	if f == nil {
		reason := "there is no such file in the configuration directory (" + r.options.ConfDir + ")"
		if r.options.ConfDir == "" {
			reason = "cannot find this file because no configuration directory is given"
		}
		const remedy = "put the file in the configuration directory, and set this key to its name without a path"
		r.rejectInvalid(serverResource.Name, serverResource.read(r), reason, remedy, nil)
		return s
	}
	s.KeyStore = f.store("server.keystore")
	f.checkKeyStore(s.KeyStore, "HTTPS requires a keystore: set this key to its path")
	s.TrustStore = f.store("server.truststore")
	versions := tlsProtocols.read(r)
	s.CipherSuites = f.cipherSuites(&versions)
	s.MinVersion, s.MaxVersion = versions.min, versions.max
	s.ReloadInterval = reloadInterval.instantiate("server").read(&f.reader)
	r.errs = append(r.errs, f.errs...)
	r.warnings = append(r.warnings, f.warnings...)
	return s
}

// httpsClient reads ssl-client.xml. Errors in the file prevent startup only if policy enables HTTPS. Otherwise they
// cause a warning, because they matter only if other nodes have already switched to HTTPS.
func (r *reader) httpsClient(policy HTTPPolicy) HTTPSClient {
	c := HTTPSClient{HostnameVerifier: hostnameVerifier.read(r), MaxVersion: tls.VersionTLS13}
	if compat.Jetty6.In(r.release) {
		c.MaxVersion = tls.VersionTLS12
	}
	f, err := r.loadSSLFile(clientResource)
	if f == nil { // fall back to the site files, as SSLFactory.readSSLConfiguration does
		f = &sslFile{Configuration: r.Configuration, name: "the site files"}
		f.addErrors(err)
	}
	c.TrustStore = f.store("client.truststore")
	if requireClientCert.read(r) {
		c.KeyStore = f.store("client.keystore")
		f.checkKeyStore(c.KeyStore, "set this key to the client keystore's path, because "+requireClientCert.Name+" is true")
	}
	c.KeyReloadInterval = reloadInterval.instantiate("client").read(&f.reader)
	c.TrustReloadInterval = c.KeyReloadInterval
	if f.isSet(trustReloadInterval.Name) {
		c.TrustReloadInterval = trustReloadInterval.read(&f.reader)
	}
	r.warnings = append(r.warnings, f.warnings...)
	if len(f.errs) == 0 {
		return c
	}
	f.redact()
	c.Problem = oneLine(errors.Join(f.errs...).Error())
	if policy.HTTPS() {
		r.errs = append(r.errs, f.errs...)
	} else {
		r.warnings = append(r.warnings, Warning{Text: "segments cannot be downloaded from other nodes over HTTPS: " + c.Problem})
	}
	return c
}

// tlsVersions is a range of TLS versions.
type tlsVersions struct{ min, max uint16 }

func parseProtocols(text string) (tlsVersions, error) {
	names := conffile.ParseStringSet(text)
	has12 := slices.Contains(names, "TLSv1.2")
	has13 := slices.Contains(names, "TLSv1.3")
	switch {
	case has12 && (has13 || len(names) == 1): // TLSv1.2 alone enables both, as in HttpServer2.setEnabledProtocols
		return tlsVersions{tls.VersionTLS12, tls.VersionTLS13}, nil
	case has12:
		return tlsVersions{tls.VersionTLS12, tls.VersionTLS12}, nil
	case has13:
		return tlsVersions{tls.VersionTLS13, tls.VersionTLS13}, nil
	}
	return tlsVersions{}, unsupported.TLSVersions.Errorf("neither TLSv1.2 nor TLSv1.3 is listed, and gojn supports no other version")
}

// cipherSuites applies the lists of included and excluded cipher suites, like Jetty's SslContextFactory. It returns the
// enabled TLS 1.2 suites, or nil if neither list is set. It also narrows versions to exclude any TLS version that has
// no suite left.
func (f *sslFile) cipherSuites(versions *tlsVersions) []uint16 {
	include := includeCiphers.read(&f.reader)
	exclude := excludeCiphers.read(&f.reader)
	if include == nil && exclude == nil {
		return nil
	}
	var suites12 []uint16
	var kept13, excluded13 []string
	for _, s := range tls.CipherSuites() {
		included := include == nil || include.MatchString(s.Name)
		excluded := exclude != nil && exclude.MatchString(s.Name)
		keep := included && !excluded
		switch is13 := slices.Contains(s.SupportedVersions, tls.VersionTLS13); {
		case keep && is13:
			kept13 = append(kept13, s.Name)
		case keep:
			suites12 = append(suites12, s.ID)
		case is13:
			excluded13 = append(excluded13, s.Name)
		}
	}
	key := excludeCiphers.Key
	if include != nil {
		key = includeCiphers.Key
	}
	if len(kept13) == 0 {
		versions.max = min(versions.max, tls.VersionTLS12)
	} else if len(excluded13) > 0 && versions.max >= tls.VersionTLS13 {
		f.warn(key, "TLS 1.3 cipher suites cannot be disabled individually, so these stay enabled: "+strings.Join(excluded13, ", "))
	}
	if len(suites12) == 0 {
		versions.min = max(versions.min, tls.VersionTLS13)
	}
	if versions.min > versions.max {
		value, _, _ := f.Trimmed(key.Name)
		reason := unsupported.TLSVersions.Sprintf("with this value, no supported cipher suite is enabled for the TLS versions in %s",
			tlsProtocols.Name)
		const remedy = "allow at least one of TLS_ECDHE_.*_GCM_.*, TLS_ECDHE_.*_CHACHA20_.*, TLS_AES_.*"
		f.rejectInvalid(key.Name, value, reason, remedy, nil)
	}
	return suites12
}
