// Package crypt encrypts and authenticates a node's files. Its FS lies directly above the disk, so all other packages see plain bytes and
// plain sizes. This package's DESIGN.md describes the files byte by byte, and storage/DESIGN.md gives the reasons.
//
// Each file describes itself: a header names its key, and blocks of AES-256-GCM follow. So there is no registry that could be lost, and
// a file can be linked, renamed or copied by any tool. Plain and encrypted files can lie side by side.
//
// Of the other storage packages, this package may import only storage/vfs.
package crypt

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
)

// magic begins every encrypted file. Its first two bytes would be an empty partition key in a plain Data.db, and no table has such a key.
// So a client cannot make a plain file look encrypted.
const magic = "\x00\x00HELENUS-AESGCM"

// The header fills one sector, so that the blocks of an appended file are sectors too. It holds two equal copies of its fields, because
// one flipped bit would otherwise cost the whole file. These constants give the sizes, and the offsets within a copy.
const (
	headerSize = 512
	copySize   = headerSize / 2
	versionAt  = len(magic)
	shiftAt    = versionAt + 1
	saltAt     = shiftAt + 1
	lengthsAt  = saltAt + keySize
	textsAt    = lengthsAt + 2
	checksumAt = copySize - 4

	headerVersion = 1
	keySize       = 32
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// header is the decoded beginning of an encrypted file.
type header struct {
	layout layout
	salt   [keySize]byte
	wrappedKey
	// damaged is true if neither copy of the fields is sound. Only the layout is set then, and it is a guess.
	damaged bool
}

// newHeader returns the header of a new file, with a fresh salt.
func newHeader(l layout, key wrappedKey) *header {
	h := &header{layout: l, wrappedKey: key}
	_, _ = rand.Read(h.salt[:]) // it never fails
	return h
}

// encode returns the header as it is stored.
func (h *header) encode() []byte {
	b := append(make([]byte, 0, headerSize), h.fixedFields()...)
	b = append(append(b, h.salt[:]...), byte(len(h.name)), byte(len(h.wrapped)))
	b = append(append(b, h.name...), h.wrapped...)[:checksumAt]
	b = binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
	return append(b, b...)
}

func (h *header) fixedFields() []byte { return append([]byte(magic), headerVersion, byte(h.layout)) }

// cipher derives the key of the file from a data key. The layout goes into the key, so that a changed layout fails every block.
func (h *header) cipher(dataKey []byte) (cipher.AEAD, error) {
	return deriveCipher(dataKey, h.salt[:], string(h.fixedFields()))
}

// deriveCipher returns AES-256-GCM with random nonces, under a key that HKDF derives.
func deriveCipher(secret, salt []byte, purpose string) (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, secret, salt, purpose, keySize)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// readHeader returns the header of the file with the given name, or nil if the file is plain. The keys may be nil.
func readHeader(f io.ReaderAt, name string, keys *Keyring) (*header, error) {
	b := make([]byte, headerSize)
	n, err := f.ReadAt(b, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	guess := roleOf(name).layout()
	if n < len(magic) || !hasMagic(b, guess) {
		return secondCopy(b[:n], name, keys), nil
	}
	for one := range slices.Chunk(b, copySize) {
		if h, err := parseCopy(one, name); n == headerSize && (h != nil || err != nil) {
			return h, err
		}
	}
	return &header{layout: guess, damaged: true}, nil
}

// parseCopy decodes one copy of a header's fields. It returns nil if the checksum is wrong.
func parseCopy(one []byte, name string) (*header, error) {
	if binary.BigEndian.Uint32(one[checksumAt:]) != crc32.Checksum(one[:checksumAt], castagnoli) {
		return nil, nil
	}
	h, names, wraps := &header{layout: layout(one[shiftAt])}, int(one[lengthsAt]), int(one[lengthsAt+1])
	if one[versionAt] != headerVersion || h.layout != sectors && h.layout != pages || textsAt+names+wraps > checksumAt {
		return nil, fmt.Errorf("%s was encrypted by a newer Helenus and was not changed: use that version or a later one", name)
	}
	h.salt, h.name, h.wrapped = [keySize]byte(one[saltAt:]), string(one[textsAt:][:names]), string(one[textsAt+names:][:wraps])
	return h, nil
}

// secondCopy returns the header of a file whose first bytes are damaged, or nil if the file is plain. A client can put the likeness of a
// second copy into a plain file. So the copy counts only if one of the keys has wrapped its data key, which no client can bring about.
func secondCopy(b []byte, name string, keys *Keyring) *header {
	if keys == nil || len(b) < headerSize || string(b[copySize:][:len(magic)]) != magic {
		return nil
	}
	if h, _ := parseCopy(b[copySize:], name); h != nil { // a client may have chosen an unknown version too
		if _, err := keys.unwrap(name, h.wrappedKey); err == nil {
			return h
		}
	}
	return nil
}

// hasMagic reports whether a file begins as an encrypted one. A few wrong bytes are forgiven. In an SSTable only one is, and not among the
// two zeros, because a client can choose nearly all of the first bytes of a plain SSTable, but none of the first bytes of another file.
func hasMagic(b []byte, l layout) bool {
	const forgiven = 4
	wrong := 0
	for i := range len(magic) {
		if b[i] != magic[i] {
			wrong++
		}
	}
	return wrong <= 1 && b[0]|b[1] == 0 || l == sectors && wrong <= forgiven
}
