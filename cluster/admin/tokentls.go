package admin

import (
	"bufio"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/certs"
)

// An endpoint with a token and without a certificate of its own speaks TLS with a random one. Each connection begins with a request in which
// first the client and then the endpoint prove that they know the token. So a stranger who connects gets nothing to test guesses against.

// UpgradeTokenTLS is the value of the HTTP header Upgrade on a port that speaks TLS with RandomCertificates. It differs from UpgradeTLS,
// because the tools of version 0.4.0 would look for an authority that has signed the certificate.
const UpgradeTokenTLS = "Helenus-Token-TLS/1.3"

// proofHeader carries a result of tokenProof, in a request and in its answer.
const proofHeader = "Helenus-Token-Proof"

// ErrOtherToken is returned by CheckToken if the endpoint has not proved to know the token.
var ErrOtherToken error = &operations.Error{Kind: operations.KindDenied, Message: "the admin endpoint requires its token: the given password is not that token, and was not sent"}

// RandomCertificates returns a new certificate for an endpoint that has a token.
func RandomCertificates() (*certs.Store, error) {
	o, err := certs.FromSecret(rand.Text())
	if err != nil {
		return nil, err
	}
	o.ClientAuth = "false" // callers send the token or a login
	return certs.New(o)
}

// tokenProof returns the text by which one side of a connection shows that it knows the token. It is worthless on any other connection.
func tokenProof(s tls.ConnectionState, side, token string) (string, error) {
	binding, err := s.ExportKeyingMaterial("EXPORTER-helenus-admin-token", []byte(side), sha256.Size)
	if err != nil {
		return "", err
	}
	mac := hmac.New(sha256.New, []byte(token))
	mac.Write(binding)
	return hex.EncodeToString(mac.Sum(nil)), nil
}

func hasProof(h http.Header, s tls.ConnectionState, side, token string) bool {
	want, err := tokenProof(s, side, token)
	return err == nil && hmac.Equal([]byte(h.Get(proofHeader)), []byte(want))
}

// CheckToken finds out whether the endpoint at the other end of a new connection knows the token, without sending it.
func CheckToken(c *tls.Conn, token string) error {
	proof, err := tokenProof(c.ConnectionState(), "client", token)
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(c, "HEAD /v1/ HTTP/1.1\r\nHost: localhost\r\n%s: %s\r\n\r\n", proofHeader, proof); err != nil {
		return err
	}
	answer, err := http.ReadResponse(bufio.NewReader(io.LimitReader(c, maxBody)), &http.Request{Method: http.MethodHead})
	if err != nil {
		return err
	}
	if !hasProof(answer.Header, c.ConnectionState(), "endpoint", token) {
		return ErrOtherToken
	}
	return answer.Body.Close()
}

// serveProof answers the request of CheckToken, if it has the right proof. It reports whether it did.
func (s *Server) serveProof(w http.ResponseWriter, r *http.Request) bool {
	who, known := r.Context().Value(callerKey{}).(*caller)
	if !s.opts.TokenTLS || !known || !who.encrypted() || !hasProof(r.Header, who.state(), "client", s.opts.Token) {
		return false
	}
	proof, err := tokenProof(who.state(), "endpoint", s.opts.Token)
	w.Header().Set(proofHeader, proof)
	return err == nil
}
