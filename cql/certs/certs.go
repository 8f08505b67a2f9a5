// Package certs creates TLS configurations from PEM, PKCS12 and JKS files, and reloads these when they change. Source:
// org.apache.cassandra.security.SSLFactory, PEMBasedSslContextFactory.
package certs

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
)

// Options holds the settings that server_encryption_options and client_encryption_options have in common, with
// Cassandra's names.
type Options struct {
	// Block is the name of the settings block, for error messages.
	Block string
	// Keystore contains the node's certificate chain and private key. Truststore contains the root certificates against which peers are
	// verified. Each value is either the path of a file or PEM text. Changed files are reloaded.
	Keystore, Truststore string
	// OutboundKeystore is a separate Keystore for connections that this node opens; "" means the same one.
	OutboundKeystore string
	// The passwords are "" for stores that have none.
	KeystorePassword, TruststorePassword, OutboundPassword string
	// ClientAuth is "true" if connecting clients need a certificate, "optional" if they can have one, and "false" if
	// none is requested.
	ClientAuth string
	// Dials is true if the node also opens outgoing connections with these options. A Truststore is then always required.
	Dials bool
	// AcceptedProtocols can contain TLSv1.2 and TLSv1.3. CipherSuites lists the cipher suites for TLSv1.2. An empty list means the
	// defaults.
	AcceptedProtocols, CipherSuites []string
	// Refused, unless nil, is told why a connection of Store.Conn or Store.Either has refused a client's certificate.
	Refused func(client net.Addr, certificate *x509.Certificate, reason error)
}

// Store holds certificates. It is safe for concurrent use.
type Store struct {
	o          Options
	clientAuth tls.ClientAuthType
	min, max   uint16
	suites     []uint16
	now        atomic.Pointer[credentials]
	// renewed is set once the node's certificate has been replaced. selfTrusted is set once the truststore has accepted that
	// certificate, or has had its issuer.
	renewed, selfTrusted atomic.Bool
}

// credentials holds the content of the stores.
type credentials struct {
	texts         [3][]byte // the texts as read
	own, outbound tls.Certificate
	authorities   []*x509.Certificate
	roots         *x509.CertPool // of the authorities
}

// New loads the stores and checks the options.
func New(o Options) (*Store, error) {
	t := &Store{o: o, min: tls.VersionTLS12, max: tls.VersionTLS13}
	switch o.ClientAuth {
	case "true":
		t.clientAuth = tls.RequireAnyClientCert // Verify checks the certificate
	case "optional":
		t.clientAuth = tls.RequestClientCert
	case "false":
		t.clientAuth = tls.NoClientCert
	default:
		return nil, fmt.Errorf("require_client_auth: expected true, optional or false, not %q", o.ClientAuth)
	}
	if err := t.setProtocols(); err != nil {
		return nil, err
	}
	if _, err := t.Reload(); err != nil {
		return nil, err
	}
	return t, nil
}

// setProtocols sets the TLS versions and cipher suites.
func (t *Store) setProtocols() error {
	for _, p := range t.o.AcceptedProtocols {
		if p != "TLSv1.2" && p != "TLSv1.3" {
			return fmt.Errorf("accepted_protocols: expected TLSv1.2 or TLSv1.3, not %q", p)
		}
	}
	if p := t.o.AcceptedProtocols; len(p) > 0 {
		if !slices.Contains(p, "TLSv1.2") {
			t.min = tls.VersionTLS13
		}
		if !slices.Contains(p, "TLSv1.3") {
			t.max = tls.VersionTLS12
		}
	}
	var dropped []string
	if t.suites, dropped = Suites(t.o.CipherSuites); len(dropped) > 0 && len(t.suites) == 0 {
		return fmt.Errorf("cipher_suites: all are unknown or insecure: %s", strings.Join(dropped, ", "))
	}
	return nil
}

// Suites returns the ids of cipher suites, and the names that are dropped because they are unknown or insecure. Source:
// SSLFactory.filterCipherSuites.
func Suites(names []string) (ids []uint16, dropped []string) {
	for _, name := range names {
		if i := slices.IndexFunc(tls.CipherSuites(), func(s *tls.CipherSuite) bool { return s.Name == name }); i >= 0 {
			ids = append(ids, tls.CipherSuites()[i].ID)
		} else {
			dropped = append(dropped, name)
		}
	}
	return ids, dropped
}

