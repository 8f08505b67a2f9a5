package messaging

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"io"
	"math/big"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/certs"
	"github.com/helenusdb/helenus/internal/harness"
)

// authority signs certificates.
type authority struct {
	t    testing.TB
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	pem  string
}

func newAuthority(t testing.TB) *authority {
	a := &authority{t: t}
	a.cert, a.key, a.pem = a.sign(&x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
	return a
}

// sign issues a certificate. The authority's own is self-signed.
func (a *authority) sign(c *x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey, string) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		a.t.Fatal(err)
	}
	c.SerialNumber, _ = rand.Int(rand.Reader, big.NewInt(1<<60))
	c.Subject.CommonName = c.SerialNumber.String()
	c.NotBefore = time.Now().Add(-time.Hour)
	if c.NotAfter.IsZero() {
		c.NotAfter = time.Now().Add(90 * 24 * time.Hour)
	}
	parent, by := a.cert, a.key
	if parent == nil {
		parent, by = c, key
	}
	der, err := x509.CreateCertificate(rand.Reader, c, parent, &key.PublicKey, by)
	if err != nil {
		a.t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		a.t.Fatal(err)
	}
	return cert, key, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// store returns a node's certificate and key as PEM text. The certificate is for the given address.
func (a *authority) store(ip string) string {
	_, key, text := a.sign(&x509.Certificate{Subject: pkix.Name{}, IPAddresses: []net.IP{net.ParseIP(ip)}})
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		a.t.Fatal(err)
	}
	return text + string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

// encrypted returns a setup function that enables encryption.
func encrypted(t testing.TB, o EncryptionOptions) func(*setup) {
	e, err := NewEncryption(o)
	if err != nil {
		t.Fatal(err)
	}
	return func(o *setup) { o.Encryption = e }
}

// TestEncryption checks which peers an encrypting node accepts, and that the others receive no data.
func TestEncryption(t *testing.T) {
	ours, theirs := newAuthority(t), newAuthority(t)
	all := EncryptionOptions{
		InternodeEncryption: ScopeAll, Options: certs.Options{Keystore: ours.store("127.0.0.1"), Truststore: ours.pem}, RequireEndpointVerification: true,
	}
	change := func(f func(o *EncryptionOptions)) func(*setup) {
		o := all
		f(&o)
		return encrypted(t, o)
	}
	b := node(t, encrypted(t, all), nil)
	for _, c := range []struct {
		name   string
		prior  func(*setup)
		reason string // "" if the peer is accepted
	}{
		{"a node of the cluster", encrypted(t, all), ""},
		{"TLSv1.2", change(func(o *EncryptionOptions) { o.AcceptedProtocols = []string{"TLSv1.2"} }), ""},
		{"in plain", nil, "server_encryption_options ask for an encrypted connection"},
		{"another authority", change(func(o *EncryptionOptions) { o.Keystore = theirs.store("127.0.0.1") }), "tls: "},
		{"who trusts others", change(func(o *EncryptionOptions) { o.Truststore = theirs.pem }), "unknown authority"},
		{"a certificate for another address", change(func(o *EncryptionOptions) { o.Keystore = ours.store("127.0.0.9") }), "ask for an encrypted"},
	} {
		a := node(t, c.prior, nil)
		_, err := ask(a, b.opts.Address, Message{Verb: Write, Body: make([]byte, 100<<10)})
		_, why := a.dial(b.opts.Address, Small)
		good := err == nil && why == nil
		if c.reason != "" {
			good = errors.Is(err, ErrUnreachable) && why != nil && strings.Contains(why.Error(), c.reason)
		}
		if !good {
			t.Errorf("%s: %v, %v", c.name, err, why)
		}
	}
	harness.Await(t, "the refusals are counted", func() bool { return b.Refusals() == Refusals{Insecure: 8} })
	raw, err := harness.Dial(t, b.opts.Address.String())
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	_, _ = raw.Write([]byte("GET / HTTP/1.1\r\n\r\n"))
	if got, err := io.ReadAll(raw); len(got) > 0 {
		t.Errorf("%q, %v", got, err)
	}
	nameless := tls.Client(mustDial(t, b.opts.Address), &tls.Config{InsecureSkipVerify: true})
	defer nameless.Close()
	if got, err := io.ReadAll(nameless); len(got) > 0 || err == nil { // in TLS 1.3 a client learns of the refusal after its handshake
		t.Errorf("without a certificate: %q, %v", got, err)
	}
}

