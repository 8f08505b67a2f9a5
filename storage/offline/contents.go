package offline

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/internal/memtable"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Contents reads the rows of a stopped node from its SSTables and its commit log, and changes no file. It keeps the writes that were not
// flushed in memory, as the node did. It is not safe for concurrent use.
type Contents struct {
	fs        vfs.FS
	root      string
	schema    *schema.Snapshot
	manifest  *manifest.Manifest
	unflushed map[schema.UUID]*memtable.Table
	// strays holds the tables that the schema lacks, and that have unflushed writes in the commit log.
	strays  map[schema.UUID]bool
	scratch row.Row
}

// ReadContents reads the manifest in a node's data folder. The schema must be the node's own.
func ReadContents(fsys vfs.FS, root string, s *schema.Snapshot) (*Contents, error) {
	m, err := manifest.Read(fsys, path.Join(root, manifest.Name))
	if err != nil {
		return nil, err
	}
	return &Contents{fs: fsys, root: root, schema: s, manifest: m, unflushed: map[schema.UUID]*memtable.Table{}, strays: map[schema.UUID]bool{}}, nil
}

// ReadLog reads the unflushed writes from the commit log in dir, and reports whether dir has a commit log. After an error, the writes
// before the damage have been read.
func (c *Contents) ReadLog(dir string) (found bool, err error) {
	reached, released := c.manifest.Log()
	log := commitlog.Open(untouched{c.fs}, dir, commitlog.Options{MinSequence: reached, Released: released})
	if _, found, err = log.First(); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil || !found {
		return found, err
	}
	done := map[schema.UUID]uint64{}
	for _, id := range c.manifest.Tables() {
		entry := c.manifest.Entry(id)
		done[id] = max(entry.Flushed, entry.Truncated)
	}
	_, err = log.ReplayInto(func(size int) []byte { return make([]byte, size) }, func(r commitlog.Record) error {
		return c.Add(r.Body, func(id schema.UUID) bool {
			unflushed := r.Sequence > done[id] && id != notice.Trailer.ID
			if unflushed && !c.schema.ByID.Has(id) {
				c.strays[id] = true
			}
			return unflushed
		})
	})
	return true, err
}

// OutrunsManifest reports whether the commit log in dir may have writes that are later than all that the manifest of a data folder knows.
func OutrunsManifest(fsys vfs.FS, root, dir string) bool {
	m, err := manifest.Read(fsys, path.Join(root, manifest.Name))
	if err != nil {
		return true
	}
	reached, released := m.Log()
	log := commitlog.Open(untouched{fsys}, dir, commitlog.Options{MinSequence: reached, Released: released})
	later := false
	_, err = log.ReplayInto(func(size int) []byte { return make([]byte, size) }, func(r commitlog.Record) error {
		// The archiver closes a segment by a record without mutations, also after the last flush.
		later = later || (r.Sequence > reached && len(r.Body) > 1 && !notice.IsPadding(r.Body))
		return nil
	})
	return later || err != nil
}

// Add adds a record of encoded mutations to the unflushed writes. It skips the tables that the callback refuses or the schema lacks.
func (c *Contents) Add(record []byte, wanted func(table schema.UUID) bool) error {
	return request.SplitMutations(record, func(_, _ int, _ uint64, one []byte) error {
		id := schema.UUID(one[:16])
		if !wanted(id) || !c.schema.ByID.Has(id) {
			return nil
		}
		m, err := request.DecodeMutation(one, c.schema.ByID.At, &c.scratch)
		if err != nil {
			return err
		}
		if c.unflushed[id] == nil {
			c.unflushed[id] = memtable.New(m.Table)
		}
		return c.unflushed[id].Apply(&m)
	})
}

// Unflushed returns the partitions of a table that ReadLog and Add have collected, or nil if there are none.
func (c *Contents) Unflushed(t *schema.Table) row.Source {
	m := c.unflushed[t.ID]
	if m == nil {
		return nil
	}
	open := request.KeyBound{Open: true}
	return m.Source(request.KeyRange{Start: open, End: open})
}

// SSTables opens the SSTables that a start of the node would use for a table: the live ones, and those that an operator has copied in.
// If some cannot be opened, it returns the others together with an error. The caller closes the readers.
func (c *Contents) SSTables(t *schema.Table) (readers []*sstable.Reader, err error) {
	dir, entry := folder.Dir(c.root, t), c.manifest.Entry(t.ID)
	found, err := folder.FindSSTables(c.fs, dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	found = slices.DeleteFunc(found, entry.Lists)
	for _, d := range slices.AppendSeq(found, maps.Keys(entry.Live)) {
		r, failed := sstable.Open(c.fs, dir, d, sstable.OpenOptions{Table: t})
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", path.Join(dir, d.String()), failed))
			continue
		}
		readers = append(readers, r)
	}
	return readers, err
}

// Strays returns the ids of the tables that have live SSTables or unflushed writes, although the schema lacks them. Call it after ReadLog.
func (c *Contents) Strays() ([]schema.UUID, error) {
	folders, err := folder.List(c.fs, c.root)
	for _, f := range folders {
		if !c.schema.ByID.Has(f.ID) && len(c.manifest.Entry(f.ID).Live) > 0 {
			c.strays[f.ID] = true
		}
	}
	return slices.Collect(maps.Keys(c.strays)), err
}
