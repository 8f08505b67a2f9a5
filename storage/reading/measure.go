package reading

import (
	"math"
	"time"

	"github.com/helenusdb/helenus/internal/latency"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sampler"
	"github.com/helenusdb/helenus/storage/table"
)

// measurement records the duration, rows and tombstones of one read. Source:
// org.apache.cassandra.db.ReadCommand.withMetricsRecording.
type measurement struct {
	reader *Reader
	r      *request.Read
	into   *table.Metrics     // nil after end
	times  *latency.Histogram // nil if the read is only measured for the samplers
	begun  time.Time
	// key is the key of the current partition, which is reported to the samplers.
	key []byte
	// These fields count live rows and tombstones. The fields "live" and "tombstones" hold the counts for the current partition. allLive
	// and allTombstones hold the sums over all earlier partitions.
	live, tombstones, allLive, allTombstones int64
}

// This method counts a read in the table's metrics, and reports whether the read's duration, rows and tombstones should be measured too.
// It also returns the histogram for the duration, or nil.
func (rd *Reader) measures(st *table.Store, r *request.Read) (*latency.Histogram, bool) {
	if r.Tally != nil { // one piece of a split scan, which Split counts once
		return nil, r.Tally.Measured
	}
	times := st.Metrics.CountRead(r)
	return times, times != nil || rd.samplers.Active()
}

// This method finishes the counts for the current partition, and starts counting for the partition with the given key.
func (m *measurement) partition(key []byte) {
	if s := m.reader.samplers; s.Active() {
		if len(m.key) > 0 {
			s.Add(sampler.Rows, m.r.Table, m.key, m.live)
			s.Add(sampler.Tombstones, m.r.Table, m.key, m.tombstones)
		}
		m.key = append(m.key[:0], key...)
	}
	m.allLive, m.allTombstones, m.live, m.tombstones = m.allLive+m.live, m.allTombstones+m.tombstones, 0, 0
}

// count counts a row, which may be nil.
func (m *measurement) count(r *row.Row, static bool) *row.Row {
	if r != nil {
		live, dead := lifeOf(r, m.r.Now, math.MinInt64)
		if m.tombstones += dead; live && !static {
			m.live++
		}
	}
	return r
}

// maxSampledQuery limits the text of a slow read that a sampler keeps, in bytes.
const maxSampledQuery = 1024

func (m *measurement) end() {
	into, at := m.into, time.Now()
	if into == nil {
		return
	}
	m.into = nil
	m.partition(nil)
	if t := m.r.Tally; t != nil {
		t.Add(&request.Tally{MeasuredLive: m.allLive, MeasuredTombstones: m.allTombstones})
		return
	}
	if s := m.reader.samplers; s.Active() {
		var key []byte
		for _, key = range m.r.Keys {
			s.Add(sampler.Reads, m.r.Table, key, 1)
		}
		if key != nil || m.r.Keys == nil {
			text := m.r.CQL(key, m.reader.opts.Partitioner.Format)
			s.Add(sampler.ReadTime, m.r.Table, []byte(text[:min(len(text), maxSampledQuery)]), max(at.Sub(m.begun).Microseconds(), 1))
		}
	}
	if m.times == nil {
		return
	}
	m.times.Add(int64(at.Sub(m.begun)))
	into.Scanned(m.allLive, m.allTombstones, at)
}

// measuredRows is an iterator whose measurement ends when it is closed.
type measuredRows struct {
	row.Iterator
	measurement
}

// NextPartition implements row.Iterator.
func (m *measuredRows) NextPartition() bool {
	ok := m.Iterator.NextPartition()
	if ok {
		m.partition(m.Key())
	}
	return ok
}

// Static implements row.Iterator.
func (m *measuredRows) Static() *row.Row { return m.count(m.Iterator.Static(), true) }

// NextRow implements row.Iterator.
func (m *measuredRows) NextRow() *row.Row { return m.count(m.Iterator.NextRow(), false) }

// Close implements row.Iterator.
func (m *measuredRows) Close() {
	m.Iterator.Close()
	m.end()
}

// measuredSource counts the rows of a source.
type measuredSource struct {
	row.Source
	measurement
	p    row.Partition
	rows measuredUnfiltereds
}

// Next implements row.Source.
func (m *measuredSource) Next() *row.Partition {
	p := m.Source.Next()
	if p == nil {
		return nil
	}
	m.partition(p.Key)
	m.count(p.Static, true)
	m.p, m.rows = *p, measuredUnfiltereds{p.Rows, &m.measurement}
	m.p.Rows = &m.rows
	return &m.p
}

type measuredUnfiltereds struct {
	row.Unfiltereds
	m *measurement
}

// Next implements row.Unfiltereds.
func (m *measuredUnfiltereds) Next() *row.Unfiltered {
	u := m.Unfiltereds.Next()
	if u != nil && m.m.count(u.Row, false) == nil {
		m.m.tombstones++
	}
	return u
}
