package connect

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cql/certs"
)

// AnyHostUsage describes the flag that leaves out the check of the host's name.
const AnyHostUsage = "accept a certificate of that authority which does not name the host, as cqlsh does"

// TLSFlags say how a tool encrypts its CQL connections. They offer the choices of the section [ssl] in cqlshrc.
type TLSFlags struct {
	ca, certificate, key   string
	ssl, anyHost, insecure bool
}

// Add gives a command the flags.
func (t *TLSFlags) Add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&t.ssl, "ssl", false, "use TLS, and trust the system's certificates")
	f.StringVar(&t.ca, "tls-ca", "", "use TLS, and trust the certificates in this PEM file")
	f.BoolVar(&t.anyHost, "tls-any-host", false, "with --tls-ca, "+AnyHostUsage)
	f.BoolVar(&t.insecure, "tls-insecure", false, "use TLS, and do not check the server's certificate")
	f.StringVar(&t.certificate, "tls-cert", "", "use TLS, with the client's certificate in this PEM file")
	f.StringVar(&t.key, "tls-key", "", "PEM file with its key (default: the same file)")
}

// Config reads the files that the flags name. It returns nil if no flag asks for TLS.
func (t *TLSFlags) Config(cmd *cobra.Command) (c *tls.Config, err error) {
	switch {
	case t.key != "" && t.certificate == "", t.anyHost && t.ca == "", t.insecure && t.ca != "":
		return nil, cli.Usage(cmd, errors.New("--tls-key needs --tls-cert, --tls-any-host needs --tls-ca, and --tls-insecure excludes --tls-ca"))
	case !t.ssl && !t.insecure && t.ca+t.certificate == "":
		return nil, nil
	}
	c = &tls.Config{InsecureSkipVerify: t.insecure}
	if t.ca != "" {
		if c.RootCAs, err = certs.ReadRoots(t.ca); err == nil && t.anyHost {
			certs.AcceptAnyHost(c)
		}
	}
	if err != nil || t.certificate == "" {
		return c, err
	}
	certificate, certificateErr := certs.ReadPEM(t.certificate)
	key, keyErr := certs.ReadPEM(cmp.Or(t.key, t.certificate))
	pair, err := tls.X509KeyPair(certificate, key)
	c.Certificates = []tls.Certificate{pair}
	return c, cmp.Or(certificateErr, keyErr, err)
}

// AdviseTLS names the flags that help if a command has failed because a certificate does not name its host.
func AdviseTLS(err error) error {
	if _, ok := errors.AsType[x509.HostnameError](err); ok {
		return fmt.Errorf("%w\nTo check only who has signed the certificate, as cqlsh does, give --tls-ca and --tls-any-host", err)
	}
	return err
}
