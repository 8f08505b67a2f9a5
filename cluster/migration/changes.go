package migration

import (
	"bytes"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// This type builds mutations from rows, and is not safe for concurrent use. The size of a mutation is limited, so a large row is spread
// over several mutations.
type changes struct {
	request.Builder
	done []request.Mutation
	at   scope
	// size is the current size in bytes of the mutation that is being built. While no mutation is being built, the field at.table is nil.
	size int
	by   token.Partitioner
}

// begin starts a row. It first starts a new mutation if the row belongs to another partition or the current mutation is full.
func (c *changes) begin(sc scope) {
	if c.at.table == nil || !bytes.Equal(c.Key(), sc.key) || c.size >= batchBytes {
		c.end()
		c.Reset(sc.table, sc.key, c.by.Token(sc.key))
	}
	c.at = sc
	sc.begin(&c.Builder)
}

// cell adds a cell to the row that was begun last.
func (c *changes) cell(x row.Cell) {
	size := row.CellBytes/4 + len(x.Path) + len(x.Value)
	if c.size > 0 && c.size+size > batchBytes {
		c.size = batchBytes
		c.begin(c.at)
	}
	c.size += size
	c.Cell(x)
}

// end finishes the current mutation, and returns all mutations that were built so far.
func (c *changes) end() []request.Mutation {
	if c.at.table != nil {
		c.done, c.at.table, c.size = append(c.done, c.Mutation()), nil, 0
	}
	return c.done
}
