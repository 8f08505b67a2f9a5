package certs

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"

	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"
)

// These are the first bytes of a keystore in each binary format. Like Java, the node detects the format from the content and ignores the
// setting store_type.
const (
	magicJKS    = "\xfe\xed\xfe\xed"
	magicJCEKS  = "\xce\xce\xce\xce"
	magicPKCS12 = "\x30"
)

// toPEM converts a store to PEM text that needs no password. If withKey is set, it extracts the private key and its chain, and otherwise
// the trusted certificates. The parameter "name" is the file name that error messages show.
func toPEM(name string, data []byte, password string, withKey bool) (text []byte, err error) {
	defer func() {
		// The keystore libraries do not check all lengths, and can panic on a damaged file.
		if recover() != nil {
			text, err = nil, errors.New("the store is damaged")
		}
	}()
	blocks, damage := tidyPEM(data)
	switch {
	case bytes.HasPrefix(data, []byte(magicJKS)):
		text, err = fromJKS(data, password, withKey)
	case bytes.HasPrefix(data, []byte(magicJCEKS)):
		err = errors.New("the format JCEKS is not supported")
	case damage == nil && withKey:
		return decryptPEM(blocks, password)
	case damage == nil:
		return blocks, nil
	case !errors.Is(damage, errNoPEM):
		return nil, damage
	case bytes.HasPrefix(data, []byte(magicPKCS12)):
		text, err = fromPKCS12(data, password, withKey)
	default:
		return nil, fmt.Errorf("%s is not a PEM, PKCS12 or JKS file", name)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w. If the password is right, convert the store: "+
			"keytool -importkeystore -srckeystore %[1]s -destkeystore store.p12 -deststoretype PKCS12", name, err)
	}
	return text, nil
}

func appendPEM(text []byte, kind string, der []byte) []byte {
	return append(text, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})...)
}

func appendKey(text []byte, key any) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return appendPEM(text, "PRIVATE KEY", der), err
}

// fromPKCS12 converts a PKCS12 store to PEM. With withKey, it returns the private key and its chain. Otherwise it returns all certificates
// as trusted, even if the store also has a key.
func fromPKCS12(data []byte, password string, withKey bool) (text []byte, err error) {
	key, leaf, others, err := pkcs12.DecodeChain(data, password)
	list := append([]*x509.Certificate{leaf}, others...)
	switch {
	case err != nil && !withKey:
		list, err = pkcs12.DecodeTrustStore(data, password)
	case err == nil && withKey:
		list = chainOf(ownerOf(key, list), list)
		text, err = appendKey(nil, key)
	}
	if err != nil {
		return nil, err
	}
	for _, c := range list {
		text = appendPEM(text, "CERTIFICATE", c.Raw)
	}
	return text, nil
}

// ownerOf returns the certificate that belongs to the private key, or the first certificate if none does. A certificate's position in the
// list proves nothing, because keytool writes certificates in the order of their import.
func ownerOf(key any, list []*x509.Certificate) *x509.Certificate {
	signer, ok := key.(crypto.Signer)
	return list[max(0, slices.IndexFunc(list, func(c *x509.Certificate) bool {
		public, known := c.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
		return ok && known && public.Equal(signer.Public())
	}))]
}

// chainOf returns a certificate and its issuers in order. A store can also contain unrelated certificates.
func chainOf(leaf *x509.Certificate, others []*x509.Certificate) []*x509.Certificate {
	chain := []*x509.Certificate{leaf}
	for {
		i := slices.IndexFunc(others, func(c *x509.Certificate) bool {
			return bytes.Equal(c.RawSubject, chain[len(chain)-1].RawIssuer) && !slices.ContainsFunc(chain, c.Equal)
		})
		if i < 0 {
			return chain
		}
		chain = append(chain, others[i])
	}
}

// decryptPEM removes the password from a key in PKCS #8.
func decryptPEM(data []byte, password string) (text []byte, err error) {
	for b, rest := pem.Decode(data); b != nil; b, rest = pem.Decode(rest) {
		if b.Type != "ENCRYPTED PRIVATE KEY" && b.Headers["DEK-Info"] == "" {
			text = appendPEM(text, b.Type, b.Bytes)
			continue
		}
		key, err := pkcs8.ParsePKCS8PrivateKey(b.Bytes, []byte(password))
		if err != nil || password == "" {
			return nil, errors.New("the private key cannot be decrypted. If the password is right, convert the key: " +
				"openssl pkey -aes256 -in old.pem -out new.pem")
		}
		if text, err = appendKey(text, key); err != nil {
			return nil, err
		}
	}
	return text, nil
}