// Reload loads the stores again and reports whether they have changed. After an error the old ones remain in use.
func (t *Store) Reload() (changed bool, err error) {
	c := &credentials{}
	for i, s := range []struct{ setting, value string }{
		{"keystore", t.o.Keystore}, {"truststore", t.o.Truststore}, {"outbound_keystore", t.o.OutboundKeystore},
	} {
		if s.value == "" && (i == 2 || i == 1 && t.clientAuth == tls.NoClientCert && !t.o.Dials) {
			continue
		}
		if c.texts[i], err = readStore(s.value); err != nil {
			return false, fmt.Errorf("%s.%s: %w", t.o.Block, s.setting, err)
		}
	}
	if old := t.now.Load(); old != nil && slices.EqualFunc(old.texts[:], c.texts[:], bytes.Equal) {
		return false, nil
	}
	if c.own, err = parseKey(t.o.Keystore, c.texts[0], t.o.KeystorePassword); err != nil {
		return false, fmt.Errorf("%s.keystore: %w", t.o.Block, err)
	}
	if c.outbound = c.own; c.texts[2] != nil {
		if c.outbound, err = parseKey(t.o.OutboundKeystore, c.texts[2], cmp.Or(t.o.OutboundPassword, t.o.KeystorePassword)); err != nil {
			return false, fmt.Errorf("%s.outbound_keystore: %w", t.o.Block, err)
		}
	}
	if c.texts[1] != nil {
		text, err := toPEM(t.o.Truststore, c.texts[1], t.o.TruststorePassword, false)
		if err == nil {
			c.authorities, err = parseRoots(text)
		}
		if err != nil {
			return false, fmt.Errorf("%s.truststore: %w", t.o.Block, err)
		}
	}
	c.roots = poolOf(c.authorities)
	if old := t.now.Swap(c); old != nil && !old.own.Leaf.Equal(c.own.Leaf) {
		t.renewed.Store(true)
	}
	if t.o.Dials && (c.hasIssuer() || t.verifyOwn() == nil) {
		t.selfTrusted.Store(true)
	}
	return true, nil
}

// maxStore is the maximum size of a keystore in bytes.
const maxStore = 16 << 20

// readStore returns the content of a store, given as text, as a file, or as a folder with tls.key and tls.crt.
func readStore(value string) ([]byte, error) {
	if strings.Contains(value, pemBegin) {
		return []byte(value), nil
	}
	if value == "" {
		return nil, errors.New("not set: give the path of a PEM, PKCS12 or JKS file, or PEM text")
	}
	info, err := os.Stat(value)
	if err != nil {
		return nil, err
	}
	if info.IsDir() { // as Kubernetes mounts a Secret of the type kubernetes.io/tls
		key, err := readStore(filepath.Join(value, "tls.key"))
		if err != nil {
			return nil, err
		}
		chain, err := readStore(filepath.Join(value, "tls.crt"))
		return slices.Concat(key, []byte("\n"), chain), err
	}
	if info.Size() > maxStore {
		return nil, fmt.Errorf("%s is too large for a file of certificates", value)
	}
	return os.ReadFile(value)
}

// parseKey returns the certificates and the private key in a store.
func parseKey(name string, data []byte, password string) (tls.Certificate, error) {
	text, err := toPEM(name, data, password, true)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(text, text)
}

// config returns the TLS configuration that accepted and outgoing connections have in common. Session tickets are disabled, so every
// connection presents its certificate, and removing a root certificate takes effect at once.
func (t *Store) config() *tls.Config {
	return &tls.Config{
		MinVersion: t.min, MaxVersion: t.max, CipherSuites: t.suites, SessionTicketsDisabled: true, DynamicRecordSizingDisabled: true,
	}
}

// Server returns the configuration for accepted connections.
func (t *Store) Server() *tls.Config {
	c, now := t.config(), t.now.Load()
	c.Certificates, c.ClientAuth = []tls.Certificate{now.own}, t.clientAuth
	c.VerifyConnection = func(s tls.ConnectionState) error {
		if len(s.PeerCertificates) == 0 && t.clientAuth != tls.RequireAnyClientCert {
			return nil
		}
		return t.Verify(s)
	}
	return c
}

// Client returns the configuration for connections to peers. It does not check their host names.
func (t *Store) Client() *tls.Config {
	c, now := t.config(), t.now.Load()
	c.InsecureSkipVerify = true // Verify does the check, except for the host name
	c.VerifyConnection = t.Verify
	c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &now.outbound, nil }
	return c
}

// Verify checks that a peer's certificate leads to a root in the current truststore.
func (t *Store) Verify(s tls.ConnectionState) error {
	if len(s.PeerCertificates) == 0 {
		return errors.New("the peer sent no certificate")
	}
	o := x509.VerifyOptions{
		Roots: t.now.Load().roots, Intermediates: poolOf(s.PeerCertificates[1:]), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	}
	_, err := s.PeerCertificates[0].Verify(o)
	return err
}
