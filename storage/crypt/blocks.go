package crypt

import (
	"bytes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/helenusdb/helenus/storage/vfs"
)

// blocks is an open encrypted file. Several reads may run at once, but a change must run alone.
type blocks struct {
	vfs.File // the file as it is stored
	name     string
	layout   layout
	aead     cipher.AEAD // nil if the header is damaged
	// A read of a damaged block fails if strict is true. Otherwise the block reads as filler, which fails the checksums of the records in
	// it. The owner of the file then tells damage from the torn end that a crash leaves, as it does for a plain file.
	strict bool

	// unwritten is the header of a new file, until it has been written.
	unwritten []byte
	// size is the number of plain bytes. It is only valid while sized is true, which it is from the first change until one fails.
	size  int64
	sized bool
	// last is the content of the block that was written last, and lastNumber is its number. They save an append the read of that block.
	last       []byte
	lastNumber int64
}

// filler is what a damaged block reads as, and hole is what a block reads as that was never written.
var (
	filler = bytes.Repeat([]byte{0xff}, int(sectors.payload()))
	hole   [1 << pages]byte
)

// openBlocks returns the encrypted file that has the header h.
func openBlocks(raw vfs.File, name string, h *header, keys *Keyring) (*blocks, error) {
	b := &blocks{File: raw, name: name, layout: h.layout, strict: h.layout == pages}
	if h.damaged {
		// The commit log would take a segment that has nothing but filler for a torn end, and drop its writes without a word.
		b.strict = b.strict || isSegment(name)
		return b, nil
	}
	key, err := keys.unwrap(name, h.wrappedKey)
	if err == nil {
		b.aead, err = h.cipher(key.secret)
	}
	return b, err
}

// newBlocks makes an empty file an encrypted one, with the key of new files. It writes nothing yet.
func newBlocks(raw vfs.File, name string, keys *Keyring) (*blocks, *header, error) {
	h := newHeader(roleOf(name).layout(), *keys.writing)
	b, err := openBlocks(raw, name, h, keys)
	b.unwritten = h.encode()
	return b, h, err
}

// writeHeader writes the header, unless the file has it already.
func (b *blocks) writeHeader() error {
	if b.unwritten == nil {
		return nil
	}
	_, err := b.File.WriteAt(b.unwritten, 0)
	if err == nil && needsDurableHeader(b.name) {
		err = b.Sync()
	}
	if err == nil {
		b.unwritten = nil
	}
	return err
}

// decrypt returns the content of a stored block. The result may use the memory of the block, or that of "to" if it fits there.
func (b *blocks) decrypt(s *scratch, to, block []byte, number int64) ([]byte, error) {
	whole := int64(len(block)) == b.layout.block()
	if b.layout == sectors && whole && bytes.Equal(block, hole[:len(block)]) {
		return nil, nil
	}
	if b.layout == sectors || len(to) < len(block)-overhead {
		to = block
	}
	if b.aead != nil && (whole || b.layout == pages) {
		binary.BigEndian.PutUint64(s.number[:], uint64(number))
		plain, err := b.aead.Open(to[:0], nil, block, s.number[:])
		if err == nil && b.layout == pages {
			return plain, nil
		}
		if err == nil && int64(binary.BigEndian.Uint16(plain)) <= b.layout.payload() {
			return plain[lengthSize:][:binary.BigEndian.Uint16(plain)], nil
		}
	}
	if b.strict {
		return nil, fmt.Errorf("%s, encrypted block %d: %w", b.name, number, vfs.ErrDamaged)
	}
	return filler, nil
}

// ReadAt implements io.ReaderAt.
func (b *blocks) ReadAt(p []byte, off int64) (n int, err error) {
	if off < 0 {
		return 0, fmt.Errorf("%s: read at the negative offset %d", b.name, off)
	}
	for n < len(p) && err == nil {
		var more int
		more, err = b.readSome(p[n:], off+int64(n))
		n += more
	}
	return n, err
}

// WillRead implements vfs.File.
func (b *blocks) WillRead(off, n int64) {
	first, count := b.layout.span(off, int(n))
	b.File.WillRead(b.layout.offset(first), count<<b.layout)
}

// readSome reads as much of p as one system call brings.
func (b *blocks) readSome(p []byte, off int64) (n int, err error) {
	l := b.layout
	first, count := l.span(off, len(p))
	size := count << l
	if l == sectors {
		size++ // one more byte shows whether another block follows
	}
	s := takeScratch(size)
	defer s.release()
	got, err := b.File.ReadAt(s.stored, l.offset(first))
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	stored, skip := s.stored[:got], int(off-first*l.payload())
	for number := first; number < first+count; number, skip = number+1, 0 {
		if len(stored) == 0 {
			return n, io.EOF
		}
		block, to := stored[:min(int(l.block()), len(stored))], p[n:]
		if stored = stored[len(block):]; skip > 0 {
			to = nil
		}
		plain, err := b.decrypt(s, to, block, number)
		if err != nil {
			return n, err
		}
		end := min(int(l.payload()), skip+len(p)-n)
		n += copy(p[n:], plain[min(skip, len(plain)):])
		if len(plain) < end {
			if len(stored) == 0 {
				return n, io.EOF
			}
			// A power cut has kept a later block, but not the append to this one. As in a plain file, the missing bytes are zeros.
			n += copy(p[n:], hole[max(skip, len(plain)):end])
		}
	}
	return n, nil
}

