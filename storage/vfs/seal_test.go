package vfs

import (
	"bytes"
	"encoding/json"
	"testing"
)

// TestSeal checks that no flipped bit and no cut makes sealed JSON read as other JSON, and that a parser which knows no
// seals reads it.
func TestSeal(t *testing.T) {
	const text = `{"beat":1234567}`
	sealed := Seal([]byte(text))
	if got, err := Unseal(sealed); string(got) != text || err != nil || !json.Valid(sealed) {
		t.Fatalf("%q gives %q, %v", sealed, got, err)
	}
	if got, err := Unseal([]byte(text)); string(got) != text || err != nil {
		t.Errorf("without a seal: %q, %v", got, err)
	}
	for bit := range 8 * len(sealed) {
		flipped := bytes.Clone(sealed)
		flipped[bit/8] ^= 1 << (bit % 8)
		for _, bad := range [][]byte{flipped, sealed[:bit/8]} {
			if got, err := Unseal(bad); err == nil && json.Valid(got) && string(bytes.TrimSpace(got)) != text {
				t.Errorf("%q is believed", bad)
			}
		}
	}
}
