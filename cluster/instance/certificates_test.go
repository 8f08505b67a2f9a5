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
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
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