// Size implements vfs.File.
func (b *blocks) Size() (int64, error) {
	if b.sized {
		return b.size, nil
	}
	stored, err := b.File.Size()
	if err != nil {
		return 0, err
	}
	return b.plainSize(stored)
}

// plainSize returns the number of plain bytes in the file, given its size on the disk.
func (b *blocks) plainSize(stored int64) (int64, error) {
	l := b.layout
	if stored <= headerSize {
		return 0, nil
	}
	last := (stored - headerSize - 1) >> l
	if l == pages {
		return last*l.payload() + max(stored-l.offset(last)-overhead, 0), nil
	}
	n, err := b.readSome(make([]byte, l.payload()), last*l.payload())
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return last*l.payload() + int64(n), err
}

// change runs a change of the file. If it fails, nothing is assumed about the disk any more.
func (b *blocks) change(do func() error) (err error) {
	if b.aead == nil {
		return fmt.Errorf("%s, the header of its encryption: %w", b.name, vfs.ErrDamaged)
	}
	if err = b.writeHeader(); err == nil {
		b.size, err = b.Size()
	}
	if b.sized = err == nil; b.sized {
		err = do()
	}
	if err != nil {
		b.sized, b.last = false, b.last[:0]
	}
	return err
}

// WriteAt implements io.WriterAt.
func (b *blocks) WriteAt(p []byte, off int64) (int, error) {
	if off < 0 {
		return 0, fmt.Errorf("%s: write at the negative offset %d", b.name, off)
	}
	if len(p) == 0 {
		return 0, nil
	}
	err := b.change(func() error {
		err := b.growTo(off)
		for done := 0; done < len(p) && err == nil; {
			var n int
			n, err = b.writeSome(p[done:], off+int64(done))
			done += n
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	return len(p), nil
}

// growTo appends zeros until the file has at least the given size.
func (b *blocks) growTo(size int64) (err error) {
	for b.size < size && err == nil {
		_, err = b.writeSome(hole[:min(size-b.size, int64(len(hole)))], b.size)
	}
	return err
}

// writeSome writes as much of p as one system call takes. The offset must not lie beyond the end of the file.
func (b *blocks) writeSome(p []byte, off int64) (n int, err error) {
	l := b.layout
	first, count := l.span(off, len(p))
	s := takeScratch(count << l)
	defer s.release()
	stored, skip := s.stored[:0], int(off-first*l.payload())
	for number := first; number < first+count; number, skip = number+1, 0 {
		content := p[n:min(len(p), n+int(l.payload())-skip)]
		n += len(content)
		if int64(len(content)) < l.payload() {
			if err := b.load(number); err != nil {
				return 0, err
			}
			b.last = b.last[:max(len(b.last), skip+len(content))]
			copy(b.last[skip:], content)
			content = b.last
		} else if number == b.lastNumber {
			b.last = b.last[:0]
		}
		stored = b.appendBlock(s, stored, content, number)
	}
	if _, err := b.File.WriteAt(stored, l.offset(first)); err != nil {
		return 0, err
	}
	b.size = max(b.size, off+int64(n))
	return n, nil
}

// load puts the content of a block into b.last. A block beyond the end of the file is empty.
func (b *blocks) load(number int64) error {
	if len(b.last) > 0 && b.lastNumber == number {
		return nil
	}
	payload := b.layout.payload()
	if b.last == nil {
		b.last = make([]byte, payload)
	}
	b.last, b.lastNumber = b.last[:min(max(b.size-number*payload, 0), payload)], number
	_, err := b.ReadAt(b.last, number*payload)
	return err
}

// appendBlock encrypts the content of a block with a new nonce, and appends the block to "stored", which must have room for it.
func (b *blocks) appendBlock(s *scratch, stored, content []byte, number int64) []byte {
	if b.layout == sectors {
		plain := stored[len(stored):][:sectors.block()-overhead]
		binary.BigEndian.PutUint16(plain, uint16(len(content)))
		clear(plain[lengthSize+copy(plain[lengthSize:], content):])
		content = plain
	}
	binary.BigEndian.PutUint64(s.number[:], uint64(number))
	return b.aead.Seal(stored, nil, content, s.number[:])
}

// Truncate implements vfs.File. The header stays, so that blocks which a power cut brings back are not mistaken for damage.
func (b *blocks) Truncate(size int64) error {
	return b.change(func() error {
		if err := b.growTo(size); err != nil {
			return err
		}
		l := b.layout
		number := (size - 1) / l.payload()
		// The last block tells the size of the file. So it is written again, unless it was just written with the right length.
		if size == 0 || size == b.size && len(b.last) > 0 && b.lastNumber == number {
			b.size, b.last = size, b.last[:min(size, int64(len(b.last)))]
			return b.File.Truncate(l.stored(size))
		}
		if err := b.load(number); err != nil {
			return err
		}
		s := takeScratch(l.block())
		defer s.release()
		b.size, b.last = size, b.last[:size-number*l.payload()]
		if err := b.File.Truncate(l.stored(size)); err != nil {
			return err
		}
		_, err := b.File.WriteAt(b.appendBlock(s, s.stored[:0], b.last, number), l.offset(number))
		return err
	})
}

// Reserve implements vfs.File.
func (b *blocks) Reserve(size int64) error { return b.File.Reserve(b.layout.stored(size)) }
