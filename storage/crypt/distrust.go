package crypt

import (
	"bytes"
	"errors"
	"io"
	"path"
	"slices"
)

// A file without a header is not always one that the node has written as a plain file. The disk may have lost the header, or somebody may
// have put the file in the place of an encrypted one. This file has the rules by which such a file is read as damaged, and not believed.

// Distrust makes a plain file read like an encrypted one whose header is damaged, until the file is removed or replaced. The file must not
// be open.
func (f *FS) Distrust(name string) { f.distrusted.Store(path.Clean(name), true) }

// trust takes back Distrust for a name that gets new content.
func (f *FS) trust(name string) { f.distrusted.Delete(path.Clean(name)) }

// passDistrust makes the distrust of a renamed file follow it to its new name.
func (f *FS) passDistrust(from, to string) {
	if _, was := f.distrusted.LoadAndDelete(path.Clean(from)); was {
		f.Distrust(to)
	} else {
		f.trust(to)
	}
}

// header returns the header of an open file, or nil if the file is plain and may be believed.
func (f *FS) header(raw io.ReaderAt, name string) (*header, error) {
	h, err := readHeader(raw, name, f.Keys())
	if h != nil || err != nil {
		return h, err
	}
	_, damaged := f.distrusted.Load(path.Clean(name))
	if !damaged && isSegment(name) {
		damaged, err = hasBlocksWithoutHeader(raw)
	}
	if damaged {
		return &header{layout: roleOf(name).layout(), damaged: true}, nil
	}
	return nil, err
}

// hasBlocksWithoutHeader reports whether a file begins with sectors of zeros, and goes on with encrypted blocks. It serves a node that has
// plain and encrypted commit log segments side by side. The commit log cannot see what such a segment has lost.
func hasBlocksWithoutHeader(raw io.ReaderAt) (bool, error) {
	// A sector of random bytes has about 221 different values. Text and the heads of records have far fewer.
	const searched, differentIfRandom = 64 << 10, 190
	if headless, err := beginsWithZeros(raw); err != nil || !headless {
		return false, err
	}
	b := make([]byte, searched)
	n, err := raw.ReadAt(b, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return false, err
	}
	for sector := range slices.Chunk(b[:n], headerSize) {
		if !bytes.Equal(sector, hole[:len(sector)]) {
			slices.Sort(sector)
			return len(slices.Compact(sector)) >= differentIfRandom, nil
		}
	}
	return false, nil
}

// beginsWithZeros reports whether the first sector of a file has nothing but zeros, as after a power cut or a fault of the disk.
func beginsWithZeros(raw io.ReaderAt) (bool, error) {
	b := make([]byte, headerSize)
	n, err := raw.ReadAt(b, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return false, err
	}
	return bytes.Equal(b[:n], hole[:n]), nil
}

// Headless reports whether a file begins with a sector of zeros. Such a file may have been an encrypted one.
func (f *FS) Headless(name string) (bool, error) {
	raw, err := f.FS.Open(name)
	if err != nil {
		return false, err
	}
	defer func() { _ = raw.Close() }() // only read
	return beginsWithZeros(raw)
}
