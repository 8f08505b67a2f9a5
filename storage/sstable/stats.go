package sstable

import (
	"hash/crc32"
	"math"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// maxStatistics limits the size of Statistics.db, which is read completely. Only the names of columns and types can make that file large.
const maxStatistics = 16 << 20

// Statistics is the content of Statistics.db. Source: org.apache.cassandra.io.sstable.metadata.MetadataSerializer.
type Statistics struct {
	// Partitioner is the class whose tokens order the SSTable, or LocalPartitioner for an index table.
	Partitioner  string
	FilterChance float64
	Cardinality  []byte // a HyperLogLog++ of the keys, not decoded
	Stats        Stats
	Header       Header
}

// LogPosition is a position in the commit log of the node that wrote the SSTable.
type LogPosition struct {
	Segment int64
	Offset  int32
}

// Bucket is one bucket of a histogram. It counts the values that are greater than the previous bucket's Offset, and at most its own
// Offset.
type Bucket struct{ Offset, Count int64 }

// DropTime counts tombstones with approximately the same local deletion time.
type DropTime struct {
	Second float64 // Unix time
	Count  int64
}

// Stats is the component STATS. Source: org.apache.cassandra.io.sstable.metadata.StatsMetadata.
type Stats struct {
	PartitionSizes, PartitionCells []Bucket
	LogUpper, LogLower             LogPosition
	LogIntervals                   [][2]LogPosition
	MinTimestamp, MaxTimestamp     int64
	MinLocal, MaxLocal             int64 // row.NoLocal for none
	MinTTL, MaxTTL                 int32
	CompressionRatio               float64 // or notCompressed
	DropTimes                      []DropTime
	Level                          int32
	RepairedAt                     int64 // Unix milliseconds; 0 if not repaired
	// MinClustering and MaxClustering are prefixes of the lowest and the highest clustering or bound. In the versions oa and da, the field
	// Covered holds the same bounds together with their kinds.
	MinClustering, MaxClustering [][]byte
	Covered                      *Covered
	LegacyCounters               bool
	Columns, Rows                int64
	PendingRepair                *schema.UUID
	Transient                    bool
	HostID                       *schema.UUID
	// The following fields only exist in oa and da. For older versions PartitionDeletions is true, FirstKey and LastKey
	// are nil, and TokenCoverage is NaN.
	PartitionDeletions bool
	FirstKey, LastKey  []byte
	TokenCoverage      float64

	// The flag "sparse" is true if the histograms keep only their non-empty buckets. The bucket after each non-empty one is kept too,
	// because it stores that bucket's upper bound.
	sparse bool
}

// notCompressed is the CompressionRatio of an uncompressed SSTable.
const notCompressed = -1

// Covered is the range of clusterings in an SSTable of version oa or da.
type Covered struct {
	Types      []string
	Start, End Bound
	// encoded is the whole range, as it is encoded in the file.
	encoded []byte
}

// The numbers of the components in Statistics.db.
const (
	statValidation = iota
	statCompaction
	statStats
	statHeader
	statComponents
)

// parseStatistics decodes Statistics.db. The file begins with a list of the offsets of its components, which may come in any order.
func parseStatistics(b []byte, name string, v Version) (*Statistics, error) {
	s := &Statistics{}
	if err := s.parseFile(b, name, v); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *Statistics) parseFile(b []byte, name string, v Version) error {
	c := cursor{b: b, file: name}
	n := c.count32(8)
	if v.checksums() {
		c.checksum(b[:min(4, len(b))])
	}
	var offsets [statComponents]int
	var starts []int
	for range n {
		at := c.at()
		kind, off := c.i32(), int(c.i32())
		if c.err != nil {
			break
		}
		if kind < 0 || kind >= statComponents || offsets[kind] != 0 {
			return corrupt(name, at, "component %d is unknown or occurs twice", kind)
		}
		if off <= 0 || off > len(b) {
			return corrupt(name, at+4, "component %d cannot be at %d of %d bytes", kind, off, len(b))
		}
		offsets[kind] = off
		starts = append(starts, off)
	}
	if v.checksums() && c.err == nil {
		c.checksum(b[:4], b[8:c.i])
	}
	if c.err != nil {
		return c.err
	}
	s.FilterChance = math.NaN()
	for kind, off := range offsets {
		if off == 0 {
			if kind == statCompaction {
				continue
			}
			return corrupt(name, 0, "component %d is missing", kind)
		}
		end := len(b)
		for _, o := range starts {
			if o > off {
				end = min(end, o)
			}
		}
		if off < c.i {
			return corrupt(name, int64(off), "component %d overlaps the table of components", kind)
		}
		part := cursor{b: b[off:end], file: name, base: int64(off)}
		if v.checksums() {
			part.trailer()
		}
		s.parse(&part, kind, v)
		if part.err != nil {
			return part.err
		}
	}
	return nil
}

// checksum reads a stored CRC32, and compares it with the CRC32 of the given byte slices taken together.
func (c *cursor) checksum(parts ...[]byte) {
	h := crc32.NewIEEE()
	for _, p := range parts {
		h.Write(p)
	}
	if stored := c.u32(); c.err == nil && stored != h.Sum32() {
		c.i -= 4
		c.fail("checksum %08x, stored %08x", h.Sum32(), stored)
	}
}

// trailer verifies the CRC32 at the end of b and removes it.
func (c *cursor) trailer() {
	n := len(c.b) - 4
	if n < 0 {
		c.fail("no room for a checksum")
		return
	}
	end := *c
	end.i = n
	if end.checksum(c.b[:n]); end.err != nil {
		c.err = end.err
	}
	c.b = c.b[:n]
}

func (s *Statistics) parse(c *cursor, kind int, v Version) {
	switch kind {
	case statValidation:
		s.Partitioner, s.FilterChance = c.utf(), c.f64()
	case statCompaction:
		if c.left() > 0 {
			s.Cardinality = c.take(c.count32(1))
		}
	case statStats:
		s.Stats.parse(c, v)
	case statHeader:
		s.Header.parse(c)
	}
}

func (s *Stats) parseBuckets(c *cursor) []Bucket {
	var room [192]Bucket // more than Cassandra writes
	buckets, follows := room[:0], false
	for range c.count32(16) {
		b := Bucket{c.i64(), c.i64()}
		if !s.sparse || b.Count != 0 || follows {
			buckets = append(buckets, b)
		}
		follows = b.Count != 0
	}
	return append(make([]Bucket, 0, len(buckets)), buckets...)
}

func parseLogPosition(c *cursor) LogPosition { return LogPosition{c.i64(), c.i32()} }

// statLocal reads a local deletion time of the statistics.
func statLocal(c *cursor, v Version) int64 { return localOf(c.u32(), v) }

// localOf converts a stored local deletion time to seconds. The greatest value that the format can store means that there is no deletion
// time.
func localOf(u uint32, v Version) int64 {
	if u == math.MaxUint32 || u == math.MaxInt32 && !v.modern() {
		return row.NoLocal
	}
	return int64(u)
}

func (s *Stats) parse(c *cursor, v Version) {
	s.PartitionSizes, s.PartitionCells = s.parseBuckets(c), s.parseBuckets(c)
	s.LogUpper = parseLogPosition(c)
	s.MinTimestamp, s.MaxTimestamp = c.i64(), c.i64()
	s.MinLocal, s.MaxLocal = statLocal(c, v), statLocal(c, v)
	s.MinTTL, s.MaxTTL = c.i32(), c.i32()
	s.CompressionRatio = c.f64()
	s.parseDropTimes(c, v)
	s.Level, s.RepairedAt = c.i32(), c.i64()
	if v.modern() {
		s.Covered = parseCovered(c)
	} else {
		s.MinClustering, s.MaxClustering = parsePrefix(c), parsePrefix(c)
	}
	s.LegacyCounters = c.u8() != 0
	s.Columns, s.Rows = c.i64(), c.i64()
	if v.logLowerBound() {
		s.LogLower = parseLogPosition(c)
	}
	if v.logIntervals() {
		for range c.count32(24) {
			s.LogIntervals = append(s.LogIntervals, [2]LogPosition{parseLogPosition(c), parseLogPosition(c)})
		}
	}
	if v.checksums() {
		s.PendingRepair = parseUUID(c)
		s.Transient = c.u8() != 0
	}
	if v.hostID() {
		s.HostID = parseUUID(c)
	}
	s.PartitionDeletions, s.TokenCoverage = true, math.NaN()
	if v.modern() {
		s.PartitionDeletions = c.u8() != 0
		s.FirstKey, s.LastKey = c.vbytes(), c.vbytes()
		s.TokenCoverage = c.f64()
	}
}

func (s *Stats) parseDropTimes(c *cursor, v Version) {
	c.i32() // maximum number of bins in the histogram
	size := 16
	if v.modern() {
		size = 12
	}
	n := c.count32(size)
	s.DropTimes = make([]DropTime, n)
	for i := range s.DropTimes {
		if v.modern() {
			s.DropTimes[i] = DropTime{float64(c.i64()), int64(c.i32())}
		} else {
			s.DropTimes[i] = DropTime{c.f64(), c.i64()}
		}
	}
}

// parsePrefix reads the values of a clustering prefix, each with a 16-bit length.
func parsePrefix(c *cursor) [][]byte {
	values := make([][]byte, c.count32(2))
	for i := range values {
		values[i] = c.sbytes()
	}
	return values
}

func parseUUID(c *cursor) *schema.UUID {
	if c.u8() == 0 || c.err != nil {
		return nil
	}
	b := c.take(16)
	if b == nil {
		return nil
	}
	id := schema.UUID(b)
	return &id
}

func parseCovered(c *cursor) *Covered {
	s, start := &Covered{}, c.i
	n := c.count(1)
	var values []valueType
	for range n {
		at := c.at()
		name := string(c.vbytes())
		s.Types = append(s.Types, name)
		if c.err != nil {
			return nil
		}
		t, err := parseColumnType(name)
		if err != nil {
			c.err = corrupt(c.file, at, "%v", err)
			return nil
		}
		values = append(values, valueTypeOf(t.typ))
	}
	s.Start, s.End = parseBound(c, nil, values), parseBound(c, nil, values)
	if c.err == nil {
		s.encoded = c.b[start:c.i]
	}
	return s
}
