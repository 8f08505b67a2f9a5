package cqlsh

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/helenusdb/helenus/cql/certs"
)

func TestPublicCertificateNamesItsHost(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler()) // its certificate names example.com
	defer server.Close()
	signer, nobody := x509.NewCertPool(), x509.NewCertPool()
	signer.AddCert(server.Certificate())
	for _, c := range []struct {
		host             string
		certfile, public *x509.CertPool
		accepted         bool
	}{
		{"example.com", signer, signer, true},
		{"db.example.org", signer, signer, false},
		{"10.0.0.1", signer, signer, false},
		{"127.0.0.9", signer, signer, true},
		{"db.example.org", signer, nobody, true},
		{"example.com", nobody, signer, false},
	} {
		config := &tls.Config{RootCAs: c.certfile}
		certs.AcceptAnyHost(config)
		checkPublicName(config, c.host, c.public)
		err := config.VerifyConnection(tls.ConnectionState{PeerCertificates: []*x509.Certificate{server.Certificate()}})
		if (err == nil) != c.accepted {
			t.Errorf("%s, signed in public: %t: %v", c.host, c.public == signer, err)
		}
	}
}
