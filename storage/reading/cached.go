package reading

import (
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/rowcache"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
)

// maxCachedPartition limits the bytes that the row cache keeps of one partition. The cache keeps only the first rows of a larger
// partition.
const maxCachedPartition = 128 << 10

// This method uses the row cache to return the data that the SSTables hold of a partition. It returns nil if no SSTable has the partition.
// If the partition is not in the cache and the read begins at the partition's first row, the partition is added to the cache. The result
// ok is false if the cache cannot serve the read.
func (s *lookups) cached(tok token.Token, key []byte, slices []row.Slice) (p *row.Partition, ok bool) {
	v, c := s.state, s.store.RowCache()
	if c == nil || v.CachedRows == 0 || s.read.Keys == nil || s.read.BypassCache || s.read.Picker != nil || len(v.SSTables) == 0 {
		return nil, false
	}
	c.Requests.Add(1)
	page := pageOf(key)
	e := rowcache.Entry(c.Page(v.RowCacheID, page))
	if e != nil {
		e = s.current(e, page, key)
	}
	if e != nil {
		c.Hits.Add(1)
	} else {
		if v.CachedRows < math.MaxInt && !fromFirst(slices, s.read.Reversed) {
			return nil, false
		}
		var found bool
		if e, found = s.fill(page, key); e == nil {
			return nil, !found && s.err == nil
		}
	}
	t := v.Layout.Table
	if e.Complete() {
		return s.kept.Open(t, e, tok, slices, s.read.Reversed), true
	}
	end := e.End(t)
	if s.read.Reversed || len(slices) > 0 && row.CompareCuts(t, row.StartCut(slices[0].Start), end) >= 0 {
		return nil, false
	}
	p = s.kept.Open(t, e, tok, slices, false)
	if rest := behindCut(t, slices, end); len(rest) > 0 {
		p.Rows = merge.Follow(t, p.Rows, end, func() (row.Unfiltereds, error) {
			parts := make([]*row.Partition, 0, len(v.SSTables))
			for i := range v.SSTables {
				if parts = append(parts, s.lookupTable(i, key, rest, false)); s.err != nil {
					return nil, s.err
				}
			}
			if p := merge.Partitions(v.Layout, parts, false); p != nil {
				return p.Rows, nil
			}
			return nil, nil
		})
	}
	return p, true
}

// pageOf hashes a partition key. The row cache uses the hash as its key for that partition.
func pageOf(key []byte) int64 {
	h, _ := token.Hash128(key, 0)
	return h
}

// fromFirst reports whether a read begins at the first row of the partition.
func fromFirst(slices []row.Slice, reversed bool) bool {
	return !reversed && (slices == nil || len(slices) > 0 && len(slices[0].Start.Values) == 0)
}

// behindCut returns the parts of the slices after a position; nil slices mean all rows.
func behindCut(t *schema.Table, slices []row.Slice, at row.Cut) []row.Slice {
	if slices == nil {
		slices = []row.Slice{row.All}
	}
	var out []row.Slice
	for _, sl := range slices {
		if row.CompareCuts(t, row.EndCut(sl.End), at) <= 0 {
			continue
		}
		if row.CompareCuts(t, row.StartCut(sl.Start), at) < 0 {
			sl.Start = row.Bound{Values: at.Values, Inclusive: !at.After}
		}
		out = append(out, sl)
	}
	return out
}

// This method checks a row cache entry and returns it. The result is nil if the entry belongs to another key or is out of date. An entry
// is valid if it was read from exactly those SSTables that may hold the partition now. A valid entry is marked as checked for the current
// set of SSTables.
func (s *lookups) current(e rowcache.Entry, page int64, key []byte) rowcache.Entry {
	v := s.state
	if !e.Of(key) {
		return nil
	}
	if e.Set() == v.SetID {
		return e
	}
	asked := e.Tables()
	n := 0
	for i := range v.SSTables {
		if f := v.SSTables[i].File; f.Reader().MayContain(key) {
			if n++; !slices.Contains(asked, manifest.GenerationOf(f.Descriptor())) {
				return nil
			}
		}
	}
	if n != len(asked) {
		return nil
	}
	e = e.WithSet(v.SetID)
	s.store.RowCache().ReplacePage(v.RowCacheID, page, e)
	return e
}

// This method reads the first rows of a partition from the SSTables and caches them. The result "found" is false if no SSTable has the
// partition. The returned entry is nil if the partition cannot be cached, or if s.err is set.
func (s *lookups) fill(page int64, key []byte) (e rowcache.Entry, found bool) {
	v := s.state
	var asked []uint64
	parts := make([]*row.Partition, 0, len(v.SSTables))
	for i := range v.SSTables {
		t := &v.SSTables[i]
		if t.Err != nil {
			return nil, true // the read itself will return the error
		}
		if !t.Reader().MayContain(key) {
			continue
		}
		number := manifest.GenerationOf(t.Descriptor())
		if number == 0 {
			return nil, true // cache only SSTables named by a generation number, because other names may be reused
		}
		asked = append(asked, number)
		parts = append(parts, s.lookupTable(i, key, nil, false))
		if s.err != nil {
			return nil, true
		}
	}
	p := merge.Partitions(v.Layout, parts, false)
	if p == nil {
		return nil, false
	}
	e, err := rowcache.Encode(p, v.SetID, asked, rowcache.Limits{Rows: v.CachedRows, Now: s.read.Now, Bytes: maxCachedPartition})
	if err != nil {
		s.err = s.wrap(err)
		return nil, true
	}
	if e != nil {
		s.store.RowCache().ReplacePage(v.RowCacheID, page, e)
	}
	return e, true
}
