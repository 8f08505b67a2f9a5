package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/foreign"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Send restores the snapshot of one Cassandra node into the target cluster of a live migration. It then calls the callback "sent", which
// reports whether all Cassandra nodes have now sent their snapshots. After an error, calling Send again continues where it stopped.
func Send(ctx context.Context, c *Cluster, x *admin.Shipment, from *foreign.Node, o RestoreOptions, sent func() (last bool, err error)) (err error) {
	m := &Manifest{ID: x.Job, Partitioner: c.layout().Partitioner, Spans: map[schema.UUID]map[string][]admin.Span{x.Host: x.Spans}}
	r := &restorer{RestoreOptions: o, cluster: c, manifest: m}
	r.Keyspaces = c.layout().Migrating
	if r.partitioner, err = token.ByClass(m.Partitioner); err != nil {
		return err
	}
	if err := r.readSchema(ctx); err != nil {
		return err
	}
	sstables := make([][]*SSTable, len(x.Tables))
	for i, id := range x.Tables {
		t := r.current.ByID.At(id)
		if t == nil {
			return errors.New("the migration has been aborted")
		}
		if r.tables = append(r.tables, t); len(x.Spans[t.Keyspace]) == 0 {
			continue
		}
		if sstables[i], err = r.listSnapshot(from, x, t); err != nil {
			return fmt.Errorf("table %s.%s: %w\nNothing was sent", t.Keyspace, t.Name, err)
		}
	}
	for i, t := range r.tables {
		if len(sstables[i]) == 0 {
			continue
		}
		if err := r.restoreTable(ctx, t, sstables[i]); err != nil {
			return fmt.Errorf("table %s.%s: %w\nThe same command continues", t.Keyspace, t.Name, err)
		}
		r.Report.printf("%s.%s: %d SSTables", t.Keyspace, t.Name, len(sstables[i]))
	}
	// Only the last sender may end the restore, because that also removes the files that the other senders have staged.
	last, err := sent()
	for i := 0; last && err == nil && i < len(r.tables); i++ {
		_, err = r.step(ctx, r.tables[i], admin.RestoreEnd)
	}
	return err
}

// listSnapshot returns the SSTables of table t in a Cassandra node's snapshot. It fails if the snapshot's manifest.json lists an SSTable
// that is missing. Cassandra writes manifest.json last, and the list covers all of the node's data directories.
func (r *restorer) listSnapshot(from *foreign.Node, x *admin.Shipment, t *schema.Table) (out []*SSTable, err error) {
	var listed []string
	hasManifest := false
	for _, f := range from.Folders {
		if f.ID != t.ID && (f.ID != schema.UUID{} || f.Keyspace != t.Keyspace || f.Table != t.Name) { // a folder from before 2.1 has no id
			continue
		}
		var manifest struct{ Files []string }
		if b, err := os.ReadFile(path.Join(f.Dir, "manifest.json")); err == nil && json.Unmarshal(b, &manifest) == nil {
			hasManifest, listed = true, append(listed, manifest.Files...)
		} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		found, err := listFolder(f.Dir, t, func(s *sstable.Reader) error {
			if s.ExpiresLate() && !r.cluster.keepsLateExpiry() {
				return errors.New("it has data that expire after 2038: restart all nodes of Helenus with storage_compatibility_mode: NONE")
			}
			return s.Fits(t)
		})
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
