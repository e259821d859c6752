package test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"os"

	"software.sslmate.com/src/go-pkcs12"

	"gojn/compat-tests/hadoop"
	"gojn/internal/testing/nodetest"
)

// secure starts a KDC and writes the Kerberos and TLS files that the manual requires to the scratch directory. It
// returns the manual's Helm values for a secure cluster.
func (c *cluster) secure() string {
	t := c.t
	check(t, c.site.Secure(t.Context(), hadoop.SecureRealm{}))
	kdc, principals := c.site.Realm.KDC, []string{"jn/gojn" + domain}
	for _, i := range "01234" {
		principals = append(principals, "HTTP/gojn-"+string(i)+domain)
	}
	// The KDC listens on loopback, so the pods' requests are forwarded there.
	shell(t, `cd %s && cp %s keytab && sed s/127.0.0.1/%s/ %s >krb5.conf
		echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet
		nft "add table kdc; add chain kdc pods { type nat hook prerouting priority 0; };
			add rule kdc pods meta l4proto {tcp, udp} th dport $(grep -oP 'kdc = .*:\K\d+' krb5.conf) dnat to 127.0.0.1"
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=authority -keyout ca.key -out ca.crt`,
		scratch, must(kdc.Keytab(t.Context(), "all.keytab", principals...))(t), controlHost, kdc.Config)
	c.issueCertificate("first")
	block, _ := pem.Decode(must(os.ReadFile(scratch + "/ca.crt"))(t))
	trust := must(pkcs12.Modern.EncodeTrustStore(must(x509.ParseCertificates(block.Bytes))(t), "only-for-tests"))(t)
	nodetest.WriteFile(t, scratch+"/trust.p12", string(trust))
	const nameNode = "nn/namenode" + domain // the writer uses the ticket in nn.cache
	check(t, kdc.Login(t.Context(), kdc.Dir+"/nn.cache", must(kdc.Keytab(t.Context(), "writer.keytab", nameNode))(t), nameNode))
	return c.blocks["secure.yaml"]
}

func (c *cluster) issueCertificate(organization string) {
	shell(c.t, `cd %s && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O=%s -CA ca.crt -CAkey ca.key \
		-addext subjectAltName=$(printf %%s DNS:gojn-{0..4}%s,)IP:127.0.0.1 -keyout tls.key -out tls.crt`, scratch, organization, domain)
}

// renewCertificate replaces the certificate in the Secret, and waits until Prometheus would be served it.
func (c *cluster) renewCertificate() {
	c.issueCertificate("second")
	c.do(`k create secret generic gojn-tls --from-file tls.crt --from-file tls.key --from-file ca.crt --dry-run=client -o yaml | k replace -f -
		k annotate pod gojn-1 renewed=yes # The kubelet then updates the files at once.`)
	endpoint := render(c.t, c.blocks["secure.yaml"], "serviceMonitor: {enabled: true}").monitor.Spec.Endpoints[0]
	config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: *endpoint.TLSConfig.ServerName}
	authority := endpoint.TLSConfig.CA.Secret
	config.RootCAs.AppendCertsFromPEM([]byte(c.do("k get secret " + authority.Name + ` -o 'go-template={{index .data "` + authority.Key + `" | base64decode}}'`)))
	base := string(*endpoint.Scheme) + "://" + c.field("gojn-1", ".status.podIP") + ":8481"
	c.until("the new certificate is served", func() bool {
		return nodetest.MustGetTLS(c.t, base+endpoint.Path, config).TLS.PeerCertificates[0].Subject.String() == "O=second"
	})
	answer, _, _ := nodetest.GetTLS(base+"/getJournal?jid=ns1&segmentTxId=1&user.name=jn", config)
	checkAll(c.t, map[string]bool{"edits need a ticket": answer.StatusCode == 401})
}