func mustDial(t *testing.T, to netip.AddrPort) net.Conn {
	c, err := harness.Dial(t, to.String())
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestEncryptionScopes checks that nodes encrypt to the peers in scope, and that Optional accepts both kinds.
func TestEncryptionScopes(t *testing.T) {
	ca := newAuthority(t)
	far := map[netip.AddrPort]Distance{}
	some := func(scope Scope, optional bool) func(*setup) {
		set := encrypted(t, EncryptionOptions{InternodeEncryption: scope, Optional: optional, Options: certs.Options{Keystore: ca.store("127.0.0.1"), Truststore: ca.pem}})
		return func(o *setup) {
			set(o)
			o.Distance = func(peer netip.AddrPort) Distance { return far[peer] }
		}
	}
	for _, c := range []struct {
		from, to           Scope
		fromPlain, toPlain bool // optional
		distance           Distance
		encrypted, refused bool
	}{
		{from: ScopeDC, to: ScopeDC, distance: SameDC},
		{from: ScopeDC, to: ScopeDC, distance: Remote, encrypted: true},
		{from: ScopeRack, to: ScopeRack, distance: SameRack},
		{from: ScopeRack, to: ScopeRack, distance: SameDC, encrypted: true},
		{from: ScopeNone, to: ScopeDC, distance: Remote, refused: true},
		{from: ScopeNone, to: ScopeAll, distance: SameRack, refused: true},
		{from: ScopeNone, to: ScopeAll, toPlain: true, distance: Remote},
		{from: ScopeAll, to: ScopeNone, toPlain: true, distance: Remote, encrypted: true},
	} {
		a, b := node(t, some(c.from, c.fromPlain), nil), node(t, some(c.to, c.toPlain), nil)
		far[a.opts.Address], far[b.opts.Address] = c.distance, c.distance
		l, err := a.dial(b.opts.Address, Small)
		if c.refused != (err != nil) {
			t.Errorf("%+v: %v", c, err)
		}
		if err == nil {
			if _, is := l.Conn.(*tls.Conn); is != c.encrypted {
				t.Errorf("%+v: encrypted %v", c, is)
			}
			l.Close()
		}
	}
}

// TestReload checks that changed certificate files are loaded, that removing an authority also closes open connections,
// and that invalid files are ignored.
func TestReload(t *testing.T) {
	old, next := newAuthority(t), newAuthority(t)
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	a := node(t, encrypted(t, EncryptionOptions{
		InternodeEncryption: ScopeAll, Options: certs.Options{Keystore: old.store("127.0.0.1"), Truststore: old.pem + next.pem},
	}), nil)
	b := node(t, encrypted(t, EncryptionOptions{
		InternodeEncryption: ScopeAll, Options: certs.Options{Keystore: write("key.pem", old.store("127.0.0.1")), Truststore: write("trust.pem", old.pem)},
	}), nil)
	works := func() bool {
		_, err := ask(a, b.opts.Address, Message{Verb: Write, Timeout: time.Second})
		return err == nil
	}
	if !works() {
		t.Fatal("they do not talk")
	}
	write("trust.pem", "nonsense")
	if err := b.ReloadCertificates(); err == nil || !works() {
		t.Errorf("with a bad file: %v", err)
	}
	write("key.pem", next.store("127.0.0.1"))
	write("trust.pem", next.pem)
	if err := b.ReloadCertificates(); err != nil {
		t.Fatal(err)
	}
	harness.Await(t, "calls fail", func() bool { return !works() })
	write("trust.pem", old.pem+next.pem)
	if err := b.ReloadCertificates(); err != nil {
		t.Fatal(err)
	}
	harness.Await(t, "calls succeed", works)
	l, err := a.dial(b.opts.Address, Urgent)
	if err != nil {
		t.Fatal(err)
	}
	if l.Conn.(*tls.Conn).ConnectionState().PeerCertificates[0].CheckSignatureFrom(next.cert) != nil {
		t.Error("the old certificate is shown")
	}
	c := a.opts.Encryption.Client()
	c.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	for range 2 { // a resumed session would not show its certificate again
		l := tls.Client(mustDial(t, b.opts.Address), c)
		h := hello{min: minVersion, max: Version, cluster: b.id.Load().cluster, host: [16]byte{9}, addr: netip.MustParseAddrPort("127.0.0.1:1")}
		if _, err := l.Write(h.append(nil)); err != nil {
			t.Fatal(err)
		}
		if _, err := readSigned(l); err != nil || l.ConnectionState().DidResume {
			t.Errorf("resumed: %v, %v", l.ConnectionState().DidResume, err)
		}
		l.Close()
	}
}

// TestStores checks the errors for unusable stores and options.
func TestStores(t *testing.T) {
	ca := newAuthority(t)
	good := EncryptionOptions{Options: certs.Options{Keystore: ca.store("127.0.0.1"), Truststore: ca.pem}}
	jks := filepath.Join(t.TempDir(), "keystore.jks")
	if err := os.WriteFile(jks, []byte{0xfe, 0xed, 0xfe, 0xed, 0, 0, 0, 2}, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		change func(*EncryptionOptions)
		want   string
	}{
		{func(*EncryptionOptions) {}, ""},
		{func(o *EncryptionOptions) { o.Keystore = "" }, "keystore: not set"},
		{func(o *EncryptionOptions) { o.Keystore = jks }, "keytool -importkeystore -srckeystore " + jks},
		{func(o *EncryptionOptions) { o.Keystore = "/no/such.pem" }, "no such file"},
		{func(o *EncryptionOptions) { o.Keystore = ca.pem }, "private key"},
		{func(o *EncryptionOptions) {
			o.Keystore = strings.Replace(o.Keystore, "PRIVATE KEY", "ENCRYPTED PRIVATE KEY", 2)
		}, "openssl pkey"},
		{func(o *EncryptionOptions) { o.Truststore = strings.Replace(ca.pem, "CERTIFICATE", "KEY", 2) }, "truststore: no certificate found"},
		{func(o *EncryptionOptions) { o.AcceptedProtocols = []string{"SSLv3"} }, "accepted_protocols"},
		{func(o *EncryptionOptions) { o.CipherSuites = []string{"TLS_RSA_WITH_RC4_128_SHA"} }, "cipher_suites"},
		{func(o *EncryptionOptions) { o.ClientAuth = "maybe" }, "require_client_auth"},
	} {
		o := good
		c.change(&o)
		if _, err := NewEncryption(o); c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
}
