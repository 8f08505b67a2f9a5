package sstable

import (
	"bytes"
	"sync"
	"unique"
	"weak"

	"github.com/helenusdb/helenus/cql/schema"
)

// The SSTables of a table mostly have the same columns. The data that are derived from the columns take kilobytes, so thousands of
// SSTables share one copy of these data.

// sharedColumns holds the columns of an SSTable header, and the data derived from them. It is safe for concurrent use.
type sharedColumns struct {
	// header is the header without its minimum timestamp, deletion time and TTL.
	header Header
	table  func() (*schema.Table, error)

	mu sync.Mutex // guards projections
	// projections caches a Projection for each schema with which these columns were read lately. The reader and the table of each cached
	// Projection are left unset.
	projections map[weak.Pointer[schema.Table]]*Projection
}

// The caches of parsed columns and of projections are emptied when they reach these sizes. Open SSTables keep the entries that they use.
const (
	mostColumnBytes = 1 << 20
	mostProjections = 256
)

// columnMemo caches the columns of the headers that this process has parsed. The key is the encoded form of the columns.
var columnMemo struct {
	sync.Mutex
	known map[string]*sharedColumns
	// bytes is the total size of the keys in columnMemo.known.
	bytes int
}

// parseShared parses the columns of a header, which are the remaining bytes of c. If a header with the same columns was parsed before,
// that result is reused.
func (h *Header) parseShared(c *cursor) {
	if c.err != nil {
		return
	}
	m, encoded := &columnMemo, c.b[c.i:]
	m.Lock()
	defer m.Unlock()
	s := m.known[string(encoded)]
	if s == nil {
		s = &sharedColumns{}
		if s.header.parseColumns(c); c.err != nil {
			return
		}
		s.table = sync.OnceValues(s.header.table)
		if m.bytes += len(encoded); m.known == nil || m.bytes > mostColumnBytes {
			m.known, m.bytes = map[string]*sharedColumns{}, len(encoded)
		}
		m.known[string(encoded)] = s
	}
	h.KeyType, h.ClusteringTypes, h.Static, h.Regular, h.shared = s.header.KeyType, s.header.ClusteringTypes, s.header.Static, s.header.Regular, s
}

// ownTable returns the schema that the header describes.
func (h *Header) ownTable() (*schema.Table, error) {
	if h.shared == nil {
		return h.table()
	}
	return h.shared.table()
}

// projection returns a copy of the Projection that was kept for a schema, or nil.
func (s *sharedColumns) projection(t *schema.Table) *Projection {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if v := s.projections[weak.Make(t)]; v != nil {
		return new(*v)
	}
	return nil
}

// keep remembers a Projection for other SSTables with these columns.
func (s *sharedColumns) keep(v Projection) {
	if s == nil {
		return
	}
	key := weak.Make(v.table)
	v.r, v.table = nil, nil
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.projections == nil || len(s.projections) >= mostProjections {
		s.projections = map[weak.Pointer[schema.Table]]*Projection{}
	}
	s.projections[key] = &v
}

// slim drops the statistics that a running node does not need, and all references to the bytes of the file. It returns the memory, in
// bytes, that the remaining slices take.
func (s *Statistics) slim() int64 {
	st := &s.Stats
	s.Cardinality, s.Partitioner = nil, unique.Make(s.Partitioner).Value()
	st.FirstKey, st.LastKey = bytes.Clone(st.FirstKey), bytes.Clone(st.LastKey)
	values := [][][]byte{st.MinClustering, st.MaxClustering}
	size := 16*(cap(st.PartitionSizes)+cap(st.PartitionCells)+cap(st.DropTimes)) + 32*cap(st.LogIntervals) + len(st.FirstKey) + len(st.LastKey)
	if c := st.Covered; c != nil {
		c.encoded, values = bytes.Clone(c.encoded), append(values, c.Start.Values, c.End.Values)
		size += 2 * len(c.encoded)
	}
	for _, list := range values {
		cloneValues(list)
		for _, v := range list {
			size += 24 + len(v)
		}
	}
	return int64(size)
}
