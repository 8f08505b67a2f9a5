package migration

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/row"
)

// reconciler makes one row equal in both clusters. It is not safe for concurrent use.
type reconciler struct {
	passage
	judge
	sc  scope
	now int64
	// The field "stored" is this cluster's row, including its tombstones. The field "cover" is the newest deletion that covers the whole
	// row. The method readTombstones sets both fields.
	stored *row.Row
	cover  row.Deletion
	// If the flag "patient" is set, reconciler.pull returns errLookAgain instead of giving the table a flaw. The flag "decided" says that a
	// conditional write has run on the row.
	patient, decided bool
}

func (r *run) judgeOf(ctx context.Context, t *schema.Table) (judge, error) {
	unstamped, err := r.origin.UnstampedColumns(ctx, t)
	return judge{unstamped, r.origin.ExactExpiry()}, err
}

// reconcileKey compares both clusters' versions of the rows under the key k, and reconciles them if they differ. It returns 0 if the rows
// need no further comparison. Otherwise it returns a hash of the differing rows. The hash is also valid when the error is errDisputed.
func (r *run) reconcileKey(ctx context.Context, k *openKey) (uint64, error) {
	// It is safe to read the phase only once. The clusters swap roles only while no row waits for a reconciliation and no comparison of
	// all rows is running.
	record := r.record()
	if err := r.originClock.skew.get(); err != nil {
		return 0, err
	}
	if !compares(record) || !r.beginCopying() {
		return 0, errChanged
	}
	defer r.copiers.leave()
	m := &reconciler{passage: passage{r, record.Phase != metadata.Deciding}, sc: k.scope, decided: k.decided, now: r.now()}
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
	quiet := r.open.draining.Load() > 0
	for reconciled := false; ; reconciled = true {
		// This cluster's row is read first. By then, the origin has already received every cell of that row. So a cell that the origin
		// lacks was deleted there.
		ours, err := m.read(ctx, r.node, cql.All)
		if err != nil {
			return 0, err
		}
		theirs, err := m.read(ctx, r.origin, cql.All)
		if err != nil || m.equal(m.sc, ours, theirs) {
			return 0, err
		}
		found := fingerprint(k.table, ours, theirs)
		// After the switch, a write may still be on its way to the origin. Reconciling now could apply an increment or an append twice. So
		// after the switch, the row is changed in only two cases. One is that clients' writes are paused and it is this node's turn to
		// reconcile. The other is that the same difference is found a second time.
		safe := m.originDecides || r.open.draining.Load() > 0 || found == k.last && !record.Held
		if reconciled || !safe {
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
			// A write that is still on its way to this cluster also looks like a difference. So a table gets its flaw only if the same
			// difference is found twice, or while no write is running.
			m.patient = found != k.last && !quiet && r.record().Flaws[nameOf(k.table)]&flawCorrected == 0
			err = m.pull(ctx, ours, theirs)
		} else if err == nil {
			err = m.push(ctx, ours, theirs)
		}
		if errors.Is(err, errLookAgain) {
			return found, nil
		}
		if err != nil {
			return 0, err
		}
		r.reconciled.Add(1)
	}
}

// This method returns a copy of the live row in one of the two clusters, or nil if the row does not exist there.
func (m *reconciler) read(ctx context.Context, side exec.Reader, cl cql.Consistency) (*row.Row, error) {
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

// readTombstones reads the row from this cluster together with its tombstones, and sets m.stored and m.cover.
func (m *reconciler) readTombstones(ctx context.Context) error {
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

// This method returns the latest timestamp that this cluster stores for a cell, or for a deletion that covers the cell.
func (m *reconciler) newest(col *schema.Column, c *row.Cell) int64 {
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

// checkExpiry returns an error if a cell of the row has an expiry time too far in the future for this cluster to store. A copy of that
// cell would expire too early.
func (s *Service) checkExpiry(sc scope, r *row.Row) error {
	for i := range r.Cells {
		if at := r.Cells[i].Local; at > row.LastExpiry && at != row.NoLocal && at > s.node.LatestExpiry() {
			return obstaclef("%v expires in %d: restart all nodes with storage_compatibility_mode: NONE", sc, time.Unix(at, 0).Year())
		}
	}
	return nil
}
