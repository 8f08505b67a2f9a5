package sstable

import (
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// guardRow counts the tombstones of a row, and logs its collections that violate a guardrail. Source:
// org.apache.cassandra.io.sstable.format.SortedTableWriter.
func (w *Writer) guardRow(key []byte, r *row.Row) {
	g, t, now := w.opts.Guard, w.opts.Table, time.Now().Unix()
	w.tombstones += int64(len(r.Complex))
	if !r.Deletion.IsLive() {
		w.tombstones++
	}
	// deletionBytes is the size of a collection's deletion.
	const deletionBytes = 12
	var items, size int64
	for i := range r.Cells {
		cell := &r.Cells[i]
		if cell.IsLive(now) {
			items, size = items+1, size+int64(guardrail.CellBytes+len(cell.Path)+len(cell.Value))
		} else {
			w.tombstones++
		}
		if i+1 < len(r.Cells) && r.Cells[i+1].Column == cell.Column {
			continue
		}
		size += deletionBytes
		if cell.Path != nil && (g.Exceeds(guardrail.CollectionSize, size) || g.Exceeds(guardrail.CollectionItems, items)) {
			if c := t.ByID[cell.Column]; c != nil && c.Type.IsCollection() && !schema.IsSystem(t.Keyspace) {
				what := fmt.Sprintf("%s in row %s in table %s.%s", c.Name, primaryKeyText(t, key, r.Clustering), t.Keyspace, t.Name)
				w.logViolation(guardrail.CollectionSize, size, what)
				w.logViolation(guardrail.CollectionItems, items, what)
			}
		}
		items, size = 0, 0
	}
}

// guardPartition logs a complete partition that violates a guardrail.
func (w *Writer) guardPartition(p *row.Partition, size int64) {
	if !p.Deletion.IsLive() {
		w.tombstones++
	}
	g, t, key := w.opts.Guard, w.opts.Table, p.Key
	if !g.Exceeds(guardrail.PartitionSize, size) && !g.Exceeds(guardrail.PartitionTombstones, w.tombstones) {
		return
	}
	var parts []string
	for i, v := range keyParts(key, len(t.PartitionKey)) {
		parts = append(parts, string(t.PartitionKey[i].Type.AppendText(nil, v)))
	}
	what := fmt.Sprintf("%s.%s:%s on sstable %s", t.Keyspace, t.Name, strings.Join(parts, ":"), path.Join(w.dir, w.desc.File(CompData)))
	w.logViolation(guardrail.PartitionSize, size, what)
	w.logViolation(guardrail.PartitionTombstones, w.tombstones, what)
}

func (w *Writer) logViolation(r guardrail.Rule, n int64, what string) {
	_ = w.opts.Guard.Limit(r, n, what) // the Guard of an SSTable refuses nothing
}

// primaryKeyText returns a primary key as a CQL literal.
func primaryKeyText(t *schema.Table, key []byte, clustering [][]byte) string {
	columns := t.AllColumns()
	var parts []string
	for i, v := range append(keyParts(key, len(t.PartitionKey)), clustering...) {
		parts = append(parts, string(columns[i].Type.AppendCQL(nil, v)))
	}
	if len(parts) == 1 {
		return parts[0]
	}
	return "(" + strings.Join(parts, ", ") + ")"
}
