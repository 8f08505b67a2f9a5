package migration

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cmd/helenus/origin"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// mender makes one row equal on both sides. For one goroutine.
type mender struct {
	passage
	judge
	sc  scope
	now int64
	// stored is the row with its tombstones, and cover the newest deletion of the whole row. See readTombstones.
	stored *row.Row
	cover  row.Deletion
}

func (r *run) judgeOf(ctx context.Context, t *schema.Table) (judge, error) {
	unstamped, err := r.origin.UnstampedColumns(ctx, t)
	return judge{unstamped, r.origin.ExactExpiry()}, err
}

// mendKey mends an open key. It returns 0 if the key can close, and else a hash of what differs, also with errDisputed.
func (r *run) mendKey(ctx context.Context, k *openKey) (uint64, error) {
	// The side that decides changes only while no key is open and no pass runs.
	record := r.record()
	if !compares(record) {
		return 0, errChanged
	}
	m := &mender{passage: passage{r, record.Phase != metadata.Deciding}, sc: k.scope, now: r.now()}
	var err error
	if m.judge, err = r.judgeOf(ctx, k.table); err != nil {
		return 0, err
	}
	if k.serial != 0 {
		if _, err := m.read(ctx, m.decider(), k.serial); err != nil {
			return 0, err
		}
	}
	if k.rows != nil {
		return 0, r.compare(ctx, k.read(m.now), nil)
	}
	for mended := false; ; mended = true {
		// Ours is read first. The origin has had each of those cells, so one that it lacks was deleted there.
		ours, err := m.read(ctx, r.node, cql.All)
		if err != nil {
			return 0, err
		}
		theirs, err := m.read(ctx, r.origin, cql.All)
		if err != nil || m.equal(m.sc, ours, theirs) {
			return 0, err
		}
		found := fingerprint(k.table, ours, theirs)
		// After the switch a write may be on its way to the origin, which would count or append it twice.
		safe := m.originDecides || r.open.draining.Load() > 0 || found == k.last && !record.Held
		if mended || !safe {
			return found, nil
		}
		if keep := r.record().Keep; keep != metadata.ThisSide && m.disputes(ours, theirs) {
			switch {
			case keep == metadata.OriginSide:
				return 0, nil
			case r.open.draining.Load() > 0 || k.same >= disputedAfter:
				return found, errDisputed
			}
			return found, nil
		}
		if err = m.readTombstones(ctx); err == nil && m.originDecides {
			err = m.pull(ctx, ours, theirs)
		} else if err == nil {
			err = m.push(ctx, ours, theirs)
		}
		if err != nil {
			return 0, err
		}
		r.mended.Add(1)
	}
}

// read returns a copy of the live row on one side, or nil.
func (m *mender) read(ctx context.Context, side exec.Reader, cl cql.Consistency) (*row.Row, error) {
	rd := m.sc.read(m.now)
	rd.RowLimit = 1
	it, err := side.Read(ctx, rd, cl)
	if err != nil {
		return nil, err
	}
	defer it.Close()
	for c := openCursor(m.sc.table, it); c.row != nil; c.step() {
		if c.at.static == m.sc.static {
			return c.row.Clone(), nil
		}
	}
	return nil, it.Err()
}

// readTombstones sets stored and cover.
func (m *mender) readTombstones(ctx context.Context) error {
	source, err := m.port.Stored(ctx, m.sc.read(m.now))
	if err != nil {
		return err
	}
	defer source.Close()
	m.stored, m.cover = &row.Row{Liveness: row.NoLiveness, Deletion: row.Live}, row.Live
	p := source.Next()
	if p == nil {
		return source.Err()
	}
	if m.sc.static && p.Static != nil {
		m.stored = p.Static.Clone()
	}
	for u := p.Rows.Next(); u != nil && !m.sc.static; u = p.Rows.Next() {
		if u.Row != nil {
			m.stored = u.Row.Clone()
		} else {
			m.cover = m.cover.Max(u.Marker.Opened)
		}
	}
	m.cover = m.cover.Max(p.Deletion).Max(m.stored.Deletion)
	return p.Rows.Err()
}

// newest returns the latest timestamp that is stored here for a cell or over it.
func (m *mender) newest(col *schema.Column, c *row.Cell) int64 {
	at := m.cover.Timestamp
	for _, d := range m.stored.Complex {
		if d.Column == c.Column {
			at = max(at, d.Timestamp)
		}
	}
	cells := m.stored.CellsOf(c.Column)
	if i, found := slices.BinarySearchFunc(cells, c, func(x row.Cell, c *row.Cell) int { return comparePaths(col, &x, c) }); found && !isList(col) {
		at = max(at, cells[i].Timestamp)
	}
	return at
}

