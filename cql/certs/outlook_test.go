package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"testing"
	"time"
)

func TestEnding(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Unix(1e9, 0)
	for _, c := range []struct {
		life, left      time.Duration
		renewed, ending bool
	}{
		{90 * day, 29 * day, false, false},
		{90 * day, 13 * day, true, true},
		{3650 * day, 15 * day, false, false},
		{day, day, false, true},
		{day, day / 3, true, false},
		{day, day / 5, true, true},
		{day, -day, true, true},
	} {
		own := tls.Certificate{Leaf: &x509.Certificate{NotBefore: now.Add(c.left - c.life), NotAfter: now.Add(c.left)}}
		var s Store
		s.now.Store(&credentials{own: own, outbound: own})
		s.renewed.Store(c.renewed)
		if text := s.Ending(now); text != "" != c.ending {
			t.Errorf("%+v: %q", c, text)
		}
	}
}

// TestTruststoreOfPeersOnly checks that a node which has never trusted its own certificate is not suspected.
func TestTruststoreOfPeersOnly(t *testing.T) {
	own, err := FromSecret("own")
	if err != nil {
		t.Fatal(err)
	}
	peer, err := FromSecret("peer")
	if err != nil {
		t.Fatal(err)
	}
	own.Truststore, own.Dials = peer.Truststore, true
	if s, err := New(own); err != nil || s.Distrusted() != nil {
		t.Errorf("%v, or the node distrusts itself", err)
	}
}

func TestIssuerThatVerifyRefuses(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	sign := func(c, by *x509.Certificate) []byte {
		c.SerialNumber, c.NotAfter = big.NewInt(1), time.Now().Add(time.Hour)
		der, err := x509.CreateCertificate(rand.Reader, c, by, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		return appendPEM(nil, "CERTIFICATE", der)
	}
	for _, c := range []struct {
		algorithm            x509.SignatureAlgorithm
		isAuthority, refused bool
	}{{x509.ECDSAWithSHA256, true, false}, {x509.ECDSAWithSHA1, true, true}, {x509.ECDSAWithSHA256, false, true}} {
		issuer := &x509.Certificate{Subject: pkix.Name{CommonName: "issuer"}, IsCA: c.isAuthority, BasicConstraintsValid: true}
		own, err := appendKey(sign(&x509.Certificate{Subject: pkix.Name{CommonName: "node"}, SignatureAlgorithm: c.algorithm}, issuer), key)
		if err != nil {
			t.Fatal(err)
		}
		s, err := New(Options{Keystore: string(own), Truststore: string(sign(issuer, issuer)), ClientAuth: "true", Dials: true})
		if err != nil || (s.Distrusted() != nil) != c.refused {
			t.Errorf("%+v: %v, or the wrong verdict", c, err)
		}
	}
}
