package undo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/internal/memtable"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// Wish says what to copy.
type Wish struct {
	Keyspace, Table string
	ID              schema.UUID
	At              time.Time
	// Ranges limits the copy to these tokens.
	Ranges token.Ranges
}

// ErrUnavailable is the error for a time that lies in none of a table's Eras.
var ErrUnavailable = errors.New("the node's undo window does not have the table at that time")

// Copy writes SSTables with a table's rows at an earlier time into an empty folder below the folder of a table. It does not verify the
// SSTables that it only links. After an error, the caller must discard the folder's content. One copy runs at a time.
func (k *Keeper) Copy(ctx context.Context, w Wish, dir string) error {
	select {
	case k.copying <- struct{}{}:
		defer func() { <-k.copying }()
	case <-ctx.Done():
		return ctx.Err()
	}
	c := &copier{keeper: k, dir: dir, ranges: w.Ranges}
	err := k.eachMoment(w.Keyspace, w.Table, func(m moment) {
		if m.Contains(w.At) && m.base.ID == w.ID {
			c.moment = m
		}
	})
	if err != nil || c.base == nil {
		return cmp.Or(err, ErrUnavailable)
	}
	if c.table, err = Definition(c.base.Definition); err != nil {
		return err
	}
	return c.run(ctx)
}

// Definition decodes Era.Definition.
func Definition(encoded []byte) (*schema.Table, error) {
	change, err := schema.DecodeStored(encoded)
	if put, ok := change.(*schema.PutTable); ok {
		return put.Table, nil
	}
	return nil, cmp.Or(err, schema.ErrBadChange)
}

// copier is one call of Copy.
type copier struct {
	moment
	keeper *Keeper
	table  *schema.Table
	ranges token.Ranges
	dir    string
	// named counts the SSTables in dir.
	named int
	// replayed holds the rows from the log that are in no SSTable yet.
	replayed *memtable.Table
	scratch  row.Row
	// next is the number of the next log record to read, and "gaps" holds the table's gaps that may lie ahead.
	next uint64
	gaps []gap
}

func (c *copier) run(ctx context.Context) error {
	// The links come first, because the space that the other steps take may make the history give way.
	linked := make([]sstable.Descriptor, len(c.base.SSTables))
	for i, f := range c.base.SSTables {
		linked[i] = c.name(f.Descriptor)
		if err := c.link(f.Descriptor, linked[i]); err != nil {
			return err
		}
	}
	if err := c.replay(ctx); err != nil {
		return err
	}
	for i, d := range linked {
		if err := c.fit(ctx, c.base.SSTables[i], d); err != nil {
			return err
		}
	}
	return c.keeper.fs.SyncDir(c.dir)
}

// name returns an unused name with the version and format of another.
func (c *copier) name(like sstable.Descriptor) sstable.Descriptor {
	c.named++
	like.ID = strconv.Itoa(c.named)
	return like
}

// link links an SSTable of the base into the copy. A live SSTable may be replaced and deleted meanwhile, but it is kept before that.
func (c *copier) link(old, d sstable.Descriptor) error {
	k := c.keeper
	live := c.base.dir(k.host.Root.Dir)
	kept := func() bool {
		k.mu.Lock()
		defer k.mu.Unlock()
		_, is := k.sstables[sstableAt{live, old}]
		return is
	}
	from := func(dir string) error {
		components, err := sstable.Components(k.fs, dir, old)
		for _, component := range components {
			if err == nil && component != sstable.CompAttached {
				err = k.link(path.Join(dir, old.File(component)), path.Join(c.dir, d.File(component)))
			}
		}
		return err
	}
	if !kept() {
		if err := from(live); !kept() {
			return err
		}
	}
	return from(path.Join(live, folder.UndoDir))
}

// fit checks that the linked SSTable d is the one that the base means, and replaces it if it has partitions outside the copy's ranges.
func (c *copier) fit(ctx context.Context, meant file, d sstable.Descriptor) error {
	replaced, err := c.cut(ctx, meant, d)
	if err != nil {
		return fmt.Errorf("SSTable %s: %w", meant.Descriptor, err)
	}
	if !replaced {
		return nil
	}
	return folder.RemoveSSTables(c.keeper.fs, c.dir, d)
}

func (c *copier) cut(ctx context.Context, meant file, d sstable.Descriptor) (replaced bool, err error) {
	r, err := sstable.Open(c.keeper.fs, c.dir, d, sstable.OpenOptions{Table: c.table})
	if err != nil {
		return false, err
	}
	defer r.Close()
	if r.DataSize() != meant.Bytes || r.Statistics().Stats.MaxTimestamp != meant.Newest {
		return false, errors.New("another SSTable has got its name")
	}
	share, err := r.Share(c.ranges)
	if err != nil || share == 0 || share == 1 {
		return share == 0, err
	}
	// Without compression, only the digest of the whole file may show damage.
	if err := r.VerifyUntil(ctx.Err); err != nil {
		return false, err
	}
	projection, err := r.Project(c.table)
	if err != nil {
		return false, err
	}
	return true, c.write(ctx, r.Needs(), r.RewriteOptions(c.table), r.DataSize(), projection.Stream(sstable.All()))
}