// pull writes here what turns ours into theirs. After the switch it leaves lists and counters alone.
func (m *mender) pull(ctx context.Context, ours, theirs *row.Row) error {
	t := m.sc.table
	if theirs != nil {
		if err := m.checkExpiry(m.sc, theirs); err != nil {
			return err
		}
	}
	var b request.Builder
	b.Reset(t, m.sc.key, m.node.Partitioner().Token(m.sc.key))
	m.sc.begin(&b)
	replaced := 0
	for _, col := range m.sc.columns() {
		remove := func(c *row.Cell) { // on a tie the tombstone wins
			if t.Counter && theirs == nil { // the tombstone of a counter would hide all later increments
				b.DeleteRow(row.Deletion{Timestamp: c.Timestamp, Local: m.now})
			} else {
				b.Cell(row.Cell{Column: c.Column, Path: c.Path, Timestamp: c.Timestamp, Local: m.now})
			}
		}
		change := func(old, c *row.Cell) {
			if old != nil {
				replaced++
			}
			if c == nil {
				remove(old)
			} else {
				b.Cell(m.successor(col, old, *c))
			}
		}
		if !isList(col) {
			m.differences(col, ours, theirs, change)
		} else if m.originDecides {
			gone, added := m.editList(col, cellsOf(ours, col), cellsOf(theirs, col), rand.Uint64())
			for i := range gone {
				change(&gone[i], nil)
			}
			for i := range added {
				change(nil, &added[i])
			}
		}
	}
	if !m.sc.static && !t.Counter {
		m.pullMarker(&b, ours, theirs, replaced)
	}
	return m.node.Write(ctx, []request.Mutation{b.Mutation()}, cql.WriteSimple, cql.All)
}

// pullMarker lets the row exist here as long as at the origin. replaced counts our cells that the mend removes.
func (m *mender) pullMarker(b *request.Builder, ours, theirs *row.Row, replaced int) {
	marked, stored := ours != nil && ours.Liveness.IsLive(m.now), m.stored.Liveness
	switch {
	case theirs == nil:
		if marked {
			b.DeleteRow(row.Deletion{Timestamp: ours.Liveness.Timestamp, Local: m.now})
		}
	case !marked && stored.IsLive(m.now) && !m.cover.Deletes(stored.Timestamp): // an INSERT has just brought the real one
	case len(theirs.Cells) == 0 && !marked,
		len(theirs.Cells) > 0 && m.originDecides && (ours == nil || marked && replaced == len(ours.Cells)): // a new row, or one that may be
		l := theirs.Liveness
		if l.Timestamp == origin.Unstamped {
			l.Timestamp = max(l.Timestamp, m.cover.Timestamp+1, stored.Timestamp+1)
		}
		b.Liveness(l)
	}
}

// successor returns the origin's cell c as it must be written to replace old, which may be nil.
func (m *mender) successor(col *schema.Column, old *row.Cell, c row.Cell) row.Cell {
	if m.sc.table.Counter {
		clock, count := m.node.Clock().Timestamp(), row.CounterTotal(c.Value)
		if old != nil { // it has shards of this cluster's nodes after a switch and its way back
			was, own := row.CounterShard(old.Value, origin.CounterHost)
			clock, count = max(clock, was+1), count-row.CounterTotal(old.Value)+own
		}
		c.Value, c.Timestamp = row.AppendCounter(nil, origin.CounterHost, clock, count), max(c.Timestamp, m.cover.Timestamp+1)
	} else if m.unstamped[c.Column] && m.originDecides {
		c.Timestamp = max(c.Timestamp, m.newest(col, &c)+1)
	} else if m.unstamped[c.Column] && old != nil { // a write that has come since must win
		c.Timestamp = old.Timestamp + 1
	}
	return c
}

// checkExpiry returns an error if this cluster would cut a row's life short.
func (s *Service) checkExpiry(sc scope, r *row.Row) error {
	for i := range r.Cells {
		if at := r.Cells[i].Local; at > row.LastExpiry && at != row.NoLocal && at > s.node.LatestExpiry() {
			return fmt.Errorf("%v expires in %d: restart all nodes with storage_compatibility_mode: NONE", sc, time.Unix(at, 0).Year())
		}
	}
	return nil
}
