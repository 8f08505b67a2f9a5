package certs

import (
	"bytes"
	"crypto/sha1"
	"crypto/subtle"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
)

var errJKSPassword = errors.New("the password is wrong, or the store is damaged")

// jksPassword is a password in UTF-16, the form in which Java hashes it. The keystore library handles only ASCII passwords. So the library
// only reads the entries, and this type verifies the checksum and decrypts the key. Source: sun.security.provider.JavaKeyStore,
// KeyProtector.
type jksPassword []byte

func newJKSPassword(text string) (p jksPassword) {
	for _, c := range utf16.Encode([]rune(text)) {
		p = binary.BigEndian.AppendUint16(p, c)
	}
	return p
}

func (p jksPassword) digest(parts ...[]byte) []byte {
	sum := sha1.Sum(slices.Concat([]byte(p), slices.Concat(parts...)))
	return sum[:]
}

// signs reports whether a store ends with the right checksum.
func (p jksPassword) signs(store []byte) bool {
	end := len(store) - sha1.Size
	return bytes.Equal(p.digest([]byte("Mighty Aphrodite"), store[:end]), store[end:])
}

// key searches the store for the private key with the given alias, and decrypts it. The key's entry begins with a tag, the alias, a time
// and a length, and the encrypted key follows.
func (p jksPassword) key(store []byte, alias string) ([]byte, error) {
	_, entry, _ := bytes.Cut(store, append(binary.BigEndian.AppendUint16([]byte{0, 0, 0, 1}, uint16(len(alias))), alias...))
	var info struct {
		Algorithm pkix.AlgorithmIdentifier
		Data      []byte // salt, key, checksum
	}
	if _, err := asn1.Unmarshal(entry[min(8+4, len(entry)):], &info); err != nil || len(info.Data) < 2*sha1.Size {
		return nil, errJKSPassword
	}
	end := len(info.Data) - sha1.Size
	pad, key := info.Data[:sha1.Size], slices.Clone(info.Data[sha1.Size:end])
	for part := range slices.Chunk(key, sha1.Size) {
		pad = p.digest(pad)
		subtle.XORBytes(part, part, pad)
	}
	if !bytes.Equal(p.digest(key), info.Data[end:]) {
		return nil, errJKSPassword
	}
	return key, nil
}

// fromJKS converts a JKS store to PEM. If withKey is set, it returns a private key and its chain, and takes the key whose alias sorts
// first. Otherwise it returns the trusted certificates. As in Java, a key's own certificate counts as trusted, but its issuers do not.
func fromJKS(data []byte, password string, withKey bool) (text []byte, err error) {
	store, secret := keystore.New(keystore.WithOrderedAliases(), keystore.WithCaseExactAliases()), newJKSPassword(password)
	if err := store.Load(bytes.NewReader(data), nil); err != nil && !strings.Contains(err.Error(), "invalid digest") {
		return nil, err
	}
	// Without a password Java reads a truststore and skips its checksum.
	if (withKey || password != "") && !secret.signs(data) {
		return nil, errJKSPassword
	}
	for _, alias := range store.Aliases() {
		chain, _ := store.GetPrivateKeyEntryCertificateChain(alias) // empty for other entries
		switch {
		case len(chain) > 0 && withKey:
			for _, c := range chain {
				text = appendPEM(text, "CERTIFICATE", c.Content)
			}
			key, err := secret.key(data, alias)
			return appendPEM(text, "PRIVATE KEY", key), err
		case len(chain) > 0:
			text = appendPEM(text, "CERTIFICATE", chain[0].Content)
		case !withKey:
			entry, err := store.GetTrustedCertificateEntry(alias)
			if err != nil {
				return nil, err
			}
			text = appendPEM(text, "CERTIFICATE", entry.Certificate.Content)
		}
	}
	if withKey {
		return nil, errors.New("the store has no private key")
	}
	return text, nil
}
