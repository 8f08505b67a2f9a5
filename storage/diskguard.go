package storage

import (
	"cmp"
	"log/slog"
	"math"
	"time"

	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage/compaction"
)

// These constants decide when the disk counts as full. First, the space that a flush of the memtables needs is subtracted from the free
// space. The disk is full if the rest is below a threshold. The threshold is 1/minFreePart of the disk or minFree bytes, whichever is
// less. The disk stops counting as full at 1.25 times the threshold.
const (
	minFreePart = 20
	minFree     = 1 << 30
)

// Unflushed writes take disk space twice, in the commit log and as room for their flush. So that they cannot fill a disk, memtables are
// flushed when they reach 1/memtablePart of the space above the threshold, and the log is kept within 1/logPart of that space. These rules
// leave alone memtables up to leastEarlyFlush bytes, and a log of up to leastLogSegments segments.
const (
	memtablePart, leastEarlyFlush = 4, 1 << 20
	logPart, leastLogSegments     = 2, 3
)

// errDiskFull is the error for writes while the disk is full. It has the same text as the error of Cassandra's guardrail
// data_disk_usage_percentage_fail_threshold.
var errDiskFull = overloaded("Write request failed because disk usage exceeds failure threshold")

// threshold returns the free space below which a volume of the given size is full.
func threshold(total int64) int64 { return min(total/minFreePart, minFree) }

// space measures the data directories, given the size of the memtables in bytes. Any goroutine may call it.
func (m *maintenance) space(memtables int64) (compaction.Space, error) {
	free, total, err := spaceOf(m.opts.FS, m.undo, m.dir)
	spare := free - threshold(total) - memtables - int64(m.opts.usualSegment()) // the log allocates its next segment in advance
	return compaction.Space{Spare: spare, Loan: threshold(total) / 2, Total: total, Refusing: m.throttle.pressure.Load().diskFull()}, err
}

// spaceForCompaction is maintenance.space with the fields Unflushed and Transient.
func (m *maintenance) spaceForCompaction(memtables int64) (compaction.Space, error) {
	transient := m.tables.TransientBytes() // the measurement may still see files that are deleted meanwhile
	s, err := m.space(memtables)
	s.Unflushed, s.Transient = memtables, max(transient, m.tables.TransientBytes())
	// A volume of the same size is taken for the same volume. A mistake only delays the stripes a little.
	if _, total, failed := m.opts.FS.Space(m.logDir); failed == nil && total == s.Total {
		s.Unflushed += m.log.Size()
	}
	return s, err
}

// checkDisk returns errDiskFull if the volume of the data or of the commit log is full. The parameter "was" is true if the disk was full
// at the previous check. The parameter "used" is the size of the memtables in bytes.
func (m *maintenance) checkDisk(was bool, used int64) error {
	var data compaction.Space
	var logFree, logTotal int64
	var dataErr, logErr error
	unfinished := m.disk.compactions.UnfinishedDuring(func() {
		data, dataErr = m.space(used)
		logFree, logTotal, logErr = spaceOf(m.opts.FS, m.undo, m.logDir)
	})
	left := int64(math.MaxInt64)
	note := func(spare, total int64) {
		// Unfinished outputs must not make writes fail. A compaction may borrow half of the threshold, and notices its limit a moment late.
		spare += min(unfinished, threshold(total)*3/4)
		if was {
			spare -= threshold(total) / 4
		}
		left = min(left, spare)
	}
	// Writes are not refused because the free space is unknown.
	m.disk.squeeze = 0
	if dataErr == nil {
		note(data.Spare, data.Total)
		m.disk.squeeze = m.disk.compactions.Squeeze(data.Spare + unfinished)
	}
	if logErr == nil {
		note(logFree-threshold(logTotal)-int64(m.opts.usualSegment()), logTotal)
	}
	m.throttle.left.Store(max(left, 0))
	if left < 0 || m.log.Full() {
		return errDiskFull
	}
	return nil
}

// diskGuard slows all writes when they would take the room that compaction needs to free space.
type diskGuard struct {
	compactions *compaction.Manager
	log         *slog.Logger
	// squeeze is the result of compaction.Manager.Squeeze at the last check.
	squeeze float64
	brake   brake
	// warned is the time of the last warning.
	warned time.Time
}

const (
	// The write rate begins at firstShare times compaction_throughput, and halves this many times until the squeeze is complete. At some
	// rate in between, compaction frees space as fast as the writes use it.
	squeezeHalvings = 12
	// warnEvery is the shortest time between two warnings about slowed writes.
	warnEvery = time.Hour
)

// pace returns the brake for all writes, or nil if they need not be slowed.
func (g *diskGuard) pace() *brake {
	if g.squeeze == 0 {
		return nil
	}
	share := firstShare * math.Exp2(-squeezeHalvings*g.squeeze)
	g.brake.rate.Store(int64(share*float64(cmp.Or(g.compactions.Throughput(), tuning.CompactionThroughput.Default))) + 1)
	if share < 1 && time.Since(g.warned) > warnEvery {
		g.warned = time.Now()
		g.log.Warn("The disk is nearly full, so writes are slowed until compaction has made room. If that lasts, raise compaction_throughput or add disk space")
	}
	return &g.brake
}
