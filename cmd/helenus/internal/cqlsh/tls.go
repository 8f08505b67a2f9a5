package cqlsh

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"os"
	"strings"

	"github.com/helenusdb/helenus/cql/certs"
)

// tlsConfig reads [ssl] and [certfiles] of cqlshrc, and the variables that override them.
func tlsConfig(rc *rcFile, host string, stdout io.Writer) (*tls.Config, error) {
	if cmp.Or(os.Getenv("SSL_VERSION"), rc.get("ssl", "version")) != "" {
		fmt.Fprint(stdout, "Warning: Explicit SSL and TLS versions in the cqlshrc file or in SSL_VERSION environment property are ignored "+
			"as the protocol is auto-negotiated.\n\n")
	}
	// cqlsh checks the chain but not the host's name, which the certificates of most clusters lack.
	config := &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS12}
	if !strings.EqualFold(cmp.Or(os.Getenv("SSL_VALIDATE"), rc.get("ssl", "validate")), "false") {
		path := cmp.Or(os.Getenv("SSL_CERTFILE"), rc.get("certfiles", host), rc.get("ssl", "certfile"))
		if path == "" {
			return nil, fmt.Errorf("Validation is enabled; SSL transport factory requires a valid certfile to be specified. Please provide path to the "+
				"certfile in [ssl] section as 'certfile' option in %s (or use [certfiles] section) or set SSL_CERTFILE environment variable.", rc.path)
		}
		roots, err := certs.ReadRoots(expandHome(path))
		if err != nil {
			return nil, err
		}
		config.RootCAs = roots
		certs.AcceptAnyHost(config)
		checkPublicName(config, host, nil)
	}
	if cert, key := rc.get("ssl", "usercert"), rc.get("ssl", "userkey"); cert != "" || key != "" {
		certText, certErr := certs.ReadPEM(expandHome(cmp.Or(cert, key)))
		keyText, keyErr := certs.ReadPEM(expandHome(cmp.Or(key, cert)))
		pair, err := tls.X509KeyPair(certText, keyText)
		if err = cmp.Or(certErr, keyErr, err); err != nil {
			return nil, fmt.Errorf("usercert and userkey in %s: %w", rc.path, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// checkPublicName adds a check to c.VerifyConnection: a certificate of a public authority must name the host, because anybody can get one
// for some other host. A tunnel ends on loopback, so such a host is exempt. If "public" is nil, the system's authorities count.
func checkPublicName(c *tls.Config, host string, public *x509.CertPool) {
	if host == "localhost" || net.ParseIP(host).IsLoopback() {
		return
	}
	checkChain := c.VerifyConnection
	c.VerifyConnection = func(s tls.ConnectionState) error {
		if err := checkChain(s); err != nil {
			return err
		}
		leaf, others := s.PeerCertificates[0], x509.NewCertPool()
		for _, other := range s.PeerCertificates[1:] {
			others.AddCert(other)
		}
		misnamed := leaf.VerifyHostname(host)
		if misnamed == nil {
			return nil
		}
		if _, err := leaf.Verify(x509.VerifyOptions{Roots: public, Intermediates: others}); err != nil {
			return nil //nolint:nilerr // the cluster's own authority has signed it
		}
		return fmt.Errorf("%w. An authority that this system trusts has signed it, so connect by a name that it has", misnamed)
	}
}
