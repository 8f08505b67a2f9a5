package migration

import (
	"context"
	"hash/crc32"
	"maps"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
)

// A write with an old timestamp can fall into the window of a conditional write after that window was checked (see ballots.go). The two
// writes may pass different nodes. So each node remembers its windows, and tells all nodes of its late writes.

// period is a range of timestamps in one partition.
type period struct {
	Table schema.UUID `json:"table"`
	// Key is an odd hash of the partition key, or anyKey.
	Key  uint32 `json:"key"`
	From int64  `json:"from"`
	To   int64  `json:"to"`
}

const (
	anyKey = 0
	// maxPeriods limits the memory of a list of periods, and periodsPerQuestion limits the size of a message.
	maxPeriods         = 1 << 16
	periodsPerQuestion = 1 << 12
)

func periodOf(s *exec.Statement, to int64) period {
	return period{s.Table.ID, crc32.ChecksumIEEE(s.Key) | 1, s.Timestamp, to}
}

func (p period) meets(q period) bool { return p.Table == q.Table && p.From <= q.To && q.From <= p.To }

// periods is a list of periods in bounded memory. When it is full, its older half is merged into one period for each table. So it can
// cause a false alarm, but forgets nothing. The zero value is empty, and is safe for concurrent use.
type periods struct {
	mu   sync.Mutex // guards list
	list []period
}

func (s *periods) add(more ...period) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.list = append(s.list, more...); len(s.list) <= maxPeriods {
		return
	}
	merged, older := map[schema.UUID]period{}, len(s.list)-maxPeriods/2
	for _, p := range s.list[:older] {
		if q, ok := merged[p.Table]; ok {
			p.From, p.To = min(p.From, q.From), max(p.To, q.To)
		}
		p.Key = anyKey
		merged[p.Table] = p
	}
	s.list = append(slices.Collect(maps.Values(merged)), s.list[older:]...)
}

// take empties the list, and returns its periods.
func (s *periods) take() (list []period) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list, s.list = s.list, nil
	return list
}

// contested returns the tables in which a period of the list overlaps one of the given periods.
func (s *periods) contested(others []period) (tables []schema.UUID) {
	byKey := map[uint32][]period{}
	for _, p := range others {
		byKey[p.Key] = append(byKey[p.Key], p)
	}
	s.mu.Lock()
	list := s.list // its elements are never overwritten
	s.mu.Unlock()
	for _, p := range list {
		rivals := byKey[p.Key]
		if p.Key == anyKey {
			rivals = others
		}
		if !slices.Contains(tables, p.Table) && (slices.ContainsFunc(rivals, p.meets) || slices.ContainsFunc(byKey[anyKey], p.meets)) {
			tables = append(tables, p.Table)
		}
	}
	return tables
}

// noteLatecomers is called after both clusters have applied a write. It lists the statements that change a row marker, and that the check
// of a window may have missed. Windows are in the origin's time, and half of lateAfter allows for the nodes' errors in estimating it.
func (p *passage) noteLatecomers(w *exec.Mirrored) {
	if !p.originDecides || p.record().Snapshots == nil {
		return
	}
	earliest, now := p.originClock.bounds()
	for i := range w.Statements {
		s := &w.Statements[i]
		changesMarker := s.Verb == planner.Insert || s.Verb == planner.Delete && len(s.Assignments) == 0
		if changesMarker && (earliest.IsZero() || s.Timestamp < now.Add(-lateAfter/2).UnixMicro()) {
			p.latecomers.add(periodOf(s, s.Timestamp))
		}
	}
}

// tellLatecomers lets all nodes compare this node's late writes with their windows.
func (r *run) tellLatecomers(ctx context.Context) error {
	// The switch must not find the list empty while another call is still sending its content.
	select {
	case r.telling <- struct{}{}:
		defer func() { <-r.telling }()
	case <-ctx.Done():
		return ctx.Err()
	}
	all := r.latecomers.take()
	for some := range slices.Chunk(all, periodsPerQuestion) {
		if _, err := r.askAll(ctx, question{Ask: askServing, Late: some}); err != nil {
			r.latecomers.add(all...)
			return err
		}
	}
	return nil
}

// judgeLatecomers commits a flaw for each table in which a late write has hit one of this node's windows.
func (r *run) judgeLatecomers(ctx context.Context, late []period) error {
	for _, t := range r.tablesWith(r.record(), r.pastWindows.contested(late)) {
		if err := r.noteFlaws(ctx, t, flawOrder); err != nil {
			return err
		}
	}
	return nil
}
