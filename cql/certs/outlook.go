package certs

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"time"
)

// A certificate ends soon in the last quarter of its life, because the usual tools have renewed it by then. That time is at most
// longestNotice. It is at least shortestNotice, unless a renewal has shown that something replaces the node's short-lived certificates.
const shortestNotice, longestNotice = 48 * time.Hour, 14 * 24 * time.Hour

// first returns the node's own certificate that expires first.
func (t *Store) first() *x509.Certificate {
	now := t.now.Load()
	if now.outbound.Leaf.NotAfter.Before(now.own.Leaf.NotAfter) {
		return now.outbound.Leaf
	}
	return now.own.Leaf
}

// Expires returns the earliest expiry of the node's own certificates.
func (t *Store) Expires() time.Time { return t.first().NotAfter }

// Ending returns a clause for the operator if one of the node's own certificates expires soon or has expired, and otherwise "".
func (t *Store) Ending(now time.Time) string {
	c := t.first()
	notice := min(c.NotAfter.Sub(c.NotBefore)/4, longestNotice)
	if !t.renewed.Load() {
		notice = max(notice, shortestNotice)
	}
	if c.NotAfter.Sub(now) > notice {
		return ""
	}
	return fmt.Sprintf("the certificate of %s expires at %s", t.o.Block, c.NotAfter.UTC().Format(time.RFC3339))
}

// Distrusted returns an error if the node's own truststore is meant to accept the node's certificates, and does not. The peers are then likely
// to refuse them too. A truststore that has never had them or their issuer proves nothing, because it may list only the peers.
func (t *Store) Distrusted() error {
	if !t.selfTrusted.Load() {
		return nil
	}
	if err := t.verifyOwn(); err != nil {
		return fmt.Errorf("the truststore of %s does not accept the node's own certificate, so other nodes may refuse its next connection: %w", t.o.Block, err)
	}
	return nil
}

// hasIssuer reports whether an authority of the truststore has signed the node's chain, even with an algorithm that Verify refuses.
func (c *credentials) hasIssuer() bool {
	for _, der := range slices.Concat(c.own.Certificate, c.outbound.Certificate) {
		own, err := x509.ParseCertificate(der)
		hasSigned := func(a *x509.Certificate) bool {
			return bytes.Equal(a.RawSubject, own.RawIssuer) && a.CheckSignature(own.SignatureAlgorithm, own.RawTBSCertificate, own.Signature) == nil
		}
		if err == nil && slices.ContainsFunc(c.authorities, hasSigned) {
			return true
		}
	}
	return false
}

// verifyOwn checks the node's certificates as a peer with the same truststore would.
func (t *Store) verifyOwn() error {
	now := t.now.Load()
	for _, own := range []tls.Certificate{now.own, now.outbound} {
		var shown tls.ConnectionState
		for _, der := range own.Certificate {
			c, err := x509.ParseCertificate(der)
			if err != nil {
				return err
			}
			shown.PeerCertificates = append(shown.PeerCertificates, c)
		}
		if err := t.Verify(shown); err != nil {
			return err
		}
	}
	return nil
}
