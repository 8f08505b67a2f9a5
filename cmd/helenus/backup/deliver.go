package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// delivery brings SSTables of a backup to the nodes that are now replicas of their rows. It merges them if there are several.
type delivery struct {
	*restorer
	table  *schema.Table
	inputs []*input
	// id names the delivery's files on the receiving nodes. It is the same in every attempt.
	id string
	// jobs is how many downloads or merges of this delivery run at a time.
	jobs int

	// dir is a temporary folder. It holds the SSTables that were downloaded from a backup store, and those that are written for the nodes.
	dir string
	// This file system holds dir and the original SSTables.
	fs vfs.FS
}

// input is an SSTable that a delivery reads.
type input struct {
	*SSTable
	moved transfer
	// local is the folder on this machine that contains the SSTable's files.
	local      string
	reader     *sstable.Reader
	projection *sstable.Projection
	// The field "owned" holds the token ranges of the node that wrote the SSTable.
	owned spans
}

// newDelivery returns the delivery of some SSTables of a table. The caller calls delivery.close if it calls delivery.open.
func (r *restorer) newDelivery(t *schema.Table, sstables []*SSTable, id string, jobs int) *delivery {
	return &delivery{restorer: r, table: t, id: id, jobs: jobs, inputs: sliceutil.Map(sstables, func(s *SSTable) *input {
		// Each byte is transferred twice: from the store, and then to the nodes.
		return &input{SSTable: s, moved: transfer{report: r.Report, size: s.size(), passes: 2}}
	})}
}

// blame adds the SSTable's name to an error.
func (s *input) blame(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", path.Join(s.dir, s.Name), err)
}

type receiver struct {
	node  *node
	share spans
	has   *ledger
	// largest is operations.RestoreState.Largest.
	largest int64
}

// ledger lists the files that a node must have when it imports a table.
type ledger struct {
	mu    sync.Mutex // guards names while files are sent
	names []string
}

// This method reports whether every file name in the ledger appears in the list "staged", which must be sorted.
func (l *ledger) within(staged []string) bool {
	return sliceutil.All(l.names, func(name string) bool {
		_, found := slices.BinarySearch(staged, name)
		return found
	})
}

// put uploads one file to the receiving node, and adds its name to the files that this node must have.
func (d *delivery) put(ctx context.Context, to receiver, name string, size int64, r io.Reader) error {
	to.has.mu.Lock()
	to.has.names = append(to.has.names, name)
	to.has.mu.Unlock()
	if err := to.node.Put(ctx, "/files/staged", operations.StagedFile{RestoreTarget: d.target(d.table, to.node), Name: name}, size, r); err != nil {
		return fmt.Errorf("%s to node %s: %w", name, to.node.address, err)
	}
	return nil
}

// receipt returns the name of an empty marker file that is sent after the delivery's data. If a node has this file, it has received its
// rows of the delivery, or needs none of them.
func (d *delivery) receipt() string { return "received." + d.id }

// open opens the inputs, after downloading them if necessary. The caller calls d.close, also after an error.
func (d *delivery) open(ctx context.Context) (err error) {
	if d.fs, err = d.temporaryFS(); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(d.TempDir, "helenus-restore-")
	if err != nil {
		return fmt.Errorf("%w: give --temp-dir a folder that can be written", err)
	}
	d.dir = filepath.ToSlash(dir)
	return parallel(ctx, d.jobs, len(d.inputs), func(ctx context.Context, i int) error { return d.openInput(ctx, d.inputs[i]) })
}

func (d *delivery) openInput(ctx context.Context, s *input) (err error) {
	if s.owned, err = parseSpans(d.partitioner, d.manifest.Spans[s.Host][d.table.Keyspace]); err != nil {
		return err
	}
	s.local = s.dir
	if s.local == "" {
		if err := d.download(ctx, s); err != nil {
			return err
		}
	}
	t := cmp.Or(s.original, d.table)
	if s.reader, err = s.open(d.fs, s.local, t); err == nil {
		s.projection, err = s.reader.Project(t)
	}
	return s.blame(err)
}

func (d *delivery) close() {
	for _, s := range d.inputs {
		if s.reader != nil {
			s.reader.Close()
		}
		s.reader, s.projection = nil, nil
	}
	_ = os.RemoveAll(d.dir) // the system clears its temporary folder
}

// newFolder creates a folder within the delivery's temporary folder.
func (d *delivery) newFolder() (string, error) {
	dir, err := os.MkdirTemp(d.dir, "")
	return filepath.ToSlash(dir), err
}

func (d *delivery) deliver(ctx context.Context, to []receiver) error {
	if len(to) == 0 {
		return nil
	}
	defer d.close()
	if err := d.open(ctx); err != nil {
		return err
	}
	for _, s := range d.inputs {
		if err := d.cluster.checkExpiry(s.reader); err != nil {
			return err
		}
	}
	batches, groups := d.batches(), d.byShare(to)
	return parallel(ctx, d.jobs, len(groups), func(ctx context.Context, i int) error {
		for j, batch := range batches {
			id := d.id
			if len(batches) > 1 {
				id += "_" + strconv.Itoa(j)
			}
			if err := d.sendPart(ctx, groups[i], batch, id); err != nil {
				return err
			}
		}
		for _, r := range groups[i] {
			if err := d.put(ctx, r, d.receipt(), 0, http.NoBody); err != nil {
				return err
			}
		}
		return nil
	})
}

