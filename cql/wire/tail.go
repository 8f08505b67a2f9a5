package wire

import (
	"bytes"
	"io"
	"slices"
)

// A message that is too large for memory ends with a tail, which is read piece by piece while the message is sent.

// EndWithTail is End for a message whose body goes on with so many bytes from a reader. The message must be the only one in o, and must be
// sent with Stream. Clear closes the reader.
//
// In v3 and v4 the message is not compressed, because its compressed length would have to be known first. Each header says whether its
// message is compressed.
func (o *Output) EndWithTail(buf []byte, h Header, p *Prefix, tail io.ReadCloser, size int) {
	env := len(*o.cur())
	if p != nil {
		buf, h.Flags = insertPrefix(buf, env+HeaderSize, h, p)
	}
	h.Length = int32(len(buf) - env - HeaderSize + size)
	putHeader(buf[env:], h)
	o.b, o.raw, o.seg = slices.Clone(buf[env:]), o.raw[:0], -1
	o.tail, o.tailBytes = tail, size
}

// HasTail reports whether o holds a message from EndWithTail.
func (o *Output) HasTail() bool { return o.tail != nil }

// Stream passes the message from EndWithTail to a function in pieces, until that returns false. A piece is valid only during the call. The
// error is that of the tail, and leaves the message incomplete.
func (o *Output) Stream(send func([]byte) bool) error {
	message, size := io.MultiReader(bytes.NewReader(o.b), o.tail), o.Len()
	var segment []byte
	room := make([]byte, MaxPayload)
	for left := size; left > 0; left -= MaxPayload {
		piece := room[:min(left, MaxPayload)]
		if _, err := io.ReadFull(message, piece); err != nil {
			return err
		}
		if o.framed {
			segment = AppendSegment(segment[:0], piece, size <= MaxPayload, o.compression == LZ4)
			piece = segment
		}
		if !send(piece) {
			break
		}
	}
	return nil
}

func (o *Output) dropTail() {
	if o.tail != nil {
		_ = o.tail.Close() // it is only read
		o.tail, o.tailBytes = nil, 0
	}
}
