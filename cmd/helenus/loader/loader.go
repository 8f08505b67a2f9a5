// Package loader writes the content of SSTables into a table of any CQL cluster, as statements with the original
// timestamps. Loading the same files again changes nothing. Load takes the SSTables of one table, and LoadNode takes the whole data folder
// of a stopped Helenus node.
package loader

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/cgroup"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/throttle"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Options say where to load.
type Options struct {
	// Nodes are addresses with ports. The Connections are spread over them.
	Nodes           []string
	Connections     int
	Client          client.Options
	Keyspace, Table string
	Consistency     cql.Consistency
	// SkipMissing leaves out the columns that the table lacks.
	SkipMissing bool
	// Rate limits the rows per second; 0 means no limit.
	Rate int
	// Progress, unless nil, is called every few seconds.
	Progress func(Counts)
	// Read, unless nil, is called for each partition of each SSTable, with the number of partitions read so far and the total number.
	Read func(done, total int64)
}

// Counts is what was read from the SSTables.
type Counts struct{ Partitions, Rows int64 }

const (
	readAhead     = 64 << 10 // bytes for each SSTable
	progressEvery = 5 * time.Second
)

// Load merges SSTables of one table and writes the result.
func Load(ctx context.Context, readers []*sstable.Reader, o Options) (Counts, error) {
	t, err := sstable.Union(readers...)
	if err != nil {
		return Counts{}, err
	}
	return (&input{table: t, readers: readers}).load(ctx, o)
}

// input is the data of one table.
type input struct {
	table   *schema.Table
	readers []*sstable.Reader
	// The remaining fields may be nil. The source "unflushed" has the partitions that are in no SSTable.
	unflushed row.Source
	caution   *caution
	// skipped is called for each column that Options.SkipMissing leaves out.
	skipped func(column string)
}

// load merges the data and writes the result.
func (in *input) load(ctx context.Context, o Options) (Counts, error) {
	t, readers := in.table, in.readers
	sessions := make([]*session, o.Connections)
	for i := range sessions {
		s, err := openSession(ctx, o.Nodes, i, o.Client)
		if err != nil {
			return Counts{}, err
		}
		defer s.Close()
		s.caution = in.caution
		sessions[i] = s
	}
	to, err := matchTable(sessions[0], t, &o)
	if err == nil {
		err = checkTimestamps(sessions[0], to.name)
	}
	if err == nil && !o.SkipMissing {
		err = checkDrops(sessions[0], readers, &o)
	}
	if err != nil {
		return Counts{}, err
	}
	for _, c := range t.AllColumns() {
		if to.names[c.ID] == "" && in.skipped != nil {
			in.skipped(c.Name)
		}
	}
	var sources []row.Source
	if in.unflushed != nil {
		sources = append(sources, in.unflushed)
	}
	var done, total int64
	shared := new(row.Meter) // lets the SSTables pass the buffer for large rows on to each other
	for _, r := range readers {
		p, err := r.Project(t)
		if err == nil && r.Statistics().Partitioner != readers[0].Statistics().Partitioner {
			err = errors.New("the SSTables have different partitioners")
		}
		if err == nil && r.HasThriftClass() { // CQL does not tell in which order the target sorts those
			if err = r.CheckAnyOrder(false); err != nil {
				err = fmt.Errorf("%w. Use nodetool import, with a table that sorts as the SSTable's own did", err)
			}
		}
		if err != nil {
			return Counts{}, fmt.Errorf("%s: %w", r.Descriptor(), err)
		}
		total += sliceutil.Sum(r.Statistics().Stats.PartitionSizes, func(b sstable.Bucket) int64 { return b.Count })
		sources = append(sources, counted{sstable.Metered(p.StreamAhead(sstable.All(), readAhead), shared), func() {
			if done++; o.Read != nil {
				o.Read(done, total)
			}
		}})
	}
	g, ctx := errgroup.WithContext(ctx)
	f := &feeder{target: to, options: &o, jobs: make(chan []step, len(sessions)), limit: throttle.Average(int64(o.Rate), time.Now()), told: time.Now()}
	for _, s := range sessions {
		s.Level = o.Consistency // the schema was read at ONE
		g.Go(func() error { return s.work(f.jobs) })
	}
	g.Go(func() error {
		defer close(f.jobs)
		layout := row.NewLayout(t)
		source := merge.Sources(layout, sources)
		if t.Counter {
			return f.counters(ctx, row.LiveFilter(merge.Rows(ctx, layout, source), t, time.Now().Unix()))
		}
		return f.partitions(ctx, source)
	})
	err = g.Wait()
	return f.Counts, err
}

