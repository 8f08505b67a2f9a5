package migration

import (
	"context"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/row"
)

// The origin takes the timestamp of a conditional write from its Paxos ballot, and does not report it. The origin's clocks bound that
// timestamp to a window, and this cluster stores the write at the start of the window. That estimate has the same effect as the true
// timestamp unless another write to the row lies in the window. So a conditional write waits until its window is clear of the writes before
// and after it, and the node checks a little later that the window has stayed clear.

// longestGap limits each of the two waits of a conditional write.
const longestGap = 25 * time.Millisecond

// EarliestBallot implements exec.Mirror. Cassandra rounds the time of a ballot down to a millisecond, so the estimate is the last
// microsecond of the millisecond before.
func (p *passage) EarliestBallot(ctx context.Context) int64 {
	earliest, latest := p.originClock.bounds()
	if earliest.IsZero() {
		return 0
	}
	// Earlier plain writes have their timestamps from the clients' clocks, for which this node's clock stands.
	if now := p.clock.Wall(); now.After(latest) && now.Sub(earliest) < longestGap {
		latest = now
	}
	// The margin allows for drift during the wait. If ctx ends, the estimate is still a lower bound.
	const margin = 2 * longestGap / driftPart
	_ = backoff.Sleep(ctx, min(longestGap, latest.Add(margin).Truncate(time.Millisecond).Add(time.Millisecond+margin).Sub(earliest)))
	earliest, _ = p.originClock.bounds()
	return earliest.Truncate(time.Millisecond).UnixMicro() - 1
}

// isEstimateOf reports whether a timestamp in this cluster has the form that EarliestBallot gives it, and lies so shortly before a
// timestamp of the origin that one conditional write can span both.
func (s *Service) isEstimateOf(ours, theirs int64) bool {
	t := s.node.Timeouts()
	return ours%1000 == 999 && ours < theirs && theirs-ours <= (t.CAS+t.Read+maxSkew).Microseconds()
}

// window describes a conditional write that has inserted a row or deleted rows. Other conditional writes change only cells, and the
// comparison sees their effect.
type window struct {
	scope
	// The write's timestamp at the origin lies between "from" and "to". This cluster has stored the write with the timestamp "from".
	from, to int64
	deletes  bool
	// expiry is the time at which the inserted row marker expires, in Unix seconds. It is 0 if the marker has no TTL.
	expiry int64
	ended  time.Time
}

// isContested reports whether the row marker that this cluster stores could differ from the origin's, depending on the write's true
// timestamp. "deleted" is the timestamp of the newest deletion that covers the row.
func (w *window) isContested(marker row.Liveness, deleted int64) bool {
	switch {
	case max(marker.Timestamp, deleted) > w.to:
		return false
	case w.deletes:
		return marker.Timestamp > max(w.from, deleted)
	}
	// With protocol v4 the origin counts a TTL from its own clock, so the marker from a snapshot may expire a little earlier or later.
	sameExpiry := marker.TTL == 0 && w.expiry == 0 || marker.TTL != 0 && max(marker.Expiry-w.expiry, w.expiry-marker.Expiry) <= 1
	return deleted >= w.from || marker.Timestamp >= w.from && !sameExpiry
}

// noteBallot is called after both clusters have applied a conditional write. When the origin answered, none of its clocks was later than
// "latest".
func (p *passage) noteBallot(ctx context.Context, w *exec.Mirrored, latest time.Time) {
	if m := p.record(); m.Snapshots == nil || m.Flaws[nameOf(w.Table)]&flawOrder != 0 {
		return
	}
	// A batch deletes a range just before its ballot. The rows that the same batch inserts do not contest that deletion.
	var ballot int64
	for i := range w.Statements {
		ballot = max(ballot, w.Statements[i].Timestamp)
	}
	watched := false
	for _, s := range w.Statements {
		x := &window{from: ballot, to: latest.UnixMicro(), deletes: s.Verb == planner.Delete && len(s.Assignments) == 0, ended: time.Now()}
		if s.TTL > 0 {
			x.expiry = w.Now + int64(s.TTL)
		}
		// The static row comes first among the scopes, and has no marker.
		scopes := scopesOf(&s)
		if x.scope = scopes[len(scopes)-1]; !x.static && (x.deletes || s.Verb == planner.Insert) {
			p.pastWindows.add(periodOf(&s, x.to))
			if watched = p.windows.add(x); !watched {
				p.pendingFlaws.add(pendingFlaw{w.Table, flawOrder})
			}
		}
	}
	// The answer waits, so that the client's next write lies after the window. If ctx ends, the check still notices a write in the window.
	if gap := latest.Sub(p.clock.Wall()); watched && gap <= longestGap {
		_ = backoff.Sleep(ctx, gap+time.Microsecond)
	}
}

// checkWindow reads the rows of a conditional write from this cluster, and commits a flaw if another write contests one of their markers.
func (r *run) checkWindow(ctx context.Context, w *window) error {
	source, err := r.port.Stored(ctx, w.read(r.now()))
	if err != nil {
		return err
	}
	defer source.Close()
	p := source.Next()
	if p == nil {
		return source.Err()
	}
	// The rows of a range are judged one by one. A single row is judged at the end, because only tombstones may be left of it.
	marker, deleted, contested := row.NoLiveness, p.Deletion, false
	for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
		if u.Row == nil {
			deleted = deleted.Max(u.Marker.Opened)
			continue
		}
		marker, deleted = u.Row.Liveness, deleted.Max(u.Row.Deletion)
		contested = contested || w.rows != nil && w.isContested(marker, u.Row.Deletion.Timestamp)
	}
	if err := p.Rows.Err(); err != nil || !contested && !w.isContested(marker, deleted.Timestamp) {
		return err
	}
	return r.noteFlaws(ctx, w.table, flawOrder)
}
