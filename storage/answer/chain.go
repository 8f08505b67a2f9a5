package answer

import (
	"encoding/binary"

	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Chain builds the answer to a read of several ranges (request.Read.Within) by joining the answers to the single ranges.
type Chain struct {
	rd         *request.Read
	out        []byte
	partitions int
	// These fields say how many more rows, and how many more bytes, may be added to the joined answer.
	rows, bytes int
	// added is the number of ranges whose answers were added.
	added int
	short bool
}

// NewChain returns an empty chain.
func NewChain(rd *request.Read) *Chain {
	c := &Chain{rd: rd, out: make([]byte, headBytes)}
	c.rows, c.bytes = limitsOf(rd)
	return c
}

// Left returns how many ranges may still be added.
func (c *Chain) Left() int {
	if c.short || c.rows <= 0 || c.bytes <= 0 {
		return 0
	}
	return len(c.rd.Within) - c.added
}

// Read returns the read request for one of the ranges whose answers are still missing. The index i counts those ranges, so 0 selects the
// next one.
func (c *Chain) Read(i int) *request.Read {
	one := *c.rd
	one.Range, one.Within, one.RowLimit, one.MaxBytes = c.rd.Within[c.added+i], nil, c.rows, c.bytes
	return &one
}

// Add appends the encoded answer for the next range. It does not decode rows, so each partition counts as one row against the read's
// limit.
func (c *Chain) Add(b []byte) error {
	if len(b) < headBytes {
		return row.ErrEncoding
	}
	n := int(binary.LittleEndian.Uint32(b[1:]))
	c.out = append(c.out, b[headBytes:]...)
	c.partitions, c.rows, c.bytes = c.partitions+n, c.rows-n, c.bytes-len(b)+headBytes
	c.added, c.short = c.added+1, b[0] == 1
	return nil
}

// Bytes returns the encoded answer.
func (c *Chain) Bytes() []byte {
	if c.short || c.added < len(c.rd.Within) {
		c.out[0] = 1
	}
	binary.LittleEndian.PutUint32(c.out[1:], uint32(c.partitions))
	return c.out
}
