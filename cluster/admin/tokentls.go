package admin

import "github.com/helenusdb/helenus/cql/certs"

// UpgradeTokenTLS is the value of the HTTP header Upgrade on a port that speaks TLS with TokenCertificates. It differs from UpgradeTLS,
// because the tools of version 0.4.0 would look for an authority that has signed the certificate.
const UpgradeTokenTLS = "Helenus-Token-TLS/1.3"

// TokenCertificates returns the certificate that an endpoint derives from its token, if it has none of its own. A client derives the
// same, and so knows that the endpoint has the token before it sends anything.
func TokenCertificates(token string) (*certs.Store, error) {
	o, err := certs.FromSecret("admin token " + token) // the key differs from that of the nodes, even if one file serves for both
	if err != nil {
		return nil, err
	}
	o.ClientAuth = "false" // callers send the token or a login
	return certs.New(o)
}
