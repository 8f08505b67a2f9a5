// Package largest finds the largest partitions of a node's tables, and those with the most tombstones.
//
// It works only while somebody asks, so writes, reads and compactions do nothing for it. It reads only SSTables whose statistics allow for
// such a partition, reads each of them once, and keeps the result in memory for as long as the SSTable lives.
// Source: org.apache.cassandra.metrics.TopPartitionTracker, which collects the same lists during a full repair.
package largest

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// readTime is how long one call reads SSTables. The next call goes on where it has stopped.
const readTime = 2 * time.Second

// Settings say which partitions are listed for each table.
type Settings struct {
	Enabled bool
	// SizeCount and TombstoneCount are the lengths of the two lists.
	SizeCount, TombstoneCount int
	// MinBytes and MinTombstones are the least that an SSTable must hold of a partition, for that part to count.
	MinBytes      int64
	MinTombstones int
}

// Store gives access to a node's SSTables.
type Store interface {
	EachLive(t *schema.Table, f func(*table.File)) error
}

// Finder is safe for concurrent use.
type Finder struct {
	settings Settings
	tables   func() []*schema.Table
	store    Store
	// turn holds a value while a call uses the field "files".
	turn chan struct{}
	// files has an entry for each live SSTable that is worth reading, by its cache id.
	files map[uint64]*survey
}

// New returns a Finder for the tables that the given function lists.
func New(s Settings, tables func() []*schema.Table, store Store) *Finder {
	return &Finder{settings: s, tables: tables, store: store, turn: make(chan struct{}, 1)}
}

// Find lists the partitions of the wanted tables. A partition's figure is the sum of its parts in all SSTables.
func (f *Finder) Find(ctx context.Context, wanted func(*schema.Table) bool) (out admin.LargestPartitions, _ error) {
	if !f.settings.Enabled {
		return out, operations.Unsupported("top_partitions_enabled is false")
	}
	select {
	case f.turn <- struct{}{}:
		defer func() { <-f.turn }()
	case <-ctx.Done():
		return out, ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	live := map[uint64]*survey{}
	for _, t := range f.tables() {
		sizes, tombstones := ranking{}, ranking{}
		err := f.store.EachLive(t, func(file *table.File) {
			r := file.Reader()
			s := f.files[r.CacheID()]
			if s == nil && wanted(t) && f.settings.mayList(r) {
				s = newSurvey(r)
			}
			if s == nil {
				return
			}
			if live[r.CacheID()] = s; !wanted(t) {
				return
			}
			if s.unread > 0 && ctx.Err() == nil {
				s.read(ctx, r, f.settings)
			}
			out.Unread += s.unread
			sizes.add(s.sizes)
			tombstones.add(s.tombstones)
		})
		if err != nil {
			return out, err
		}
		if len(sizes)+len(tombstones) > 0 {
			out.Tables = append(out.Tables, operations.TablePartitions{
				Keyspace: t.Keyspace, Table: t.Name, BySize: sizes.list(t, f.settings.SizeCount), ByTombstones: tombstones.list(t, f.settings.TombstoneCount),
			})
		}
	}
	f.files, out.At = live, time.Now().UnixMilli()
	return out, nil
}

// mayList reports whether an SSTable's statistics allow for a partition that reaches one of the minimums.
func (s Settings) mayList(r *sstable.Reader) bool {
	stats := &r.Statistics().Stats
	sizes := stats.Partitions()
	largest, tombstones := sizes.Max(), int64(stats.Droppable(math.MaxInt64))
	// Each tombstone takes at least a byte.
	return s.SizeCount > 0 && largest >= s.MinBytes || s.TombstoneCount > 0 && min(largest, tombstones) >= int64(s.MinTombstones)
}

// survey holds what is known of one SSTable.
type survey struct {
	sizes, tombstones ranking
	// rest is the range of the partitions that are not read yet, and unread is their uncompressed size.
	rest   sstable.Range
	unread int64
}

func newSurvey(r *sstable.Reader) *survey {
	return &survey{sizes: ranking{}, tombstones: ranking{}, rest: sstable.All(), unread: r.DataLength()}
}

// read reads partitions until the SSTable or the context ends, but at least one. After an error the rest stays unread, so that a damaged
// SSTable does not hide the others.
func (s *survey) read(ctx context.Context, r *sstable.Reader, o Settings) {
	stopped := false
	err := r.TakeCensus(s.rest, 0, func(c *sstable.Census) bool {
		if c.Size >= o.MinBytes {
			s.sizes.offer(c.Key, c.Size, o.SizeCount)
		}
		if n := c.Deletions(); n >= max(int64(o.MinTombstones), 1) {
			s.tombstones.offer(c.Key, n, o.TombstoneCount)
		}
		if stopped = ctx.Err() != nil; stopped {
			s.rest.Start = sstable.KeyBound{Token: c.Token, Key: bytes.Clone(c.Key)}
			s.unread = r.DataLength() - c.Offset - c.Size
		}
		return !stopped
	})
	if err == nil && !stopped {
		s.unread = 0
	}
}

// ranking maps partition keys to their figures.
type ranking map[string]int64

// compare puts the key with the higher figure first.
func (r ranking) compare(a, b string) int { return cmp.Or(cmp.Compare(r[b], r[a]), cmp.Compare(a, b)) }

// offer adds a key, and then removes the lowest one if there are more than "count".
func (r ranking) offer(key []byte, figure int64, count int) {
	if r[string(key)] = figure; len(r) > count {
		delete(r, slices.MaxFunc(slices.Collect(maps.Keys(r)), r.compare))
	}
}

func (r ranking) add(other ranking) {
	for key, figure := range other {
		r[key] += figure
	}
}

// list returns at most "count" partitions of a table, the highest first.
func (r ranking) list(t *schema.Table, count int) (out []operations.RankedPartition) {
	for _, key := range slices.SortedFunc(maps.Keys(r), r.compare)[:min(len(r), count)] {
		out = append(out, operations.RankedPartition{Key: request.KeyText(t, []byte(key)), Figure: r[key]})
	}
	return out
}