// write writes the partitions of a source that lie in the copy's ranges to a new SSTable of at most about "size" bytes. It closes the source.
func (c *copier) write(ctx context.Context, needs sstable.Needs, o sstable.WriterOptions, size int64, src row.Source) error {
	defer src.Close()
	host := &c.keeper.host
	if spare, err := host.Spare(); err == nil && spare < size {
		return errors.New("the disk has no room for the copy")
	}
	w, err := sstable.NewWriter(c.keeper.fs, c.dir, c.name(sstable.Descriptor{Version: host.Root.VersionFor(needs), Format: "big"}), o)
	if err != nil {
		return err
	}
	for p := src.Next(); p != nil && err == nil; p = src.Next() {
		if err = ctx.Err(); err == nil && c.ranges.Contains(p.Token) {
			err = w.Append(p)
		}
	}
	if err = cmp.Or(err, src.Err()); err != nil || w.Keys() == 0 {
		return errors.Join(err, w.Abort())
	}
	if err := w.Finish(); err != nil {
		return errors.Join(err, w.Abort())
	}
	return nil
}

// errEnough ends the reading of a segment.
var errEnough = errors.New("the copy needs no further record of the segment")

// replay writes the table's log records from the base up to the mark to SSTables.
func (c *copier) replay(ctx context.Context) error {
	c.replayed, c.next, c.gaps = memtable.New(c.table), c.base.From, c.keeper.gapsOf(c.table.ID)
	for c.skipGaps(); c.next <= c.sequence; {
		first := c.next
		err := c.keeper.readSegment(first, func(r commitlog.Record) error {
			if r.Sequence != c.next {
				return nil
			}
			if err := c.apply(ctx, r.Body); err != nil {
				return err
			}
			c.next++
			c.skipGaps()
			if c.next != r.Sequence+1 || c.next > c.sequence {
				return errEnough
			}
			return nil
		})
		if err = cmp.Or(ctx.Err(), err); err != nil && !errors.Is(err, errEnough) {
			return err
		}
		if c.next == first {
			return fmt.Errorf("record %d of the commit log is missing or damaged: %w", first, commitlog.ErrCorrupt)
		}
	}
	return c.flush(ctx)
}

// readSegment calls f for the records of the segment that should have a given record. It calls f for none if there is no such segment.
func (k *Keeper) readSegment(sequence uint64, f func(commitlog.Record) error) error {
	if name, live := k.host.Log.SegmentOf(sequence); live {
		if _, err := commitlog.ReadSegment(k.fs, name, f); !errors.Is(err, fs.ErrNotExist) { // otherwise it has just been kept
			return err
		}
	}
	k.mu.Lock()
	name := ""
	if i := k.segmentAtLocked(sequence); i < len(k.segments) {
		name = k.segments[i].name()
	}
	k.mu.Unlock()
	if name == "" {
		return nil
	}
	_, err := commitlog.ReadSegment(k.fs, path.Join(k.dir, name), f)
	return err
}

// apply takes the table's mutations from a log record.
func (c *copier) apply(ctx context.Context, body []byte) error {
	err := request.SplitMutations(body, func(_, _ int, _ uint64, one []byte) error {
		if schema.UUID(one[:16]) != c.table.ID {
			return nil
		}
		m, err := request.DecodeMutation(one, func(schema.UUID) *schema.Table { return c.table }, &c.scratch)
		if err != nil || !c.ranges.Contains(m.Token) {
			return err
		}
		return c.replayed.Apply(&m)
	})
	if err != nil || c.replayed.Bytes() < c.keeper.host.CopyMemory {
		return err
	}
	return c.flush(ctx)
}

// flush writes the replayed rows to an SSTable.
func (c *copier) flush(ctx context.Context) error {
	m, t := c.replayed, c.table
	if m.Partitions() == 0 {
		return nil
	}
	c.replayed = memtable.New(t)
	stats, open := m.Stats(), request.KeyBound{Open: true}
	return c.write(ctx, sstable.NeedsOf(stats), sstable.WriterOptions{
		Table: t, Static: stats.Columns.Of(t.Static), Regular: stats.Columns.Of(t.Regular), Partitioner: c.keeper.host.Partitioner.Class(),
		ExpectedKeys: int64(m.Partitions()), Compression: sstable.FastCompression, Encoding: table.EncodingOf(stats),
	}, m.Bytes(), m.Source(request.KeyRange{Start: open, End: open}))
}
