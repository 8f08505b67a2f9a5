// Package pruning removes the dead entries of classic indexes. The main type is Pruner.
//
// A write adds an index entry without reading the old row, and only a search for a value removes that value's dead entries. So the entries of
// deleted, expired and overwritten values would stay for ever. Checking each entry against its row would take a disk read per entry. A
// Pruner instead scans the table once, writes the entries of its rows anew, and then removes the index's older SSTables. The index is
// complete at every moment, also after a crash.
package pruning

import (
	"context"
	"errors"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/index/legacy"
	"github.com/helenusdb/helenus/storage/table"
)

const (
	// An index is pruned when it has more than excess times the entries that its table can account for.
	excess = 2
	// An index whose table changes is also pruned at the interval period, so that a few deleted values do not stay readable.
	period = 30 * 24 * time.Hour
	// lookEvery is the interval at which the indexes are checked.
	lookEvery = time.Minute
	// After a pruning, an index rests for restFactor times its duration. After a failure, it rests for at least retryAfter.
	restFactor = 10
	retryAfter = time.Hour
	// The new entries are flushed when they take 1/memoryPart of the memtable space, so that they do not slow the writes of clients.
	memoryPart = 8
	// paceRows is the number of rows and partitions between two checks of the pace and the memory.
	paceRows = 64
)

// Pruner prunes the classic indexes of an engine. Prune and Rebuild are safe for concurrent use.
type Pruner struct {
	Tables      *table.Set
	Compactions *compaction.Manager
	// Fill adds the entries of all rows to an index, and calls the callback "step" with the size of each row and partition key.
	Fill          func(ctx context.Context, id schema.UUID, name string, step func(bytes int) error) error
	MemtableSpace int64
	// Now is the clock for the interval between two prunings.
	Now func() time.Time

	// records belongs to the goroutine of Run. It is indexed by the store of an index.
	records map[*table.Store]*record
}

// record describes the last background pruning of an index.
type record struct {
	// pruned is the time of that pruning. Before the first one, it is a time since which the index is known not to have been pruned.
	pruned time.Time
	rested time.Time
	// base describes the table after that pruning.
	base census
}

// census sums up the statistics of a store's SSTables. It counts each version of a row, including tombstones.
type census struct {
	keys, rows, cells, bytes int64
	oldestMs                 int64 // the creation time of the oldest SSTable, or 0 if that is unknown
}

func count(st *table.Store) (c census) {
	now := table.Compactable{Store: st}.Acquire()
	defer now.Release()
	for _, t := range now.Tables() {
		c.keys, c.rows, c.cells, c.bytes = c.keys+t.Keys, c.rows+t.Rows, c.cells+t.MeanCells*t.Keys, c.bytes+t.Size
		if c.oldestMs == 0 || t.CreationMs < c.oldestMs {
			c.oldestMs = t.CreationMs
		}
	}
	return c
}

// entries returns how many live entries an index of the table can have at most.
func (c census) entries(x *legacy.Index) int64 {
	switch {
	case x.Definition.Column.Type.IsMultiCell():
		return c.cells
	case x.OfPartition():
		return c.keys
	}
	return c.rows
}

// Run prunes indexes as they become due, one at a time, until ctx ends. The compaction manager logs the failures.
func (p *Pruner) Run(ctx context.Context) {
	timer := time.NewTicker(lookEvery)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
			p.look(ctx)
		case <-ctx.Done():
			return
		}
	}
}

func (p *Pruner) look(ctx context.Context) {
	known := p.records
	p.records = map[*table.Store]*record{}
	for st := range p.Tables.All().Values() {
		for _, x := range st.Current().Indexes {
			entries := table.StoreOf(x)
			r := known[entries]
			if r == nil {
				r = &record{pruned: p.Now()}
			}
			if p.records[entries] = r; ctx.Err() != nil || !p.due(st, x, r) {
				continue
			}
			began := time.Now()
			err := p.prune(ctx, st, x)
			rest := restFactor * time.Since(began)
			if err == nil {
				r.pruned, r.base = p.Now(), count(st)
			} else {
				rest = max(rest, retryAfter)
			}
			r.rested = p.Now().Add(rest)
		}
	}
}

// due reports whether an index should be pruned now.
func (p *Pruner) due(st *table.Store, x *legacy.Index, r *record) bool {
	if !x.Built() || !st.Listed() || p.Now().Before(r.rested) || !p.Compactions.Auto(st.ID) {
		return false
	}
	base, own := count(st), count(table.StoreOf(x))
	// A pruning replaces all SSTables, so the oldest one tells a restarted node how long ago the last pruning was at least.
	if oldest := time.UnixMilli(own.oldestMs); r.rested.IsZero() && own.oldestMs > 0 && oldest.Before(r.pruned) {
		r.pruned = oldest
	}
	// If the table is as the last pruning has left it, another pruning would find nothing.
	if own.rows == 0 || base == r.base && base.keys > 0 {
		return false
	}
	return own.rows > excess*base.entries(x) || p.Now().Sub(r.pruned) >= period
}

// Prune prunes all classic indexes of a table now, at the pace of a compaction.
func (p *Pruner) Prune(ctx context.Context, st *table.Store) (err error) {
	for _, x := range st.Current().Indexes {
		if !x.Built() {
			continue
		}
		if failed := p.prune(ctx, st, x); !table.StoreOf(x).Gone() && st.Current().Index(x.Definition.Name) != nil {
			err = errors.Join(err, failed)
		}
	}
	return err
}

func (p *Pruner) prune(ctx context.Context, st *table.Store, x *legacy.Index) error {
	// The memtable of the index has dead entries too.
	if err := p.flush(ctx, st); err != nil {
		return err
	}
	return p.Compactions.Supersede(ctx, table.StoreOf(x).ID, func(ctx context.Context, job *compaction.Refill) error {
		own := count(table.StoreOf(x))
		if own.rows == 0 && own.keys == 0 {
			return nil
		}
		live := min(float64(count(st).entries(x))/float64(max(own.rows, 1)), 1)
		if err := job.Need(int64(live * float64(own.bytes))); err != nil {
			return err
		}
		var rows, read int64
		return p.refill(ctx, st, x, func(bytes int) error {
			if rows, read = rows+1, read+int64(bytes); rows%paceRows != 0 {
				return nil
			}
			err := job.Read(ctx, read)
			if read = 0; err != nil || x.Bytes() < p.MemtableSpace/memoryPart {
				return err
			}
			// Stop before the disk is full. A compaction merges the entries that were written twice.
			return errors.Join(p.flush(ctx, st), job.Need(p.MemtableSpace/memoryPart))
		})
	})
}

// Rebuild replaces the SSTables of an index, which may be damaged, at full speed.
func (p *Pruner) Rebuild(ctx context.Context, st *table.Store, x *legacy.Index) error {
	return p.Compactions.Supersede(ctx, table.StoreOf(x).ID, func(ctx context.Context, _ *compaction.Refill) error {
		return p.refill(ctx, st, x, func(int) error { return nil })
	})
}

// refill writes the entries of all rows to new SSTables. The last flush also makes durable the writes that have made the other entries dead.
func (p *Pruner) refill(ctx context.Context, st *table.Store, x *legacy.Index, step func(bytes int) error) error {
	if err := p.Fill(ctx, st.ID, x.Definition.Name, step); err != nil {
		return err
	}
	return p.flush(ctx, st)
}

func (p *Pruner) flush(ctx context.Context, st *table.Store) error {
	return p.Tables.Flush(ctx, []*table.Store{st})
}
