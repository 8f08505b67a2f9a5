package cluster

import (
	"errors"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/backdated"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/wake"
)

// evidenceFlusher flushes the records that tell a row which only this node has from a deleted row. Otherwise the loss of the commit log
// could take such a record and leave its row.
type evidenceFlusher struct {
	*core
	// rowsFlushed asks for a flush at once, and reported asks for one within reportPause. Both have the capacity 1.
	rowsFlushed, reported chan struct{}
}

// reportPause is the least time between two flushes that reports of missed writes cause.
const reportPause = 5 * time.Second

func newEvidenceFlusher(n *core) *evidenceFlusher {
	return &evidenceFlusher{core: n, rowsFlushed: make(chan struct{}, 1), reported: make(chan struct{}, 1)}
}

// flushed is called after each flush of a table.
func (f *evidenceFlusher) flushed(t *schema.Table) {
	if !schema.IsOwnSystem(t.Keyspace) && f.HasPeers() {
		wake.Up(f.rowsFlushed)
	}
}

// run returns when the node stops.
func (f *evidenceFlusher) run() {
	var pause <-chan time.Time
	for reported := f.reported; ; {
		var err error
		select {
		case <-f.rowsFlushed:
			err = errors.Join(f.events.FlushEvidence(f.life), f.engine.Flush(f.life, schema.TableID("system", backdated.TableName)))
		case <-reported:
			err = f.events.FlushEvidence(f.life)
			reported, pause = nil, time.After(reportPause)
		case <-pause:
			reported = f.reported
		case <-f.life.Done():
			return
		}
		if err != nil && f.life.Err() == nil {
			f.opts.Log.Warn("The record of writes that other replicas may lack was not flushed", slog.Any("reason", err))
		}
	}
}
