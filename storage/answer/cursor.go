package answer

import (
	"bytes"

	"github.com/helenusdb/helenus/cql/ram"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// Cursor reads an encoded answer partition by partition. So a coordinator decodes only one of equal partitions, and none
// that it does not need.
type Cursor struct {
	in         decoder
	clustering int
	more       bool
	left       int
	// Key and Token identify the next partition. They are not valid once Ended reports true.
	Key   []byte
	Token token.Token
}

// Open begins to read b. tab pays for b and for the partitions that are taken.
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

// Short reports whether the answer has ended before all that was asked. It says nothing of later partitions then.
func (c *Cursor) Short() bool { return c.left == 0 && c.more || c.in.Bad }

// Before reports whether the next partition of c comes before the next partition of other.
func (c *Cursor) Before(other *Cursor) bool {
	return comparePartitions(&Partition{Key: c.Key, Token: c.Token}, &Partition{Key: other.Key, Token: other.Token}) < 0
}

// Take decodes the next partition into p, and returns its encoding.
func (c *Cursor) Take(p *Partition) []byte {
	before := c.in.B
	c.in.pay(2 * partitionBytes) // its list grows
	p.decode(&c.in, c.clustering)
	encoded := before[:len(before)-len(c.in.B)]
	c.left--
	c.look()
	return encoded
}

// Skip passes the next partition if it has this encoding, and reports whether it had.
func (c *Cursor) Skip(encoded []byte) bool {
	if c.Ended() || !bytes.HasPrefix(c.in.B, encoded) {
		return false
	}
	c.in.B = c.in.B[len(encoded):]
	c.left--
	c.look()
	return true
}

// Err returns row.ErrEncoding or the refusal of memory, after which no partition is valid.
func (c *Cursor) Err() error { return c.in.err() }
