package cluster

import (
	"context"
	"sync"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

var transacting sync.Mutex

// Transact implements exec.Writer.
func (px *proxy) Transact(ctx context.Context, t *request.Transaction, cl cql.Consistency) error {
	if px.HasPeers() {
		return cql.Invalidf("Transactions need a cluster of one node")
	}
	transacting.Lock()
	defer transacting.Unlock()
	rows := make([]row.Iterator, len(t.Reads))
	for i, rd := range t.Reads {
		it, err := px.replica.Read(ctx, rd)
		if err != nil {
			return px.coord.ReadError(err, cl)
		}
		defer it.Close()
		rows[i] = row.LiveFilter(it, rd.Table, rd.Now)
	}
	ms, err := t.Decide(rows, px.clock.Timestamp())
	if err != nil || len(ms) == 0 {
		return err
	}
	return px.replica.Apply(ms)
}
