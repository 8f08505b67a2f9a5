package cluster

import (
	"encoding/binary"
	"maps"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// truncate removes this node's rows of a table and its materialized views. It records the time, so that older hints and
// batches cannot bring the rows back.
func (n *Node) truncate(table schema.UUID) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	at := time.Now()
	if err := n.engine.Truncate(table); err != nil {
		return err
	}
	ids := []schema.UUID{table}
	if t := n.Schema().ByID[table]; t != nil {
		for _, v := range t.Views {
			ids = append(ids, v.ID)
		}
	}
	next := maps.Clone(n.truncations())
	if next == nil {
		next = map[schema.UUID][]byte{}
	}
	for _, id := range ids {
		next[id] = truncationRecord(at)
	}
	n.truncated.Store(&next)
	return n.keepTruncations(ids)
}

// localKey is the key of the system.local row. Only its truncated_at column is stored.
var localKey = []byte("local")

// keepTruncations writes down when tables were truncated.
func (n *Node) keepTruncations(ids []schema.UUID) error {
	t := n.Schema().Table("system", "local")
	var b request.Builder
	b.Reset(t, localKey, n.opts.Partitioner.Token(localKey))
	b.Row(nil)
	at := n.clock.next()
	for _, id := range ids {
		b.Cell(row.Cell{Column: t.ByName["truncated_at"].ID, Path: id[:], Value: n.truncations()[id], Timestamp: at, Local: row.NoLocal})
	}
	if _, err := n.engine.Apply([]request.Mutation{b.Mutation()}); err != nil {
		return err
	}
	return n.engine.Sync() // as durable as the truncation is
}

// loadTruncations reads the stored truncation times.
func (n *Node) loadTruncations() error {
	t := n.Schema().Table("system", "local")
	it, err := n.engine.Read(n.life, &request.Read{Table: t, Keys: [][]byte{localKey}})
	if err != nil {
		return err
	}
	defer it.Close()
	all := map[schema.UUID][]byte{}
	for it.NextPartition() {
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			for _, c := range r.CellsOf(t.ByName["truncated_at"].ID) {
				if id := (schema.UUID{}); len(c.Path) == len(id) {
					all[schema.UUID(c.Path)] = append([]byte{}, c.Value...)
				}
			}
		}
	}
	n.truncated.Store(&all)
	return it.Err()
}

// truncations returns the values of system.local.truncated_at, by the ids of tables.
func (n *Node) truncations() map[schema.UUID][]byte {
	if m := n.truncated.Load(); m != nil {
		return *m
	}
	return nil
}

// truncatedAt returns when this node has truncated a table, in milliseconds since 1970; 0 for never.
func (n *Node) truncatedAt(table schema.UUID) int64 {
	if b := n.truncations()[table]; len(b) >= 8 {
		return int64(binary.BigEndian.Uint64(b[len(b)-8:]))
	}
	return 0
}

// truncationRecord is a value of system.local.truncated_at: a commit log position, which means nothing to clients, and the time in
// milliseconds.
func truncationRecord(at time.Time) []byte {
	b := make([]byte, 12, 20)
	return binary.BigEndian.AppendUint64(b, uint64(at.UnixMilli()))
}
