package storage

import (
	"log/slog"
	"maps"
	"math"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/request"
)

// backPressure slows the writes to tables whose compaction is behind, so that the number of SSTables per read stays bounded. The
// compaction manager reports which tables are behind. Back pressure never refuses or stops a write.
type backPressure struct {
	bg    *background.Group
	limit int // compaction_backlog_limit
	// brakes has an entry for each table that is behind, and is nil if there is none. The map is replaced, never changed.
	brakes atomic.Pointer[map[schema.UUID]*brake]
	// delayed is the sum of all delays, in nanoseconds.
	delayed atomic.Int64
}

// brake paces the writes of one table.
type brake struct {
	pacer pacer
	rate  atomic.Int64 // bytes of mutations per second
}

const (
	// These constants set the write rate of a table whose compaction backlog has reached compaction_backlog_limit. At the limit, the rate
	// is firstShare times compaction_throughput. The rate halves each time the backlog grows by another 1/halvingPart of the limit. It
	// never falls below leastShare times compaction_throughput. At some rate between these bounds, compaction keeps up with the writes.
	firstShare, leastShare, halvingPart = 4.0, 1.0 / 32, 5
	// maxBrake is the longest delay of one write. It is well below write_request_timeout.
	maxBrake = 500 * time.Millisecond
)

// This method records the compaction backlog of a table. The backlog is 0 once compaction has caught up. The table's name is needed for
// log messages. The parameter "throughput" is compaction_throughput in bytes per second. Only one goroutine may call this method.
func (p *backPressure) set(table schema.UUID, name string, backlog int, throughput int64) {
	next := map[schema.UUID]*brake{}
	if old := p.brakes.Load(); old != nil {
		maps.Copy(next, *old)
	}
	if backlog == 0 {
		delete(next, table)
		p.bg.Log.InfoContext(event.Ends(name), "Writes to a table are no longer slowed for its compaction", slog.String("table", name))
	} else {
		if next[table] == nil {
			next[table] = &brake{pacer: pacer{origin: time.Now()}}
			p.bg.Log.WarnContext(event.Begins(name, nil), "Compaction is behind, so writes to the table are slowed. If that lasts, raise compaction_throughput or concurrent_compactors",
				slog.String("table", name), slog.Int("waiting_sstables", backlog))
		}
		share := firstShare * math.Exp2(-halvingPart*float64(backlog-p.limit)/float64(p.limit))
		next[table].rate.Store(int64(max(share, leastShare)*float64(throughput)) + 1)
	}
	if len(next) == 0 {
		p.brakes.Store(nil)
	} else {
		p.brakes.Store(&next)
	}
}

// This method blocks a write for as long as the rate limits of the written tables require. The map "brakes" holds the rate limit of each
// table whose compaction is behind.
func (p *backPressure) delay(brakes map[schema.UUID]*brake, ms []request.Mutation) {
	var wait time.Duration
	for i := range ms {
		if b := brakes[ms[i].Table.ID]; b != nil {
			wait = max(wait, b.take(len(ms[i].Data)))
		}
	}
	p.sleep(wait, &p.delayed)
}

// sleep delays a write, and adds the delay to a sum of nanoseconds.
func (p *backPressure) sleep(wait time.Duration, sum *atomic.Int64) {
	if wait < minSleep {
		return
	}
	sum.Add(int64(wait))
	select {
	case <-time.After(wait):
	case <-p.bg.Done():
	}
}

// take reserves a time slot for a write of the given size, and returns how long the write must wait.
func (b *brake) take(bytes int) time.Duration {
	return b.pacer.reserve(bytes, float64(b.rate.Load()), maxBrake)
}

// tables returns how many tables are slowed.
func (p *backPressure) tables() int {
	if brakes := p.brakes.Load(); brakes != nil {
		return len(*brakes)
	}
	return 0
}

// Behind reports whether writes are slowed for compaction, because it is behind with a table or must make room on the disk.
func (e *Engine) Behind() bool {
	p := e.throttle.pressure.Load()
	return p != nil && p.disk != nil || e.throttle.backlogs.brakes.Load() != nil
}
