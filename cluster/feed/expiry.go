package feed

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// expiries makes a runner read a row again when one of its TTLs ends. It keeps a timer for the rows that expire first. A sweep, which is a scan
// that sends only expired rows, finds the other rows, and those that an earlier runner has sent. All times are in Unix seconds.
type expiries struct {
	// sent is the time up to which the sink has all expiries. It is 0 if the feed lacks the option "expiry".
	sent int64
	// Each row of the consumer that expires before "horizon" is in "timers" or in "due". The timers take "bytes" of memory, and may take "room".
	horizon     int64
	timers      map[name]int64
	bytes, room int
	// due lists the rows whose timers had run out at the time "checked". The present round has taken the first "taken" of them.
	due     []name
	checked int64
	taken   int
	// sweep is nil between sweeps. The next one does not begin before "rested".
	sweep  *sweep
	rested time.Time
}

// sweep is a pass over all tables of a feed.
type sweep struct {
	// from was expiries.sent when the sweep began, and horizon becomes expiries.horizon when it ends.
	from, horizon int64
	began         time.Time
	// tables lists the tables that are left, and place is the place in the first of them.
	tables []schema.UUID
	place  scanPlace
}

const (
	// timerBytes is the memory of a timer besides its key.
	timerBytes = 120
	// The timers of all runners on a node take at most 1/timerPart of Options.Memory. A runner looks at each timer once a second.
	timerPart, mostTimers = 16, 1 << 20
	// mostDue limits the expired rows of a round, so that notices do not wait long.
	mostDue = 10_000
	// After a sweep, the runner rests for sweepRest times as long as the sweep took.
	sweepRest = 3
)

func newExpiries(sent int64) expiries {
	return expiries{sent: sent, horizon: sent + 1, timers: map[name]int64{}}
}

func (n name) bytes() int { return len(n.key) + len(n.part) + timerBytes }

// reach returns the time before which rows need timers.
func (e *expiries) reach() *int64 {
	if e.sweep != nil {
		return &e.sweep.horizon
	}
	return &e.horizon
}

// note sets the timer for a row that has been read.
func (e *expiries) note(c *envelope.Change) {
	if e.sent == 0 {
		return
	}
	n := name{c.Table.ID, string(c.Key), string(row.AppendValues(nil, c.Row.Clustering)), notice.Row}
	if c.Static {
		n.part, n.kind = "", notice.Static
	}
	// An earlier timer stays, because the sink may never get the state that has just been read.
	at := envelope.FirstExpiry(c.Row)
	if old, set := e.timers[n]; set {
		e.timers[n] = min(old, at)
	} else if at < *e.reach() {
		if e.timers[n], e.bytes = at, e.bytes+n.bytes(); e.bytes > e.room {
			e.dropLaterHalf()
		}
	}
}

// dropLaterHalf leaves the rows that expire last to a later sweep.
func (e *expiries) dropLaterHalf() {
	middle := slices.Sorted(maps.Values(e.timers))[len(e.timers)/2]
	e.horizon = min(e.horizon, middle)
	*e.reach() = min(*e.reach(), middle)
	for n, at := range e.timers {
		if at >= middle {
			delete(e.timers, n)
			e.bytes -= n.bytes()
		}
	}
}

// take returns at most so many rows whose timers have run out. It returns them again until a round has been delivered.
func (e *expiries) take(now int64, most int) []name {
	if len(e.due) == 0 && now != e.checked {
		e.checked = now
		for n, at := range e.timers {
			if at <= now {
				delete(e.timers, n)
				e.due, e.bytes = append(e.due, n), e.bytes-n.bytes()
			}
		}
		slices.SortFunc(e.due, func(a, b name) int { // the simulator needs the same order in each run
			return cmp.Or(slices.Compare(a.table[:], b.table[:]), cmp.Compare(a.key, b.key), cmp.Compare(a.part, b.part))
		})
	}
	e.taken = min(len(e.due), most)
	return e.due[:e.taken]
}

// sweepAt returns the present sweep, or nil. It begins one if rows without timers may have expired.
func (e *expiries) sweepAt(now time.Time, tables []schema.UUID) *sweep {
	if e.sent != 0 && e.sweep == nil && now.Unix() >= e.horizon && !now.Before(e.rested) {
		e.sweep = &sweep{from: e.sent, horizon: row.NoLocal, began: now, tables: tables, place: scanPlace{start: request.KeyBound{Open: true}}}
	}
	return e.sweep
}

// visit sends a row if a part of it has expired since the time "from", and otherwise only sets its timer. The row "live" is nil if it is gone.
func (s *sweep) visit(x *round, c envelope.Change, stored, live *row.Row) {
	now := x.now()
	ended := func(ttl int32, at int64) bool { return ttl > 0 && at > s.from && at <= now }
	c.Op, c.Row = envelope.Updated, live
	if ended(stored.Liveness.TTL, stored.Liveness.Expiry) || slices.ContainsFunc(stored.Cells, func(c row.Cell) bool { return ended(c.TTL, c.Local) }) {
		x.emitRow(c, stored.Clustering, live)
	} else if live != nil {
		x.expiries.note(&c)
	}
}

// delivered notes that the sink has confirmed a round. The parameter "swept", unless nil, is the place that the sweep has reached.
func (e *expiries) delivered(now time.Time, swept *scanPlace) {
	switch s := e.sweep; {
	case swept == nil:
	case !swept.ended:
		s.place = *swept
	case len(s.tables) > 1:
		s.tables, s.place = s.tables[1:], scanPlace{start: request.KeyBound{Open: true}}
	default:
		e.sweep, e.horizon, e.rested = nil, s.horizon, now.Add(sweepRest*now.Sub(s.began))
	}
	if e.due = e.due[e.taken:]; e.sent != 0 && len(e.due) == 0 {
		e.sent, e.due = max(e.sent, min(e.checked, e.horizon-1)), nil
	}
}
