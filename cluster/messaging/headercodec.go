package messaging

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/helenusdb/helenus/internal/binread"
	"github.com/helenusdb/helenus/internal/fair"
)

// headerCodec writes or reads the headers of one frame. A header gives most fields as the difference from the last message that had
// the field, because the messages of a frame are much alike. Each frame begins with all fields at zero, so it can be decoded alone.
type headerCodec struct {
	size      int
	verb      Verb
	id, epoch uint64
	micros    uint32
	tag       fair.Tag
}

// reset begins a frame.
func (c *headerCodec) reset() { *c = headerCodec{} }

// append appends a header. Each number is a varint, and Δ marks a signed difference.
//
//	u8 kind                                                        of every message
//	size, and of a request also verb and epoch                     unless the kind has the flag "repeats"
//	Δ counter and Δ slot of the id                                 of every message
//	Δ budget, 16 bytes trace if it has one                         of a request
//	Δ role, Δ address, Δ connection, Δ request, 2 × shares + deep  of a request that has a tag
//	each cost.Kind                                                 of a reply that has a cost
func (c *headerCodec) append(dst []byte, h *header) []byte {
	k, request := h.flags(), h.kind == kindRequest
	if h.size == c.size && (!request || h.verb == c.verb && h.epoch == c.epoch) {
		dst = append(dst, k|repeats)
	} else if dst, c.size = binary.AppendUvarint(append(dst, k), uint64(h.size)), h.size; request {
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(h.verb)), h.epoch)
		c.verb, c.epoch = h.verb, h.epoch
	}
	dst = binary.AppendVarint(dst, int64(h.id>>slotBits-c.id>>slotBits))
	dst = binary.AppendVarint(dst, int64(h.id&maxPending-c.id&maxPending))
	if c.id = h.id; !request {
		for i := 0; h.costed && i < len(h.read); i++ {
			dst = binary.AppendUvarint(dst, uint64(h.read[i]))
		}
		return dst
	}
	if dst = appendChange(dst, &c.micros, h.micros()); k&traced != 0 {
		dst = append(dst, h.trace[:]...)
	}
	if k&tagged != 0 {
		dst = appendChange(appendChange(dst, &c.tag.Role, h.tag.Role), &c.tag.Address, h.tag.Address)
		dst = appendChange(appendChange(dst, &c.tag.Conn, h.tag.Conn), &c.tag.Request, h.tag.Request)
		shares := uint64(h.tag.Shares) << 1
		if h.tag.Deep {
			shares++
		}
		dst = binary.AppendUvarint(dst, shares)
	}
	return dst
}

// appendChange appends the difference between a field's last value and its next one, which then becomes the last.
func appendChange(dst []byte, last *uint32, next uint32) []byte {
	dst, *last = binary.AppendVarint(dst, int64(int32(next-*last))), next
	return dst
}

// parse reads the header at the start of b, which is not empty, and returns its size.
func (c *headerCodec) parse(h *header, b []byte) (n int, err error) {
	k, in := b[0], binread.Reader{B: b[1:]}
	if err := h.setFlags(k &^ repeats); err != nil {
		return 0, err
	}
	if k&repeats == 0 {
		c.size = int(in.UvarintUpTo(min(math.MaxUint32, math.MaxInt)))
		if h.kind == kindRequest {
			c.verb, c.epoch = Verb(in.UvarintUpTo(math.MaxUint16)), in.Uvarint()
		}
	}
	counter := c.id>>slotBits + uint64(in.Varint())
	c.id = counter<<slotBits | (c.id+uint64(in.Varint()))&maxPending
	h.size, h.id = c.size, c.id
	if h.kind == kindRequest {
		c.parseRequest(h, k, &in)
	} else {
		for i := 0; h.costed && i < len(h.read); i++ {
			h.read[i] = uint32(in.UvarintUpTo(math.MaxUint32))
		}
	}
	if in.Bad {
		return 0, errFrame("a message's header ends early, or has too large a number")
	}
	return len(b) - len(in.B), nil
}

// parseRequest reads the fields that follow the id of a request with the flags k.
func (c *headerCodec) parseRequest(h *header, k byte, in *binread.Reader) {
	c.micros += uint32(in.Varint())
	h.verb, h.epoch, h.budget = c.verb, c.epoch, time.Duration(c.micros)*time.Microsecond
	if k&traced != 0 {
		copy(h.trace[:], in.Take(uint64(len(h.trace))))
	}
	if k&tagged != 0 {
		for _, field := range [...]*uint32{&c.tag.Role, &c.tag.Address, &c.tag.Conn, &c.tag.Request} {
			*field += uint32(in.Varint())
		}
		shares := in.UvarintUpTo(2*math.MaxUint16 + 1)
		h.tag = c.tag
		h.tag.Shares, h.tag.Deep = uint16(shares>>1), shares&1 != 0
	}
}
