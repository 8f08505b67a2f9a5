package answer

import (
	"bytes"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/ram"
)

// Cursor reads an encoded answer partition by partition. With it, a coordinator decodes a partition only once if several replicas returned
// the same bytes, and does not decode partitions that it does not need.
type Cursor struct {
	in         decoder
	clustering int
	more       bool
	left       int
	// Key and Token identify the next partition. They are not valid once Ended reports true.
	Key   []byte
	Token token.Token
}

// Open begins to read the encoded answer b. It charges the given ram.Tab for the memory of b, and later for the partitions that Take
// decodes.
func (c *Cursor) Open(b []byte, t *schema.Table, tab *ram.Tab) {
	c.clustering = len(t.Clustering)
	c.more, c.left = c.in.begin(b, tab)
	c.look()
}

// look reads the key of the next partition.
func (c *Cursor) look() {
	if c.left == 0 {
		if len(c.in.B) > 0 {
			c.in.Fail()
		}
		return
	}
	head := c.in.Reader
	c.Key, c.Token = head.Bytes(), token.Token{Prefix: uint64(head.Int64()), Rest: string(head.Bytes())}
	if head.Bad {
		c.in.Fail()
	}
}

// Ended reports whether no partition is left.
func (c *Cursor) Ended() bool { return c.left == 0 || c.in.Bad }

// Short reports whether the cursor is at the end of an answer that stopped before covering the whole read. Nothing is then known about the
// replica's later partitions.
func (c *Cursor) Short() bool { return c.left == 0 && c.more || c.in.Bad }

// Before reports whether the next partition of this cursor sorts before the next partition of the other cursor.
func (c *Cursor) Before(other *Cursor) bool {
	return comparePartitions(&Partition{Key: c.Key, Token: c.Token}, &Partition{Key: other.Key, Token: other.Token}) < 0
}

// Take decodes the next partition into p, and returns its encoding.
func (c *Cursor) Take(p *Partition) []byte {
	before := c.in.B
	// Charge twice the size, because the caller appends the partition to a growing slice.
	c.in.pay(2 * partitionBytes)
	p.decode(&c.in, c.clustering)
	encoded := before[:len(before)-len(c.in.B)]
	c.left--
	c.look()
	return encoded
}

// Skip skips the next partition if its encoding equals the given bytes, and reports whether it did.
func (c *Cursor) Skip(encoded []byte) bool {
	if c.Ended() || !bytes.HasPrefix(c.in.B, encoded) {
		return false
	}
	c.in.B = c.in.B[len(encoded):]
	c.left--
	c.look()
	return true
}

// Err returns row.ErrEncoding for a malformed answer, or the error of a refused memory charge. After an error no partition is valid.
func (c *Cursor) Err() error { return c.in.err() }
