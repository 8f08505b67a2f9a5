package loop

import (
	crand "crypto/rand"
	"math/rand/v2"
)

// NewRandom returns a generator seeded by the operating system.
func NewRandom() *rand.Rand {
	var seed [32]byte
	_, _ = crand.Read(seed[:]) // never fails
	return rand.New(rand.NewChaCha8(seed))
}