// The type "counted" wraps a row.Source, and calls the callback "count" for each partition that the source returns.
type counted struct {
	row.Source
	count func()
}

// Next implements row.Source.
func (c counted) Next() *row.Partition {
	p := c.Source.Next()
	if p != nil {
		c.count()
	}
	return p
}

// feeder turns the rows of the SSTables into write jobs. The jobs may run in any order, because the timestamps decide which write wins.
type feeder struct {
	*target
	Counts
	options *Options
	jobs    chan []step
	told    time.Time
	limit   *throttle.Limiter
	memory  cgroup.Quota // for the rows that are queued or being sent
	paced   int64        // the rows for which the feeder has waited
}

// send queues a job, unless ctx ends.
func (f *feeder) send(ctx context.Context, job []step) {
	if len(job) == 0 {
		return
	}
	_ = f.limit.Wait(ctx, f.Rows-f.paced) // the end of ctx is handled below
	f.paced = f.Rows
	if f.options.Progress != nil && time.Since(f.told) > progressEvery {
		f.told = time.Now()
		f.options.Progress(f.Counts)
	}
	select {
	case f.jobs <- job:
	case <-ctx.Done():
	}
}

// sendRow queues the job for a row, which may be nil, once there is memory for it.
func (f *feeder) sendRow(ctx context.Context, key []byte, r *row.Row) {
	if r == nil {
		return
	}
	const copies = 3 // in the job, in the request, and in the connection's buffer
	size := sliceutil.Sum(r.Cells, func(c row.Cell) int64 { return int64(len(c.Path) + len(c.Value)) })
	// A job that fails keeps its memory, but it also ends ctx.
	if release, err := f.memory.Reserve(ctx, copies*size); err == nil {
		f.send(ctx, append(f.row(key, r), func(*session) error {
			release()
			return nil
		}))
	}
}

func (f *feeder) partitions(ctx context.Context, source row.Source) error {
	defer source.Close()
	for p := source.Next(); p != nil; p = source.Next() {
		f.Partitions++
		f.send(ctx, f.deletion(f.where(p.Key, nil), "", p.Deletion))
		f.sendRow(ctx, p.Key, p.Static)
		var open row.Cut
		for u := p.Rows.Next(); u != nil && ctx.Err() == nil; u = p.Rows.Next() {
			if u.Row != nil {
				f.Rows++
				f.sendRow(ctx, p.Key, u.Row)
				continue
			}
			if !u.Marker.Closed.IsLive() {
				for _, rows := range request.RelationsToDelete(f.table, open, u.Marker.Cut) {
					f.send(ctx, f.deletion(f.rowsOf(p.Key, rows), "", u.Marker.Closed))
				}
			}
			open = row.Cut{Values: row.CloneValues(u.Marker.Values), After: u.Marker.After}
		}
		if err := errors.Join(p.Rows.Err(), ctx.Err()); err != nil {
			return err
		}
	}
	return source.Err()
}

// counters loads the rows of a counter table. It sends only live counters, because CQL cannot delete a counter with a given timestamp.
func (f *feeder) counters(ctx context.Context, it row.Iterator) error {
	defer it.Close()
	for ctx.Err() == nil && it.NextPartition() {
		f.Partitions++
		f.send(ctx, f.counterRow(it.Key(), it.Static()))
		for r := it.NextRow(); r != nil && ctx.Err() == nil; r = it.NextRow() {
			f.Rows++
			f.send(ctx, f.counterRow(it.Key(), r))
		}
	}
	return errors.Join(it.Err(), ctx.Err())
}
