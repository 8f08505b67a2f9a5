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
	"sync"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// delivery brings one SSTable of a backup to the nodes that are now replicas of its rows.
type delivery struct {
	*restorer
	table  *schema.Table
	source *SSTable
	// The field "number" is the id that the SSTable gets on the receiving nodes. It is the same in every attempt.
	number string
	moved  transfer

	// dir is a temporary folder. For each receiving node, it holds a new SSTable with only that node's partitions. It also holds the
	// original SSTable, if the original was downloaded from a backup store.
	dir string
	// This file system holds dir and the original SSTable.
	fs     vfs.FS
	reader *sstable.Reader
	// The field "owned" holds the token ranges of the node that wrote the SSTable.
	owned spans
}

type receiver struct {
	node  *node
	share spans
	has   *ledger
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
	return to.node.Put(ctx, "/files/staged", operations.StagedFile{RestoreTarget: d.target(d.table, to.node), Name: name}, size, r)
}

// receipt returns the name of an empty marker file that is sent after the SSTable's data. If a node has this file, it has received its
// rows of the SSTable, or needs none of them.
func (d *delivery) receipt() string { return "received." + d.number }

// open sets d.reader, after downloading the SSTable if necessary. The caller calls d.close, also after an error.
func (d *delivery) open(ctx context.Context) (err error) {
	if d.owned, err = parseSpans(d.partitioner, d.manifest.Spans[d.source.Host][d.table.Keyspace]); err != nil {
		return err
	}
	if d.fs, err = d.temporaryFS(); err != nil {
		return err
	}
	dir, err := os.MkdirTemp(d.TempDir, "helenus-restore-")
	if err != nil {
		return err
	}
	d.dir = filepath.ToSlash(dir)
	if d.source.dir == "" {
		err = d.download(ctx)
	}
	if err == nil {
		d.reader, err = d.source.open(d.fs, d.files(), cmp.Or(d.source.original, d.table))
	}
	return err
}

func (d *delivery) close() {
	if d.reader != nil {
		d.reader.Close()
	}
	_ = os.RemoveAll(d.dir) // the system clears its temporary folder
}

func (d *delivery) deliver(ctx context.Context, to []receiver) (err error) {
	if len(to) == 0 {
		return nil
	}
	defer d.close()
	if err := d.open(ctx); err != nil {
		return err
	}
	if err := d.cluster.checkExpiry(d.reader); err != nil {
		return err
	}
	for _, r := range to {
		if err = d.sendPart(ctx, r); err == nil {
			err = d.put(ctx, r, d.receipt(), 0, http.NoBody)
		}
		if err != nil {
			return fmt.Errorf("%s to node %s: %w", path.Join(d.source.dir, d.source.Name), r.node.address, err)
		}
	}
	return nil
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

// This method returns the local folder that contains the SSTable's files.
func (d *delivery) files() string { return cmp.Or(d.source.dir, d.dir) }

// download fetches the SSTable from the store.
func (d *delivery) download(ctx context.Context) error {
	for c := range d.source.Sizes {
		f, err := d.fs.Create(path.Join(d.dir, d.source.file(c)))
		if err != nil {
			return err
		}
		if err := errors.Join(d.source.fetch(ctx, d.store, c, io.MultiWriter(io.NewOffsetWriter(f, 0), &d.moved)), f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// sendPart sends the receiver its part of the SSTable. If all of the SSTable is for the receiver, the files are sent unchanged. Otherwise
// sendPart writes and sends a new SSTable with only the receiver's partitions.
func (d *delivery) sendPart(ctx context.Context, to receiver) error {
	first, _ := d.reader.First()
	last, _ := d.reader.Last()
	// A table with dropped columns is always rewritten, because the table in the target cluster may not know which columns were dropped.
	// So is a copy under another name, because the files name the original's types and indexes.
	rewrite := len(d.table.Dropped)+len(d.table.Readded) > 0 || d.source.original != nil
	options := d.reader.RewriteOptions(d.table)
	// Only a table that uses ColumnCompressor proves that all nodes can read such files.
	if target := d.current.Table(d.table.Keyspace, d.table.Name); target == nil || !target.Options.ByColumn() {
		if rewrite = rewrite || d.reader.ByColumn(); d.table.Options.ByColumn() {
			options.Compression = sstable.FastCompression
		}
	}
	switch {
	case !to.share.overlap(first, last):
		return nil
	case !rewrite && to.share.contain(first, last) && d.owned.contain(first, last):
		return d.send(ctx, to, d.files(), d.reader.Descriptor())
	}
	dir, desc := path.Join(d.dir, "part"), sstable.Descriptor{Version: d.reader.Needs().Version(sstable.NB), ID: d.number, Format: "big"}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	w, err := sstable.NewWriter(d.fs, dir, desc, options)
	if err != nil {
		return err
	}
	if err = d.cut(ctx, w, to.share); err == nil {
		err = w.Finish()
	}
	if err != nil {
		return errors.Join(err, w.Abort())
	}
	if w.Keys() == 0 {
		return nil
	}
	return d.send(ctx, to, dir, desc)
}

// cut writes to w those partitions of the SSTable that lie in the given token ranges. Tombstones and expiry times are kept.
func (d *delivery) cut(ctx context.Context, w *sstable.Writer, share spans) error {
	projection, err := d.reader.Project(cmp.Or(d.source.original, d.table))
	for i := 0; i < len(share) && err == nil; i++ {
		r := sstable.All()
		if t := share[i].start; t != nil {
			r.Start = sstable.KeyBound{Token: *t}
		}
		if t := share[i].end; t != nil {
			r.End = sstable.KeyBound{Token: *t, Inclusive: true}
		}
		source := projection.Stream(r)
		for p := source.Next(); p != nil && err == nil; p = source.Next() {
			if err = ctx.Err(); err == nil && d.owned.contain(p.Token, p.Token) {
				err = w.Append(p)
			}
		}
		err = errors.Join(err, source.Err())
		source.Close()
	}
	return err
}

func (d *delivery) send(ctx context.Context, to receiver, dir string, desc sstable.Descriptor) error {
	components, err := sstable.Components(d.fs, dir, desc)
	if err != nil {
		return err
	}
	renamed := desc
	renamed.ID = d.number
	for _, c := range components {
		f, err := d.fs.Open(path.Join(dir, desc.File(c)))
		if err != nil {
			return err
		}
		size, err := f.Size()
		if err == nil {
			err = d.put(ctx, to, renamed.File(c), size, io.NewSectionReader(f, 0, size))
		}
		_ = f.Close() // only read
		if err != nil {
			return err
		}
	}
	return nil
}
