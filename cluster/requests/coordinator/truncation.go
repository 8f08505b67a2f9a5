package coordinator

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/internal/percore"
	"github.com/helenusdb/helenus/storage/request"
)

// truncations keeps a coordinator from bringing back rows that a TRUNCATE has removed. The danger arises because replicas truncate one
// after the other. A row could be read from a replica that has not truncated yet, and then be written to a replica that already has.
type truncations struct {
	// flying holds two counters of running writes. New writes are added to flying[turn%2], so that the method Land can wait for the other
	// counter to reach 0.
	flying [2]percore.Counter
	turn   atomic.Uint32
	// landing is a mutex that is held while the method Land waits for the running writes to end.
	landing longlock.Mutex

	// begun becomes true at the first truncation. Until then, writes need not lock the mutex.
	begun atomic.Bool

	mu     sync.Mutex // guards tables
	tables map[schema.UUID]*truncated
}

// truncated holds the truncations of one table.
type truncated struct {
	// open holds the truncations that are under way. The map's key is a time that the truncation's coordinator has assigned to identify
	// it. The value is a deadline, after which this node stops waiting for the truncation to end.
	open map[int64]time.Time
	// begun is when the latest truncation began.
	begun time.Time
	// ended is when the latest truncation ended.
	ended time.Time
	// held is set while HoldCopies is in force, and released is when it last ended.
	held     bool
	released time.Time
}

// landedEvery is the polling interval of two methods. Land polls until the running writes have ended, and Admit polls until a truncation
// has ended.
const landedEvery = time.Millisecond

// Depart counts a write as under way, so that a TRUNCATE waits for it. The caller must subtract 1 from the returned counter when the write
// has ended and any hint for it is stored.
func (c *Coordinator) Depart() *atomic.Int64 {
	return c.truncations.flying[c.truncations.turn.Load()%2].Enter()
}

// maxWriteStop is the longest time for which a truncation blocks writes. The limit is needed because the truncation's coordinator may have
// died.
const maxWriteStop = 10 * time.Second

// Admit counts a client's write as under way, as Depart does. Before that, it waits for the end of any truncation of the write's tables.
// Otherwise the write would stay on the replicas that have already truncated, and vanish from the others.
func (c *Coordinator) Admit(ctx context.Context, ms []request.Mutation, cl cql.Consistency, kind cql.WriteType) (*atomic.Int64, error) {
	var deadline time.Time
	for {
		flying := c.Depart()
		if !slices.ContainsFunc(ms, func(m request.Mutation) bool { return c.StopsWrites(m.Table.ID) }) {
			return flying, nil
		}
		if flying.Add(-1); deadline.IsZero() {
			deadline = c.clock.Now().Add(c.timeouts.Load().Write)
		}
		if c.clock.Now().After(deadline) || Sleep(ctx, c.clock, landedEvery) != nil {
			return nil, (&Acks{Consistency: cl, Need: 1}).WriteTimeout(kind)
		}
	}
}

// CheckGuard refuses a write that the given guard forbids. The guard may be nil. The caller must call Admit first, so that no truncation
// comes between the check and the write.
func (c *Coordinator) CheckGuard(guard *cql.TableGuard, ms []request.Mutation) error {
	if guard == nil {
		return nil
	}
	for i := range ms {
		t := ms[i].Table
		if t.ID != guard.Table || c.store.TruncatedAt(t.ID) > guard.Since {
			return cql.Unauthorizedf("This connection may not write to %s.%s, which was truncated or created after its work began", t.Keyspace, t.Name)
		}
	}
	return nil
}

// StopsWrites reports whether a truncation currently blocks the writes to a table. A caller that wants to write must call Depart before it
// calls StopsWrites. A truncation that begins after the check then waits for the write.
func (c *Coordinator) StopsWrites(table schema.UUID) bool {
	t := &c.truncations
	if !t.begun.Load() {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	x := t.tables[table]
	return x != nil && len(x.open) > 0 && c.clock.Now().Sub(x.begun) < maxWriteStop
}

// BeginTruncation stops writes, read repairs, repairs and replays for the given tables. These operations stay stopped until EndTruncation
// is called, or until the timeout of TRUNCATE has passed. The method returns when all earlier writes of this node have ended.
func (c *Coordinator) BeginTruncation(ctx context.Context, tables []schema.UUID, at int64) error {
	t := &c.truncations
	now := c.clock.Now()
	t.each(tables, func(x *truncated) { x.open[at], x.begun = now.Add(c.timeouts.Load().Truncate), now })
	t.begun.Store(true)
	return c.Land(ctx)
}

// Land waits until all writes that Depart has counted so far have ended.
func (c *Coordinator) Land(ctx context.Context) error {
	t := &c.truncations
	t.landing.Lock()
	defer t.landing.Unlock()
	for range t.flying {
		for old := &t.flying[(t.turn.Add(1)-1)%2]; old.Load() > 0; {
			if err := Sleep(ctx, c.clock, landedEvery); err != nil {
				return err
			}
		}
	}
	return nil
}

// EndTruncation lets the writes to the given tables go on. Call it when no replica is going to truncate those tables any more. Pass the
// same time that was passed to BeginTruncation.
func (c *Coordinator) EndTruncation(tables []schema.UUID, at int64) {
	c.truncations.each(tables, func(x *truncated) {
		x.ended = c.clock.Now()
		maps.DeleteFunc(x.open, func(begun int64, end time.Time) bool { return begun == at || end.Before(x.ended) })
	})
}

// AbandonTruncations ends all truncations, as EndTruncation ends one. Call it only when no node is running a TRUNCATE.
func (c *Coordinator) AbandonTruncations() {
	t := &c.truncations
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, x := range t.tables {
		x.ended = c.clock.Now()
		clear(x.open)
	}
}

func (t *truncations) each(tables []schema.UUID, edit func(*truncated)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.tables == nil {
		t.tables = map[schema.UUID]*truncated{}
	}
	for _, id := range tables {
		if t.tables[id] == nil {
			t.tables[id] = &truncated{open: map[int64]time.Time{}}
		}
		edit(t.tables[id])
	}
}

// Truncating reports whether a TRUNCATE of a table is under way.
func (c *Coordinator) Truncating(table schema.UUID) bool { return c.truncating(table, c.clock.Now()) }

// TruncationGuard must be called before rows are read. It returns a function that the caller uses after the read. That function reports
// whether the rows of a given table may predate a truncation.
func (c *Coordinator) TruncationGuard() func(table schema.UUID) bool {
	since := c.clock.Now()
	return func(table schema.UUID) bool { return c.truncating(table, since) }
}

// truncating reports whether rows that were read from a table after the given time may predate a truncation. A caller that wants to write
// those rows must call Depart before this check. A truncation that begins after the check then waits for the write.
func (c *Coordinator) truncating(table schema.UUID, since time.Time) bool {
	t := &c.truncations
	t.mu.Lock()
	defer t.mu.Unlock()
	if x := t.tables[table]; x != nil {
		for _, end := range x.open {
			if !end.Before(since) {
				return true
			}
		}
		if !x.ended.Before(since) {
			return true
		}
	}
	// The table may also have been emptied without a call of BeginTruncation. That happens in a DROP, and if the first step of a TRUNCATE
	// was lost.
	at := c.store.TruncatedAt(table)
	return at > 0 && c.made().Sub(time.UnixMilli(at)) < c.clock.Now().Sub(since)
}
