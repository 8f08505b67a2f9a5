package tableops

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/table"
)

// sampledSSTables is the number of SSTables from which a compression estimate is made. The largest ones hold most of the data.
const sampledSSTables = 4

// EstimateCompression implements admin.Compactor. It first flushes a table that has no SSTable, because only SSTables can be sampled.
func (ops *Service) EstimateCompression(ctx context.Context, t *schema.Table) (operations.CompressionEstimate, error) {
	class := t.Options.Compression["class"]
	out := operations.CompressionEstimate{Class: class[strings.LastIndex(class, ".")+1:], Compressors: []operations.CompressorEstimate{}}
	if stats, err := ops.opts.Engine.TableStats(t.ID); err == nil && stats.LiveSSTableCount == 0 { // Engine.Live reports a dropped table
		if err := ops.Flush(ctx, []*schema.Table{t}); err != nil {
			return out, err
		}
	}
	ops.estimating.Lock()
	defer ops.estimating.Unlock()
	live, err := ops.opts.Engine.Live(t.ID)
	if err != nil {
		return out, localdata.UnlessDropped(err)
	}
	defer live.Release()
	files := slices.SortedFunc(slices.Values(live.Files), func(a, b *table.File) int {
		return cmp.Compare(b.Reader().DataLength(), a.Reader().DataLength())
	})
	var sampled float64
	for i, f := range files {
		out.Uncompressed, out.Stored = out.Uncompressed+f.Reader().DataLength(), out.Stored+f.Reader().DataSize()
		out.Other += f.Size() - f.Reader().DataSize()
		if i < sampledSSTables {
			sampled += float64(f.Reader().DataLength())
		}
	}
	for _, f := range files[:min(len(files), sampledSSTables)] {
		estimates, err := f.Reader().Estimates(ctx)
		if err != nil {
			return out, err
		}
		for i, e := range estimates {
			if i == len(out.Compressors) {
				out.Compressors = append(out.Compressors, operations.CompressorEstimate{Class: e.Compressor})
			}
			c := &out.Compressors[i]
			c.Bytes += int64(float64(e.Bytes) * float64(out.Uncompressed) / max(sampled, 1))
			c.DecodeMicros += float64(e.Decoding.Nanoseconds()) / 1e3 * float64(f.Reader().DataLength()) / max(sampled, 1)
		}
	}
	return out, nil
}
