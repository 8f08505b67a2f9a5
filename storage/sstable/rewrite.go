package sstable

import (
	"maps"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// A rewrite of an SSTable with at most maxHashedKeys keys keeps the hashes of all keys in memory, so that it can size the Bloom filter
// exactly.
const maxHashedKeys = 512 << 10

// RewriteOptions returns the options for writing some or all partitions of the SSTable again, with the columns of t.
func (r *Reader) RewriteOptions(t *schema.Table) WriterOptions {
	s := r.Statistics()
	o := WriterOptions{Table: t, Partitioner: s.Partitioner, RepairedAt: s.Stats.RepairedAt, Encoding: EncodingOf([]*Reader{r})}
	if keys := r.EstimatedKeys(); keys > maxHashedKeys {
		o.ExpectedKeys = keys
	}
	return o
}

// MergeOptions returns the options for merging those partitions of one or more SSTables that lie in the given ranges, with the columns of
// t. The result is unrepaired. It also returns the format features that the result needs.
func MergeOptions(readers []*Reader, t *schema.Table, ranges token.Ranges) (o WriterOptions, needs Needs, err error) {
	o = WriterOptions{Table: t, Partitioner: readers[0].stats.Partitioner, Encoding: EncodingOf(readers)}
	for _, r := range readers {
		needs = needs.With(r.Needs())
	}
	distinct := DistinctKeys(readers)
	if distinct <= maxHashedKeys {
		return o, needs, nil
	}
	var all, inside float64
	for _, r := range readers {
		share, err := r.Share(ranges)
		if err != nil {
			return o, needs, err
		}
		all += float64(r.EstimatedKeys())
		inside += share * float64(r.EstimatedKeys())
	}
	if keys := int64(float64(distinct) * inside / all); keys > maxHashedKeys {
		o.ExpectedKeys = keys
	}
	return o, needs, nil
}

// EncodingOf returns the base values for the timestamps, deletion times and TTLs of an SSTable that is merged from others. Each base is
// the minimum over all inputs.
func EncodingOf(inputs []*Reader) EncodingStats {
	var e EncodingStats
	for i, in := range inputs {
		h := &in.stats.Header
		f := EncodingStats{MinTimestamp: h.MinTimestamp, MinLocal: h.MinLocal, MinTTL: int32(h.MinTTL)}
		if i == 0 {
			e = f
			continue
		}
		e.MinTimestamp, e.MinLocal, e.MinTTL = min(e.MinTimestamp, f.MinTimestamp), min(e.MinLocal, f.MinLocal), min(e.MinTTL, f.MinTTL)
	}
	return e
}

// Growth estimates by how many bytes Data.db grows if it is rewritten with the options of t. Only the way back from ColumnCompressor is
// counted, which can take four times the space, or more if t is not compressed.
func (r *Reader) Growth(t *schema.Table) int64 {
	if !r.ByColumn() || t.Options.ByColumn() {
		return 0
	}
	size := r.data.length
	if want, _ := compressionOf(&t.Options, TableCompression); want != nil && want.class != "NoopCompressor" {
		size = min(size, 4*r.data.size)
	}
	return max(size-r.data.size, 0)
}

// CompressedAs reports whether a rewrite with the options of t would use the SSTable's compression.
func (r *Reader) CompressedAs(t *schema.Table) bool {
	want, err := compressionOf(&t.Options, TableCompression)
	have := r.Compression()
	if want == nil || have == nil {
		return err == nil && want == nil && have == nil
	}
	return have.Compressor == want.class && have.ChunkLength == want.chunk && have.MaxCompressed == want.maxCompressed && maps.Equal(have.Options, want.options)
}
