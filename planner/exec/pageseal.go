package exec

import (
	"crypto/aes"
	"crypto/cipher"

	"github.com/helenusdb/helenus/cql/schema"
)

// A paging state holds a primary key, and a made-up one would test keys. So it is encrypted for a client who sees a part
// of the key only masked.

func cipherOf(m *schema.Mask) cipher.AEAD {
	block, _ := aes.NewCipher(m.Secret[:]) // the length is valid
	c, _ := cipher.NewGCMWithRandomNonce(block)
	return c
}

// sealPage encrypts a state, unless it or m is nil.
func sealPage(state []byte, m *schema.Mask) []byte {
	if m == nil || state == nil {
		return state
	}
	return cipherOf(m).Seal(nil, nil, state, nil)
}

// openPage is the inverse of sealPage. It returns nil for a state that was not sealed with m.
func openPage(state []byte, m *schema.Mask) []byte {
	if m == nil {
		return state
	}
	plain, _ := cipherOf(m).Open(nil, nil, state, nil)
	return plain
}
