package crypt

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"testing"
)

// FuzzHeader checks that a header which is accepted can be written again without loss. A fuzzer cannot guess a checksum, so the target
// corrects it on request.
func FuzzHeader(f *testing.F) {
	for _, l := range []layout{sectors, pages} {
		sound := (&header{layout: l, salt: [keySize]byte{1}, wrappedKey: wrappedKey{name: "key", wrapped: "a wrapped data key"}}).encode()
		f.Add(sound, true)
		f.Add(sound[:copySize], false)
	}
	f.Fuzz(func(t *testing.T, file []byte, correctChecksum bool) {
		if file = bytes.Clone(file); correctChecksum && len(file) >= copySize {
			binary.BigEndian.PutUint32(file[checksumAt:], crc32.Checksum(file[:checksumAt], castagnoli))
		}
		for _, name := range []string{journal, table} {
			h, err := readHeader(bytes.NewReader(file), name, nil)
			if err != nil || h == nil || h.damaged {
				continue
			}
			if again, err := readHeader(bytes.NewReader(h.encode()), name, nil); err != nil || again == nil || *again != *h {
				t.Errorf("%s: the header %+v comes back as %+v, %v", name, h, again, err)
			}
		}
	})
}

// TestRowsThatLookLikeHeader checks that a plain Data.db stays plain if its first partition key imitates both copies of a header.
func TestRowsThatLookLikeHeader(t *testing.T) {
	keys := must(Writing(secret("a")))
	file := newHeader(pages, wrappedKey{keys.KeyName(), "a guess"}).encode()
	file[0] = 2 // the length of the partition key
	if h, err := readHeader(bytes.NewReader(file), table, keys); h != nil || err != nil {
		t.Errorf("the file has the header %+v, %v", h, err)
	}
}
