package auth

import "crypto/x509"

// CertificateLogin finds a client's role from the SPIFFE id in the client's certificate. TLS must already have verified the certificate.
// The callback "lookup" returns the role that an identity maps to, or an empty name if there is none. Source:
// org.apache.cassandra.auth.MutualTlsAuthenticator.
func CertificateLogin(chain []*x509.Certificate, lookup func(identity string) (name string, r Role, err error)) (string, error) {
	if len(chain) == 0 {
		return "", credentials("No certificate present on connection")
	}
	for _, uri := range chain[0].URIs {
		if uri.Scheme != "spiffe" {
			continue
		}
		name, role, err := lookup(uri.String())
		switch {
		case err != nil:
			return "", unchecked(err)
		case name == "":
			return "", credentials("Certificate identity '" + uri.String() + "' not authorized")
		case !role.CanLogin:
			return "", credentials(name + " is not permitted to log in")
		}
		return name, nil
	}
	return "", credentials("Unable to extract Spiffe from the certificate")
}
