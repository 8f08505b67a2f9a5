package instance_test

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

// issue returns a certificate for 127.0.0.1 and a SPIFFE identity. Without an issuer it signs itself.
func issue(t *testing.T, name string, issuer *tls.Certificate) *tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	c := &tls.Certificate{PrivateKey: key, Leaf: &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().AddDate(1, 0, 0), IsCA: issuer == nil, BasicConstraintsValid: true,
		IPAddresses: []net.IP{{127, 0, 0, 1}}, URIs: []*url.URL{{Scheme: "spiffe", Host: "example.org", Path: "/" + name}},
	}}
	issuer = cmp.Or(issuer, c)
	der, err := x509.CreateCertificate(rand.Reader, c.Leaf, issuer.Leaf, key.Public(), issuer.PrivateKey)
	check(t, err)
	c.Certificate = [][]byte{der}
	c.Leaf, err = x509.ParseCertificate(der)
	check(t, err)
	return c
}

// stores is a keystore in PKCS12 and a truststore in JKS.
type stores struct {
	ca         *tls.Certificate
	key, trust string
}

func newStores(t *testing.T) *stores {
	t.Helper()
	s := &stores{issue(t, "ca", nil), filepath.Join(t.TempDir(), "node.p12"), filepath.Join(t.TempDir(), "trust.jks")}
	jks, data := keystore.New(), new(bytes.Buffer)
	check(t, jks.SetTrustedCertificateEntry("ca", keystore.TrustedCertificateEntry{Certificate: keystore.Certificate{Type: "X509", Content: s.ca.Leaf.Raw}}))
	check(t, jks.Store(data, []byte("trusted")))
	check(t, os.WriteFile(s.trust, data.Bytes(), 0o600))
	s.renew(t, "first")
	return s
}

func (s *stores) renew(t *testing.T, name string) {
	t.Helper()
	c := issue(t, name, s.ca)
	data, err := pkcs12.Modern.Encode(c.PrivateKey, c.Leaf, nil, "secret")
	check(t, err)
	check(t, os.WriteFile(s.key, data, 0o600))
}

func (s *stores) block(name, options string) string {
	return fmt.Sprintf("%s_encryption_options: {%s, keystore: %q, keystore_password: secret, truststore: %q, truststore_password: trusted}\n",
		name, options, s.key, s.trust)
}

func (s *stores) client(own ...tls.Certificate) *tls.Config {
	c := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: own}
	c.RootCAs.AddCert(s.ca.Leaf)
	return c
}

func TestRenewedKeystore(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		files := newStores(t)
		s := startSite(t, 2, files.block("client", "enabled: true")+files.block("server", "internode_encryption: all"))
		shown := func() string {
			plain, err := harness.Dial(t, s.Nodes[0].Address().String())
			check(t, err)
			trust := files.client()
			trust.ServerName = s.Nodes[0].Host()
			c := tls.Client(plain, trust)
			check(t, c.Handshake())
			defer c.Close()
			return c.ConnectionState().PeerCertificates[0].Subject.CommonName
		}
		old, err := s.Dial(0, client.Options{TLS: files.client()})
		check(t, err)
		check(t, os.WriteFile(files.key, []byte("0 half a file"), 0o600))
		out, _ := s.TryTool(0, "reloadssl")
		contains(t, out, "client_encryption_options.keystore", "server_encryption_options.keystore")
		contains(t, shown(), "first")
		files.renew(t, "second")
		s.Tool(0, "reloadssl")
		contains(t, shown(), "second")
		contains(t, s.Logged(), "new certificates for connections between nodes")
		s.Run(old, createKeyspace, createTable, "SELECT * FROM ks.t")
	})
}

// TestCertificateTroubleIsSeenComing renews the certificates well, then by an unknown authority, and then not at all.
func TestCertificateTroubleIsSeenComing(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		files := newStores(t)
		s := startSite(t, 2, files.block("client", "enabled: true")+files.block("server", "internode_encryption: all"))
		after := func(what string, want ...string) {
			t.Helper()
			s.Tool(0, "reloadssl")
			time.Sleep(time.Minute)
			out, _ := s.TryTool(0, "checkup")
			if contains(t, out, want...); len(want) == 0 && strings.Contains(out, "_encryption_options") {
				t.Errorf("after %s: %s", what, out)
			}
		}
		files.renew(t, "second")
		after("a good renewal")
		trusted := files.ca
		files.ca = issue(t, "other", nil)
		files.renew(t, "third")
		after("a bad renewal", "does not accept the node's own certificate")
		contains(t, s.Logged(), "look wrong")
		files.ca = trusted
		files.renew(t, "fourth")
		after("its correction")

		c := issue(t, "brief", trusted)
		c.Leaf.NotAfter = time.Now().Add(24 * time.Hour)
		der, err := x509.CreateCertificate(rand.Reader, c.Leaf, trusted.Leaf, c.Leaf.PublicKey, trusted.PrivateKey)
		check(t, err)
		data, err := pkcs12.Modern.Encode(c.PrivateKey, &x509.Certificate{Raw: der}, nil, "secret")
		check(t, errors.Join(err, os.WriteFile(files.key, data, 0o600)))
		after("an old certificate", "client_encryption_options expires at", "server_encryption_options expires at")
		res, err := harness.HTTP(t).Get(fmt.Sprintf("http://%s:%d/metrics", s.Nodes[0].Host(), s.Nodes[0].AdminPort()))
		check(t, err)
		defer res.Body.Close()
		metrics, err := io.ReadAll(res.Body)
		check(t, err)
		for _, line := range []string{`helenus_certificate_ending\{.*\} 1\n`, `helenus_certificate_expiry_seconds\{.*\} 863\d\d\n`} {
			if !regexp.MustCompile(line).Match(metrics) {
				t.Errorf("the metrics lack %s", line)
			}
		}
	})
}

// TestRefusedCertificateIsLogged checks that the log says why, and that a client cannot flood it.
func TestRefusedCertificateIsLogged(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		files := newStores(t)
		s := startSite(t, 1, files.block("client", "enabled: true, require_client_auth: true"))
		dial := func(c *tls.Certificate) error {
			_, err := s.Dial(0, client.Options{TLS: files.client(*c)})
			return err
		}
		const refused = "certificate is refused"
		good := issue(t, "good", files.ca)
		check(t, dial(good))
		if strings.Contains(s.Logged(), refused) {
			t.Error("a good certificate is logged")
		}

		old := *good
		template := *good.Leaf
		template.NotAfter = time.Now().Add(-time.Hour)
		der, err := x509.CreateCertificate(rand.Reader, &template, files.ca.Leaf, good.Leaf.PublicKey, files.ca.PrivateKey)
		check(t, err)
		old.Certificate = [][]byte{der}
		if dial(&old) == nil {
			t.Error("an expired certificate is accepted")
		}
		contains(t, s.Logged(), refused, "CN=good", "certificate has expired")

		stranger := issue(t, "stranger", nil)
		for range 30 {
			if dial(stranger) == nil {
				t.Error("a certificate of another issuer is accepted")
			}
		}
		contains(t, s.Logged(), "CN=stranger", "unknown authority")
		if lines := strings.Count(s.Logged(), refused); lines > 10 {
			t.Errorf("the log has %d such lines", lines)
		}
	})
}
