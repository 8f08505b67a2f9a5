package exec

import (
	"crypto/aes"
	"crypto/cipher"

	"github.com/helenusdb/helenus/cql/schema"
)

// A paging state holds a primary key. A client could read a masked key from the state, or forge states to test which keys exist. So the
// state is encrypted if any column of the primary key is masked for the client.

func cipherOf(m *schema.Mask) cipher.AEAD {
	block, _ := aes.NewCipher(m.Secret[:]) // the length is valid
	c, _ := cipher.NewGCMWithRandomNonce(block)
	return c
}

// sealPage encrypts a paging state with the secret of the mask m. It returns the state unchanged if the state or m is nil.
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
