package sinks

import (
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"unicode"

	"github.com/helenusdb/helenus/cluster/instance/secret"
	"github.com/helenusdb/helenus/cql/certs"
)

// Access holds the content of a sink's files.
type Access struct {
	// TLS is nil if the settings ask for no TLS, and name no file for it. TokenTLS is nil without a TokenCAFile.
	TLS, TokenTLS *tls.Config
	// Secret is the password or the client's secret for Kafka, or the key of a webhook's signatures.
	Secret string
	// Authorization is the value of a webhook's header of that name, or "".
	Authorization string
	// digests identifies the contents of the files for TLS.
	digests [4][sha256.Size]byte
}

// Files follows the files of a sink, which may be replaced while a connection is open. It is safe for concurrent use.
type Files struct {
	settings *Settings
	last     atomic.Pointer[reading]
}

// reading has the last content that could be read, and a warning if a later attempt has failed.
type reading struct {
	Access
	warning string
}

// Open reads the files of a sink for the first time.
func (s *Settings) Open() (*Files, error) {
	a, err := s.read(Access{})
	if err != nil {
		return nil, err
	}
	f := &Files{settings: s}
	f.last.Store(&reading{Access: a})
	return f, nil
}

// Read reads the files again. If that fails, as between the replacements of a certificate and of its key, it returns their former content.
// Access.TLS stays the same pointer until a file for TLS changes.
func (f *Files) Read() Access {
	next := reading{Access: f.last.Load().Access}
	if a, err := f.settings.read(next.Access); err != nil {
		next.warning = fmt.Sprintf("The sink goes on with its former secrets until you correct this: %v", err)
	} else {
		next.Access = a
	}
	f.last.Store(&next)
	return next.Access
}

// Warning says why the last Read has returned the former content, or is "".
func (f *Files) Warning() string { return f.last.Load().warning }

// minSecret is the least length of a webhook's secret.
const minSecret = 16

// read returns the content of the files. It parses the files for TLS only if they differ from those in "former".
func (s *Settings) read(former Access) (a Access, err error) {
	text := func(file, name string, least int) string {
		content, failure := secret.Read(file, secret.Kind{Name: name, MinBytes: least, Text: true})
		err = errors.Join(err, failure)
		return content
	}
	// Check allows only one of these three files.
	a.Secret = text(s.SecretFile, "webhook's secret", minSecret) + text(s.PasswordFile, "password for Kafka", 1) + text(s.ClientSecretFile, "client's secret", 1)
	if a.Authorization = text(s.AuthorizationFile, "webhook's authorization", 1); strings.ContainsFunc(a.Authorization, unicode.IsControl) {
		return a, fmt.Errorf("%s: expected one line, such as Bearer TOKEN", s.AuthorizationFile)
	}
	for i, file := range []string{s.CAFile, s.CertificateFile, s.KeyFile, s.TokenCAFile} {
		var content []byte
		if file != "" && err == nil {
			content, err = os.ReadFile(file)
		}
		a.digests[i] = sha256.Sum256(content)
	}
	if a.TLS, a.TokenTLS = former.TLS, former.TokenTLS; err != nil || a.digests == former.digests {
		return a, err
	}
	if s.TLS || s.SASL == IAM || s.CAFile+s.CertificateFile != "" {
		a.TLS, err = readTLS(s.CAFile, s.CertificateFile, s.KeyFile)
	}
	if err == nil && s.TokenCAFile != "" {
		a.TokenTLS, err = readTLS(s.TokenCAFile, "", "")
	}
	return a, err
}

// readTLS returns the TLS settings of a client. Each file's name may be "".
func readTLS(authority, certificate, key string) (c *tls.Config, err error) {
	if c = (&tls.Config{MinVersion: tls.VersionTLS12}); authority != "" {
		c.RootCAs, err = certs.ReadRoots(authority)
	}
	if err == nil && certificate != "" {
		c.Certificates = make([]tls.Certificate, 1)
		c.Certificates[0], err = tls.LoadX509KeyPair(certificate, key)
	}
	return c, err
}
