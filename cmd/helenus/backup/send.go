package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/migration/foreign"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Send restores the snapshot of one Cassandra node into the target cluster of a live migration. It then calls the callback "sent", which
// reports whether all Cassandra nodes have now sent their snapshots. After an error, calling Send again continues where it stopped.
func Send(ctx context.Context, c *Cluster, x *operations.Shipment, from *foreign.Node, o RestoreOptions, sent func() (last bool, err error)) (err error) {
	m := &Manifest{ID: x.Job, Partitioner: c.layout().Partitioner, Spans: map[schema.UUID]map[string][]operations.Span{x.Host: x.Spans}}
	r := &restorer{RestoreOptions: o, cluster: c, manifest: m}
	r.Keyspaces = c.layout().Migrating
	if r.partitioner, err = token.ByClass(m.Partitioner); err != nil {
		return err
	}
	if err := r.readSchema(ctx); err != nil {
		return err
	}
	altered, err := decodeTables(x.Altered)
	if err != nil {
		return err
	}
	sstables := make([][]*SSTable, len(x.Tables))
	for i, id := range x.Tables {
		t := r.current.ByID.At(id)
		if t == nil {
			return errors.New("the migration has been aborted")
		}
		t = cmp.Or(altered[id], t)
		if r.tables = append(r.tables, t); len(x.Spans[t.Keyspace]) == 0 {
			continue
		}
		if sstables[i], err = r.listSnapshot(from, x, t); err != nil {
			return fmt.Errorf("table %s.%s: %w\nNothing was sent", t.Keyspace, t.Name, err)
		}
	}
	if err := r.checkFlushed(ctx, from, x); err != nil {
		return fmt.Errorf("%w\nNothing was sent", err)
	}
	for i, t := range r.tables {
		if len(sstables[i]) == 0 {
			continue
		}
		m.ID = jobOf(x, sstables[i])
		if err := r.restoreTable(ctx, t, sstables[i]); err != nil {
			return fmt.Errorf("table %s.%s: %w\nThe same command continues", t.Keyspace, t.Name, err)
		}
		r.Report.printf("%s.%s: %d SSTables", t.Keyspace, t.Name, len(sstables[i]))
	}
	// Only the last sender may end the restore, because that also removes the files that the other senders have staged.
	last, err := sent()
	for i := 0; last && err == nil && i < len(r.tables); i++ {
		_, err = r.step(ctx, r.tables[i], operations.RestoreEnd)
	}
	return err
}

// jobOf returns the name under which the nodes keep their receipts for the SSTables of one table. The name depends on the content, because
// a snapshot that was taken again has the same tag but other files.
func jobOf(x *operations.Shipment, sstables []*SSTable) string {
	h := sha256.New()
	for _, s := range sstables {
		fmt.Fprintln(h, s.Name, s.Fingerprint)
	}
	return fmt.Sprintf("%s-%x", x.Job, h.Sum(nil)[:12])
}

// decodeTables decodes operations.Shipment.Altered, and returns the tables by their ids.
func decodeTables(encoded [][]byte) (map[schema.UUID]*schema.Table, error) {
	tables := map[schema.UUID]*schema.Table{}
	for _, b := range encoded {
		change, err := schema.DecodeChange(b)
		put, ok := change.(*schema.PutTable)
		if err != nil || !ok {
			return nil, cmp.Or(err, errors.New("the node has sent something else than the definition of a table"))
		}
		tables[put.Table.ID] = put.Table
	}
	return tables, nil
}

// checkFlushed removes from x.Flush the tables whose memtables were flushed for the snapshot. If tables remain, it returns an error, so
// that the operator learns of a bad snapshot before its files are sent.
func (r *restorer) checkFlushed(ctx context.Context, from *foreign.Node, x *operations.Shipment) error {
	if x.Flush == nil {
		r.Report.printf("Warning: an older version has named this snapshot, so nothing checks that it was taken without --skip-flush")
		return nil
	}
	evidence, err := from.Flushed(ctx, x.Tag)
	tables := map[foreign.Evidence][]*schema.Table{}
	for _, t := range r.tables {
		best := foreign.NoFlush
		for e, folders := range evidence {
			if slices.ContainsFunc(folders, func(f folder.Listed) bool { return isFolderOf(f, t) }) {
				best = max(best, e)
			}
		}
		if slices.Contains(x.Flush.Unproved, t.ID) {
			tables[best] = append(tables[best], t)
		}
	}
	unproved, idOf := tables[foreign.NoFlush], func(t *schema.Table) schema.UUID { return t.ID }
	x.Flush.Unproved, x.Flush.Doubtful = sliceutil.Map(unproved, idOf), sliceutil.Map(tables[foreign.SomeFlush], idOf)
	if len(x.Flush.Doubtful) > 0 {
		r.Report.printf("Warning: the files do not prove that the snapshot was taken without --skip-flush. If it had that option, take and send it again")
	}
	if err != nil || len(unproved) == 0 || x.Flush.Optional {
		return err
	}
	return fmt.Errorf("the snapshot of %s.%s may lack the latest writes, because nothing shows that the memtables were flushed for it. "+
		"Take it again, of all keyspaces and without --skip-flush, and repeat this command:\n"+
		"    nodetool clearsnapshot -t %s\n    nodetool snapshot -t %[3]s", unproved[0].Keyspace, unproved[0].Name, x.Tag)
}

// isFolderOf reports whether a folder belongs to the table t. A folder from before Cassandra 2.1 has no id, and is known by its name.
func isFolderOf(f folder.Listed, t *schema.Table) bool {
	return f.ID == t.ID || f.ID == schema.UUID{} && f.Keyspace == t.Keyspace && f.Table == t.Name
}

// listSnapshot returns the SSTables of table t in a Cassandra node's snapshot. It fails if the snapshot's manifest.json lists an SSTable
// that is missing. Cassandra writes manifest.json last, and the list covers all of the node's data directories.
func (r *restorer) listSnapshot(from *foreign.Node, x *operations.Shipment, t *schema.Table) (out []*SSTable, err error) {
	var listed []string
	hasManifest := false
	for _, f := range from.Folders {
		if !isFolderOf(f, t) {
			continue
		}
		var manifest struct{ Files []string }
		if b, err := os.ReadFile(path.Join(f.Dir, "manifest.json")); err == nil && json.Unmarshal(b, &manifest) == nil {
			hasManifest, listed = true, append(listed, manifest.Files...)
		} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		found, err := listFolder(f.Dir, t, func(s *sstable.Reader) error { return cmp.Or(r.cluster.checkExpiry(s), s.Fits(t)) })
		if err != nil {
			return nil, err
		}
		for _, s := range found {
			s.Host = x.Host
			out = append(out, &s)
			r.Report.expect(s.size())
		}
	}
	if !hasManifest {
		return nil, fmt.Errorf("it has no complete snapshot %s: take a snapshot of all keyspaces, wait for its end, and name all data directories", x.Tag)
	}
	for _, name := range listed {
		isOfIndex := strings.HasPrefix(name, ".")
		if !isOfIndex && !slices.ContainsFunc(out, func(s *SSTable) bool { return s.file(sstable.CompData) == path.Base(name) }) {
			return nil, fmt.Errorf("its snapshot lacks %s: name all data directories of the node", name)
		}
	}
	// An SSTable's position in this list becomes its number, which must be the same in every attempt.
	slices.SortFunc(out, func(a, b *SSTable) int { return strings.Compare(a.Name, b.Name) })
	return out, nil
}
