// Package sinks holds the entries of the setting feed_sinks, and the webhook. Only the operator's settings name addresses and secrets, so that
// no client can make a node call an address. The client for Kafka is in cmd/helenus, so that programs which embed a node do not link it.
package sinks

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"

	"github.com/helenusdb/helenus/cluster/instance/secret"
	"github.com/helenusdb/helenus/cql/certs"
)

// Settings describe a sink, which has either Brokers or a Webhook.
type Settings struct {
	Brokers []string
	// SASL is "", "plain", "scram-sha-256" or "scram-sha-512".
	SASL, Username, PasswordFile string
	// TLS turns on TLS for Kafka, and so does each of the files for TLS.
	TLS bool

	Webhook, SecretFile string

	CAFile, CertificateFile, KeyFile string
}

// Check returns an error if the options do not fit together.
func (s *Settings) Check() error {
	u, err := url.Parse(s.Webhook)
	switch kafka := len(s.Brokers) > 0; {
	case kafka == (s.Webhook != ""):
		return errors.New("expected either kafka or webhook")
	case (s.CertificateFile == "") != (s.KeyFile == ""):
		return errors.New("expected both certificate_file and key_file, or neither")
	case kafka:
		return s.checkKafka()
	case err != nil || u.Host == "" || u.User != nil || u.Scheme != "https" && u.Scheme != "http":
		return errors.New("expected a webhook such as https://example.com/rows")
	case s.TLS || s.SASL+s.Username+s.PasswordFile != "":
		return errors.New("tls, sasl, username and password_file are options of kafka")
	case u.Scheme == "http" && s.CAFile+s.CertificateFile != "":
		return errors.New("the files for TLS need a webhook that begins with https")
	case s.SecretFile == "":
		return errors.New("expected a secret_file, with which the requests are signed")
	}
	return nil
}

func (s *Settings) checkKafka() error {
	for _, b := range s.Brokers {
		if host, port, err := net.SplitHostPort(b); err != nil || host == "" || port == "" {
			return fmt.Errorf("expected a broker as host:port, not %q", b)
		}
	}
	switch {
	case s.SecretFile != "":
		return errors.New("secret_file is an option of webhook")
	case !slices.Contains([]string{"", "plain", "scram-sha-256", "scram-sha-512"}, s.SASL):
		return errors.New("expected plain, scram-sha-256 or scram-sha-512 for sasl")
	case (s.SASL == "") != (s.Username == "") || (s.SASL == "") != (s.PasswordFile == ""):
		return errors.New("expected all of sasl, username and password_file, or none")
	}
	return nil
}

// Access holds the content of a sink's files.
type Access struct {
	// TLS is nil if the settings ask for no TLS, and name no file for it.
	TLS *tls.Config
	// Secret is the password for Kafka, or the key of a webhook's signatures.
	Secret string
}

// minSecret is the least length of a webhook's secret.
const minSecret = 16

// Read reads the files of a sink. A sink reads them for each connection, so that they can be replaced while the node runs.
func (s *Settings) Read() (a Access, err error) {
	if s.Webhook != "" {
		a.Secret, err = secret.Read(s.SecretFile, secret.Kind{Name: "webhook's secret", MinBytes: minSecret, Text: true})
	} else {
		a.Secret, err = secret.Read(s.PasswordFile, secret.Kind{Name: "password for Kafka", MinBytes: 1, Text: true})
	}
	if err != nil || !s.TLS && s.CAFile+s.CertificateFile == "" {
		return a, err
	}
	a.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
	if s.CAFile != "" {
		a.TLS.RootCAs, err = certs.ReadRoots(s.CAFile)
	}
	if err == nil && s.CertificateFile != "" {
		a.TLS.Certificates = make([]tls.Certificate, 1)
		a.TLS.Certificates[0], err = tls.LoadX509KeyPair(s.CertificateFile, s.KeyFile)
	}
	return a, err
}
