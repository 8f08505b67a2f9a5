package nodetool

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql/certs"
	"github.com/helenusdb/helenus/internal/dialer"
	"github.com/helenusdb/helenus/internal/textfile"
)

// maxPasswords bounds a file of passwords, in bytes.
const maxPasswords = 64 << 10

// Access is what a client needs to be let into an admin endpoint.
type Access struct {
	// Password is the endpoint's token, or the password of the superuser whom the field User names.
	User, Password string
	// TLS makes the client refuse an endpoint that does not speak TLS. If it is false, the client still uses TLS when the endpoint offers
	// it.
	TLS bool
	// AnyHost accepts a certificate of the authorities that ReadFiles has read, whichever host it names.
	AnyHost bool
	roots   *x509.CertPool // nil means the system's certificate authorities
}

// ReadFiles reads the files at the paths "passwords" and "authorities", and skips a path that is empty. The file "passwords" holds the
// password, and is read only if a.Password is not set yet. The file "authorities" holds the trusted certificates, and giving it makes TLS
// required.
func (a *Access) ReadFiles(passwords, authorities string) (err error) {
	if passwords != "" && a.Password == "" {
		if a.Password, err = readPassword(passwords, a.User); err != nil {
			return err
		}
	}
	if authorities == "" && a.AnyHost {
		return errors.New("--tls-any-host needs --tls-ca")
	} else if authorities == "" {
		return nil
	}
	a.TLS = true
	a.roots, err = certs.ReadRoots(authorities)
	return err
}

// OwnTokenFile returns the token file of the node on this machine, as the variable HELENUS_ADMIN_TOKEN_FILE names it in the node's container.
// It returns "" if the caller logs in as a user, or calls another machine, which must not get that token unasked.
func (a *Access) OwnTokenFile(addresses ...string) string {
	if a.User != "" || slices.ContainsFunc(addresses, func(address string) bool { return !isLocal(address) }) {
		return ""
	}
	return os.Getenv("HELENUS_ADMIN_TOKEN_FILE")
}

// guardsToken reports whether the client has a token that must not go to an address in clear.
func (a *Access) guardsToken(address string) bool {
	return a.Password != "" && a.User == "" && !isLocal(address)
}

// isLocal reports whether a host, which may have a port, is this machine's loopback.
func isLocal(address string) bool {
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	return address == "localhost" || net.ParseIP(address).IsLoopback()
}

// tlsConfig returns a configuration that verifies the node's certificate. On loopback it skips the verification unless a.TLS is set.
// Certificates seldom name a loopback address, and without a.TLS the client would accept a plain connection anyway.
func (a *Access) tlsConfig(address string) *tls.Config {
	c := &tls.Config{RootCAs: a.roots, InsecureSkipVerify: isLocal(address) && !a.TLS, MinVersion: tls.VersionTLS12}
	if a.AnyHost {
		certs.AcceptAnyHost(c)
	}
	return c
}

// dialWithToken connects to an endpoint with admin.RandomCertificates. A caller that logs in as a role does not have the token, and cannot
// check the endpoint. Its password is then hidden only from those who read the traffic without changing it.
func (a *Access) dialWithToken(ctx context.Context, network, address string) (net.Conn, error) {
	plain, err := dialer.Within(dialTime)(ctx, network, address)
	if err != nil {
		return nil, err
	}
	c := tls.Client(plain, &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS13}) // CheckToken does the check
	if err = c.SetDeadline(time.Now().Add(handshakeTime)); err == nil {
		err = c.HandshakeContext(ctx)
	}
	if err == nil && a.User == "" {
		err = admin.CheckToken(c, a.Password)
	}
	if err != nil {
		_ = c.Close() // the first error is the cause
		return nil, err
	}
	return c, c.SetDeadline(time.Time{})
}

// readPassword reads a password from a file. If the file holds a single word, that word is the password. Otherwise the password is the
// second word of the line that begins with the user's name.
func readPassword(file, user string) (string, error) {
	f, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(f, maxPasswords))
	if err == nil {
		b, err = textfile.Decode(b)
	}
	if err != nil {
		return "", err
	}
	if words := strings.Fields(string(b)); len(words) == 1 {
		return words[0], nil
	}
	for line := range strings.Lines(string(b)) {
		if words := strings.Fields(line); len(words) == 2 && words[0] == user {
			return words[1], nil
		}
	}
	return "", fmt.Errorf("%s has no line for user %q", file, user)
}
