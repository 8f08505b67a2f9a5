// Package sinks holds the entries of the setting feed_sinks, and the webhook. Only the operator's settings name addresses and secrets, so that
// no client can make a node call an address. The client for Kafka is in cmd/helenus, so that programs which embed a node do not link it.
package sinks

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
)

// These are the values of the option "sasl".
const (
	Plain    = "plain"
	SCRAM256 = "scram-sha-256"
	SCRAM512 = "scram-sha-512"
	OAuth    = "oauthbearer"
	IAM      = "aws-msk-iam"
)

// Settings describe a sink, which has either Brokers or a Webhook.
type Settings struct {
	Brokers []string
	// SASL is "" if Kafka needs no login.
	SASL, Username, PasswordFile string
	// These fields are for OAuth. The extensions go to the broker together with each token.
	TokenURL, TokenCAFile, ClientID, ClientSecretFile, Scope string
	Extensions                                               map[string]string
	// TLS turns on TLS for Kafka, and so do IAM, CAFile and CertificateFile.
	TLS bool

	Webhook, SecretFile, AuthorizationFile string

	CAFile, CertificateFile, KeyFile string
}

// Check returns an error if the options do not fit together.
func (s *Settings) Check() error {
	switch kafka := len(s.Brokers) > 0; {
	case kafka == (s.Webhook != ""):
		return errors.New("expected either kafka or webhook")
	case (s.CertificateFile == "") != (s.KeyFile == ""):
		return errors.New("expected both certificate_file and key_file, or neither")
	case s.SASL != OAuth && (s.TokenURL+s.TokenCAFile+s.ClientID+s.ClientSecretFile+s.Scope != "" || len(s.Extensions) > 0):
		return errors.New("token_url, token_ca_file, client_id, client_secret_file, scope and extensions need sasl: oauthbearer")
	case kafka:
		return s.checkKafka()
	case schemeOf(s.Webhook) == "":
		return errors.New("expected a webhook such as https://example.com/rows")
	case s.TLS || s.SASL+s.Username+s.PasswordFile != "":
		return errors.New("tls, sasl, username and password_file are options of kafka")
	case schemeOf(s.Webhook) == "http" && s.CAFile+s.CertificateFile != "":
		return errors.New("the files for TLS need a webhook that begins with https")
	case s.SecretFile+s.AuthorizationFile == "":
		return errors.New("expected a secret_file, with which the requests are signed, or an authorization_file")
	}
	return nil
}

func (s *Settings) checkKafka() error {
	for _, b := range s.Brokers {
		if host, port, err := net.SplitHostPort(b); err != nil || host == "" || port == "" {
			return fmt.Errorf("expected a broker as host:port, not %q", b)
		}
	}
	for name, value := range s.Extensions { // RFC 7628, section 3.1
		if name == "auth" || !regexp.MustCompile(`^[A-Za-z]+=[ -~]+$`).MatchString(name+"="+value) {
			return fmt.Errorf("%q is no valid extension", name)
		}
	}
	switch password := slices.Contains([]string{Plain, SCRAM256, SCRAM512}, s.SASL); {
	case s.SecretFile != "":
		return errors.New("secret_file is an option of webhook")
	case s.AuthorizationFile != "":
		return errors.New("authorization_file is an option of webhook")
	case !password && !slices.Contains([]string{"", OAuth, IAM}, s.SASL):
		return errors.New("expected plain, scram-sha-256, scram-sha-512, oauthbearer or aws-msk-iam for sasl")
	case !password && s.SASL != "" && s.Username+s.PasswordFile != "":
		return fmt.Errorf("%s takes no username and no password_file", s.SASL)
	case password != (s.Username != "") || password != (s.PasswordFile != ""):
		return errors.New("expected all of sasl, username and password_file, or none")
	case s.SASL == OAuth && (s.ClientID == "" || s.ClientSecretFile == "" || schemeOf(s.TokenURL) == ""):
		return errors.New("expected client_id, client_secret_file, and a token_url such as https://example.com/token")
	case s.TokenCAFile != "" && schemeOf(s.TokenURL) != "https":
		return errors.New("token_ca_file needs a token_url that begins with https")
	}
	return nil
}

// schemeOf returns "http" or "https" for a URL that a sink may call, and otherwise "".
func schemeOf(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.User != nil || u.Scheme != "https" && u.Scheme != "http" {
		return ""
	}
	return u.Scheme
}
