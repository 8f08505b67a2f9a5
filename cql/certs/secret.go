package certs

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"time"
)

// FromSecret returns TLS options under which the nodes that know the given secret trust each other, and nobody else. Each node derives the
// same key from the secret and signs the same certificate. Anybody who connects learns the public key and can test guesses against it, so
// the secret must be random.
func FromSecret(secret string) (Options, error) {
	seed, err := hkdf.Key(sha256.New, []byte(secret), nil, "helenus internode key 1", ed25519.SeedSize)
	if err != nil {
		return Options{}, err
	}
	key := ed25519.NewKeyFromSeed(seed)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "helenus internode"}, SubjectKeyId: []byte{1},
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // RFC 5280: it does not expire
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return Options{}, err
	}
	public := appendPEM(nil, "CERTIFICATE", der)
	both, err := appendKey(public, key)
	return Options{Keystore: string(both), Truststore: string(public), ClientAuth: "true", AcceptedProtocols: []string{"TLSv1.3"}}, err
}
