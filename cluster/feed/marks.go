package feed

import (
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// markEvery is how often a runner begins a resolved mark.
const markEvery = time.Second

// These are the levels of a mark.
const (
	levelAll    = "ALL"
	levelQuorum = "QUORUM"
)

// mark is a resolved mark that is being prepared. It says that all writes which were acknowledged before its time are reflected.
type mark struct {
	at    time.Time
	level string
	// state is the metadata at that time.
	state *metadata.State
	// ends holds the answers whose queues must be delivered to their ends.
	ends map[schema.UUID]*fetched
	// second is true once the first ends are delivered. The ends are then taken once more, because delivering a deletion writes it to
	// further replicas, and only those may know the rows that it hides.
	second bool
	// dated is true if the mark has the time at which earlier scans began, because further scans are pending.
	dated bool
}

// marks holds a runner's resolved marks.
type marks struct {
	pending *mark
	began   time.Time
	// hurries is true while a leaving node waits for a mark.
	hurries bool
	// These fields are saved in the fields of the feed's record that have the same names.
	resolved, complete int64
	settled            uint64
	cleared            []schema.UUID
	// present holds, for each node, the time of the newest mark that it has taken part in. It is nil until the next mark once a node has returned.
	present map[schema.UUID]int64
	// scanned holds, for each table, when the last scan began that has read all replicas.
	scanned map[schema.UUID]time.Time
}

// observe moves the pending mark on with the answers of a round. It returns a mark if the round may send it.
func (ms *marks) observe(x *round) *mark {
	at, level := x.markLevel()
	m := ms.pending
	sameRun := func(n *ring.Node) bool { return m.ends[n.ID] != nil && m.ends[n.ID].Life == x.answers[n.ID].Life }
	if m != nil && (level != m.level || at.Before(m.at) || len(m.ends) != len(x.nodes) || !sliceutil.All(x.nodes, sameRun)) {
		m, ms.pending = nil, nil
	}
	ms.hurries = slices.ContainsFunc(leavers(x.state), func(id schema.UUID) bool { return x.answers[id] != nil && !slices.Contains(x.feed.Cleared, id) })
	switch {
	case m == nil && level != "" && (ms.hurries || x.env.Now().Sub(ms.began) >= markEvery):
		ms.pending, ms.began = &mark{at: at, dated: at.Before(x.began), level: level, state: x.state, ends: x.answers}, x.env.Now()
	case m == nil || !sliceutil.All(x.nodes, func(n *ring.Node) bool { return x.peers[n.ID].delivered.Covers(m.ends[n.ID].End) }):
	case !m.second:
		m.second, m.ends = true, x.answers
	default:
		return m
	}
	return nil
}

// noteScans remembers the scans that a round has ended. Such a scan has sent all that was written before it began.
func (ms *marks) noteScans(x *round) {
	for _, s := range x.feed.Scans {
		if p := x.placeOf(s); p.ended && p.partial == nil {
			ms.scanned[s.Table] = p.since
		}
	}
}

// abandon forgets what no longer holds after a round that was sent only in part. The consumer may have removed a range without getting its live rows.
func (ms *marks) abandon() {
	ms.pending = nil
	clear(ms.scanned)
}

// markLevel returns the latest time and the level of a mark that the round's nodes and the scans allow. The level is "" if they allow none.
func (x *round) markLevel() (at time.Time, level string) {
	s := x.state
	all := !slices.ContainsFunc(s.HomeOf(x.feed), func(n *ring.Node) bool { return x.lacks(n) && (len(n.Tokens) > 0 || s.MoveOf(n.ID) != nil) })
	at = x.began
	for _, scan := range x.feed.Scans {
		switch since := x.marks.scanned[scan.Table]; {
		case !all && scan.NeedsAll:
		case scan.Kind != metadata.Rescan || since.UnixMilli() <= x.report.Resolved:
			return at, ""
		case since.Before(at):
			at = since
		}
	}
	switch {
	case all:
		return at, levelAll
	case x.feed.Settled < s.LastMove: // streams make no notices, so a former replica may have the only notice of a row
		return at, ""
	}
	return at, levelQuorum
}

// leavers returns the nodes that are leaving, and whose rows have been copied.
func leavers(s *metadata.State) (out []schema.UUID) {
	for _, m := range s.Moves {
		if m.Kind == metadata.Leaving && m.Phase >= metadata.Switched {
			out = sliceutil.Append(out, m.Tokens, func(c metadata.TokenChange) schema.UUID { return c.Node })
		}
	}
	return out
}

// delivered notes that the sink has confirmed a mark.
func (ms *marks) delivered(r *runner, m *mark) {
	ms.pending, ms.resolved = nil, m.at.Unix()
	r.report.Resolved, r.report.Level = m.at.UnixMilli(), m.level
	if ms.present == nil {
		ms.present = map[schema.UUID]int64{}
	}
	for id := range m.ends {
		ms.present[id] = ms.resolved
	}
	if m.level == levelAll {
		ms.complete = ms.resolved
	}
	if m.dated {
		return
	}
	ms.cleared = sliceutil.Filter(leavers(m.state), func(id schema.UUID) bool { return m.ends[id] != nil })
	if m.level == levelAll {
		ms.settled = m.state.EndedMoves()
	}
}

// save puts the newest marks into the feed's record.
func (ms *marks) save(f *metadata.Feed, s *metadata.State) {
	if ms.resolved != 0 {
		f.Resolved, f.Memo.Claims = ms.resolved, false
	}
	if ms.complete != 0 {
		f.Complete = ms.complete
	}
	// The other nodes keep tombstones for a node that is down only for max_lag. That node may then bring rows back, so its return causes a scan.
	if released := ms.resolved - int64(f.MaxLag.Seconds()); released > f.Complete && ms.present != nil {
		f.Memo.Released = released
		for _, n := range s.HomeOf(f) {
			if ms.present[n.ID] < released && !slices.Contains(f.Absent, n.ID) {
				f.Absent = append(f.Absent, n.ID)
			}
		}
	}
	f.Settled = max(f.Settled, ms.settled)
	for _, id := range ms.cleared {
		if !slices.Contains(f.Cleared, id) {
			f.Cleared = append(f.Cleared, id)
		}
	}
}
