package migration

import (
	"bytes"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// changes collects the mutations of rows. It spreads a large row over several of them, because their size is limited. For one goroutine.
type changes struct {
	request.Builder
	done []request.Mutation
	at   scope
	// size counts the bytes of the open mutation, which is none if at has no table.
	size int
	by   token.Partitioner
}

// begin opens a row.
func (c *changes) begin(sc scope) {
	if c.at.table == nil || !bytes.Equal(c.Key(), sc.key) || c.size >= batchBytes {
		c.end()
		c.Reset(sc.table, sc.key, c.by.Token(sc.key))
	}
	c.at = sc
	sc.begin(&c.Builder)
}

// cell adds a cell to the open row.
func (c *changes) cell(x row.Cell) {
	size := row.CellBytes/4 + len(x.Path) + len(x.Value)
	if c.size > 0 && c.size+size > batchBytes {
		c.size = batchBytes
		c.begin(c.at)
	}
	c.size += size
	c.Cell(x)
}

// end returns all mutations so far.
func (c *changes) end() []request.Mutation {
	if c.at.table != nil {
		c.done, c.at.table, c.size = append(c.done, c.Mutation()), nil, 0
	}
	return c.done
}
