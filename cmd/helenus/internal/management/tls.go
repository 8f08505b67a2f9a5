package management

import (
	"crypto/tls"

	"github.com/helenusdb/helenus/cql/certs"
)

// TLS returns a configuration that admits only clients whose certificate is signed by the given authority. The parameters are the paths of
// PEM files. The files are read again for each connection, so that renewed certificates take effect at once.
func TLS(authority, certificate, key string) (*tls.Config, error) {
	read := func(*tls.ClientHelloInfo) (*tls.Config, error) {
		roots, err := certs.ReadRoots(authority)
		if err != nil {
			return nil, err
		}
		own, err := tls.LoadX509KeyPair(certificate, key)
		return &tls.Config{Certificates: []tls.Certificate{own}, ClientCAs: roots, ClientAuth: tls.RequireAndVerifyClientCert, SessionTicketsDisabled: true}, err
	}
	_, err := read(nil)
	return &tls.Config{GetConfigForClient: read}, err
}