// byShare groups the receivers that have the same token ranges, and so get the same files.
func (d *delivery) byShare(to []receiver) [][]receiver {
	return groupBy(to, func(r receiver) string { return d.target(d.table, r.node).Spans })
}

// temporaryFS returns the file system for the temporary SSTables. If the backup or the cluster is encrypted, so are these SSTables, with a
// key that exists only in memory.
func (d *delivery) temporaryFS() (vfs.FS, error) {
	if _, encrypted := d.store.(*Encrypted); !encrypted && !d.cluster.Encrypts() {
		return vfs.OS{}, nil
	}
	keys, err := crypt.Ephemeral()
	return crypt.New(vfs.OS{}, keys), err
}

// download fetches an SSTable from the store into a folder of its own, because SSTables of different nodes can have the same name.
func (d *delivery) download(ctx context.Context, s *input) (err error) {
	if s.local, err = d.newFolder(); err != nil {
		return err
	}
	for c := range s.Sizes {
		f, err := d.fs.Create(path.Join(s.local, s.file(c)))
		if err != nil {
			return err
		}
		if err := errors.Join(s.fetch(ctx, d.store, c, io.MultiWriter(io.NewOffsetWriter(f, 0), &s.moved)), f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// sendPart sends receivers with the same token ranges their part of some SSTables, as SSTables named after the given id. If that part is
// all of a single SSTable, and is not too large, its files are sent unchanged.
func (d *delivery) sendPart(ctx context.Context, to []receiver, from []*input, id string) error {
	share := to[0].share
	from = sliceutil.Filter(from, func(s *input) bool { return share.overlap(s.bounds()) })
	if len(from) == 0 {
		return nil
	}
	// Only a table that uses ColumnCompressor proves that all nodes can read such files.
	target := d.current.Table(d.table.Keyspace, d.table.Name)
	readsColumns := target != nil && target.Options.ByColumn()
	if s := from[0]; len(from) == 1 && share.contain(s.bounds()) && s.owned.contain(s.bounds()) {
		// A table with dropped columns is always rewritten, because the table in the target cluster may not know which columns were
		// dropped. So is a copy under another name, because the files name the original's types and indexes.
		rewrite := len(d.table.Dropped)+len(d.table.Readded) > 0 || s.original != nil
		tooLarge := slices.ContainsFunc(to, func(r receiver) bool { return r.largest > 0 && s.size() > r.largest })
		if !rewrite && !tooLarge && (readsColumns || !s.reader.ByColumn()) {
			return d.send(ctx, to, s.local, s.reader.Descriptor(), id)
		}
	}
	readers := sliceutil.Map(from, func(s *input) *sstable.Reader { return s.reader })
	options, needs, err := sstable.MergeOptions(readers, d.table, share.ranges(d.partitioner))
	if err != nil {
		return err
	}
	if d.table.Options.ByColumn() && !readsColumns {
		options.Compression = sstable.FastCompression
	}
	dir, err := d.newFolder()
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	w := &pieces{delivery: d, to: to, dir: dir, first: sstable.Descriptor{Version: needs.Version(sstable.NB), ID: id, Format: "big"}, options: options}
	if err := w.fit(from, share); err != nil {
		return err
	}
	for i := 0; i < len(share) && err == nil; i++ {
		err = cut(ctx, w, from, share[i])
	}
	if err != nil {
		return errors.Join(err, w.abort())
	}
	return w.send(ctx)
}

// bounds returns the tokens of the SSTable's first and last partition.
func (s *input) bounds() (first, last token.Token) {
	first, _ = s.reader.First()
	last, _ = s.reader.Last()
	return first, last
}

// stream reads the partitions of a range that the SSTable's node has owned.
func (s *input) stream(r sstable.Range) row.Source {
	return within{s.projection.StreamAhead(r, readAhead), s.owned}
}

// cut merges those partitions of some SSTables that lie in a token range, and writes them to w. Tombstones and expiry times are kept.
func cut(ctx context.Context, w *pieces, from []*input, part span) (err error) {
	r := sstable.All()
	if part.start != nil {
		r.Start = sstable.KeyBound{Token: *part.start}
	}
	if part.end != nil {
		r.End = sstable.KeyBound{Token: *part.end, Inclusive: true}
	}
	streams := sliceutil.Map(from, func(s *input) row.Source { return s.stream(r) })
	merged := merge.Sources(row.NewLayout(from[0].projection.Table()), streams)
	defer merged.Close()
	for err == nil {
		p := merged.Next()
		if p == nil {
			err = merged.Err()
			break
		}
		err = cmp.Or(w.append(ctx, p), ctx.Err())
	}
	for i, stream := range streams {
		if err := stream.Err(); err != nil {
			return from[i].blame(err)
		}
	}
	return err
}

// send uploads an SSTable to each receiver, under the given id.
func (d *delivery) send(ctx context.Context, to []receiver, dir string, desc sstable.Descriptor, id string) error {
	components, err := sstable.Components(d.fs, dir, desc)
	if err != nil {
		return err
	}
	renamed := desc
	renamed.ID = id
	for _, c := range components {
		f, err := d.fs.Open(path.Join(dir, desc.File(c)))
		if err != nil {
			return err
		}
		size, err := f.Size()
		for i := 0; i < len(to) && err == nil; i++ {
			err = d.put(ctx, to[i], renamed.File(c), size, io.NewSectionReader(f, 0, size))
		}
		_ = f.Close() // only read
		if err != nil {
			return err
		}
	}
	return nil
}
