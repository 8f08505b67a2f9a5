// Package foreign reads the data directories of a Cassandra or ScyllaDB node or cluster: the schema, the ring, and which SSTables belong
// to which table. It changes none of their files. helenus import and helenus migrate build on it.
package foreign

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/portable"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/offline"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options say how a data directory of Cassandra is imported.
type Options struct {
	// Skip leaves out unsupported objects. If it is false, a single unsupported object keeps the import from starting.
	Skip bool
	// IgnoreLog ignores a commit log that still holds writes.
	IgnoreLog bool
	// Roles also imports system_auth: roles, password hashes and permissions.
	Roles bool
	// Scratch returns an empty folder that lasts until the import has ended. It is called only for the roles of ScyllaDB.
	Scratch func() (string, error)
	// Snapshot names the snapshot that is imported in place of the live files, or is "".
	Snapshot string
	Import   transfer.ImportOptions
	// Progress, if set, is called after each table with the number of SSTables imported.
	Progress func(table *schema.Table, sstables int)
}

// Data is what was found in the data directories of a Cassandra node.
type Data struct {
	// Tables lists the folder of each table.
	Tables []folder.Listed
	// Changes create the keyspaces, types and tables, without the materialized views.
	Changes []schema.Change
	// Views are the statements that create the materialized views. The caller must run them; the rows are rebuilt from
	// the base tables.
	Views []string
	// Functions are the statements that create the user functions and aggregates. The caller must run them too.
	Functions []schema.FunctionStatement
	// Left has one entry for each object or file that the import skips because it is unsupported. Notes explains why the import skips
	// SSTables that are supported.
	Left, Notes []string
	// The maps "tables" and "views" hold all tables and views of the Cassandra schema, whether supported or not. The key is the keyspace
	// and the name.
	tables map[[2]string]schema.UUID
	views  map[[2]string]bool
	// scylla says that ScyllaDB has written the directories.
	scylla bool
	// omitted says why the SSTables of a keyspace or of KEYSPACE.TABLE are not imported.
	omitted map[string]string
	// changed lists, for each way in which a definition was translated, the objects that it concerns.
	changed map[string][]string
	// Replication holds the replication options of each keyspace, system_auth among them. It lacks the keyspaces whose rows are not placed
	// by the nodes' tokens.
	Replication map[string]map[string]string
}

// Schema returns the schema without the materialized views.
func (f *Data) Schema() (*schema.Snapshot, error) {
	return schema.Restore(schema.NewSnapshot(system.Keyspaces()...), f.Changes, 0)
}

// AuthKeyspace holds roles and permissions. It is the only system keyspace that can be imported.
const AuthKeyspace = "system_auth"

// Elsewhere returns the imported keyspaces that have no replica in the given data center, according to the given schema. A single node in
// that data center cannot serve them.
func (f *Data) Elsewhere(s *schema.Snapshot, dc string) (keyspaces []string) {
	for _, c := range f.Changes {
		put, ok := c.(*schema.PutKeyspace)
		if !ok || s.Keyspaces.At(put.Name) == nil {
			continue
		}
		strategy, err := ring.ParseStrategy(s.Keyspaces.At(put.Name).Replication)
		if err == nil && strategy.Kind == ring.NetworkTopology && strategy.PerDC[dc] == 0 {
			keyspaces = append(keyspaces, put.Name)
		}
	}
	return keyspaces
}

// Read inspects the data directories of one drained Cassandra node without changing them. It checks everything
// except the contents of the SSTables.
func Read(ctx context.Context, fsys vfs.FS, dirs []string, o Options) (*Cluster, error) {
	folders, err := tableFolders(fsys, dirs)
	if err == nil && o.Snapshot != "" {
		folders, err = snapshotFolders(fsys, dirs[0], folders, o.Snapshot)
	}
	if err != nil {
		return nil, err
	}
	n, err := readNode(ctx, fsys, dirs[0], folders)
	if err != nil { // the rows are of use without the node's place in its ring
		n = &Node{Dir: dirs[0], Folders: folders}
	}
	alone := &Cluster{Data: &Data{Tables: folders}, Nodes: []*Node{n}}
	if err := alone.inspect(ctx, fsys, [][]string{dirs}, o); err != nil {
		return nil, err
	}
	if !o.IgnoreLog && o.Snapshot == "" {
		if err := checkLogs(fsys, dirs); err != nil {
			return nil, err
		}
	}
	return alone, nil
}

// CheckSupported returns an error if the data have unsupported objects and o.Skip does not allow leaving them out.
func (f *Data) CheckSupported(o Options) error {
	if len(f.Left) > 0 && !o.Skip {
		return fmt.Errorf("the folders have unsupported objects:\n  %s\nNothing was imported. --skip-unsupported leaves them out", strings.Join(f.Left, "\n  "))
	}
	return nil
}

// tableFolders returns the folders of tables in some data directories.
func tableFolders(fsys vfs.FS, dirs []string) (all []folder.Listed, err error) {
	for _, dir := range dirs {
		folders, err := folder.List(fsys, dir)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%s does not exist", dir)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, folders...)
	}
	return all, nil
}

// noSchema returns the error for directories that are not Cassandra's data directories.
func noSchema(fsys vfs.FS, dirs []string) error {
	for _, dir := range dirs {
		if data := DataDir(fsys, dir); data != "" && data != dir {
			return fmt.Errorf("%s is not a data directory of Cassandra, but holds one: give %s", dir, data)
		}
	}
	return fmt.Errorf("%s: there is no system_schema: it is not a data directory of Cassandra 3.0 or later", strings.Join(dirs, ", "))
}

// readSchema reads the schema by merging the system_schema tables in f.Tables. The parameter "dirs" lists the data directories, and is
// used only for an error message.
func (f *Data) readSchema(ctx context.Context, fsys vfs.FS, dirs []string) error {
	records := schema.Records{}
	keys := schema.RecordKeys()
	maps.Copy(keys, scyllaKeys())
	of := map[string][]string{}
	for _, folder := range f.Tables {
		if folder.Keyspace == "system_schema" {
			of[folder.Table] = append(of[folder.Table], folder.Dir)
		}
	}
	if len(of["keyspaces"]) == 0 || len(of["tables"]) == 0 || len(of["columns"]) == 0 {
		return noSchema(fsys, dirs)
	}
	for table, folders := range of {
		if keys[table] == nil {
			continue
		}
		var err error
		if records[table], err = readRecords(ctx, fsys, folders, keys[table], time.Now().Unix()); err != nil {
			return fmt.Errorf("system_schema.%s: %w", table, err)
		}
	}
	// A snapshot of Helenus carries its schema in a row of its own form.
	if slices.ContainsFunc(records["keyspaces"], func(k schema.Record) bool { return k["replication"] == nil }) {
		return errors.New("these are not Cassandra's files, because a keyspace has no replication. For a snapshot of Helenus, " +
			"start a node with that folder as its data folder")
	}
	f.scylla = len(of["scylla_tables"]) > 0
	return f.takeSchema(records)
}

// DataOf builds a Data from the rows of a Cassandra cluster's system_schema tables. The result holds only the schema.
func DataOf(records schema.Records) (*Data, error) {
	f := new(Data)
	return f, f.takeSchema(records)
}

func (f *Data) takeSchema(records schema.Records) error {
	f.Replication = map[string]map[string]string{}
	for _, k := range records["keyspaces"] {
		// An error is ignored, so that whatever part of the map is valid is used.
		f.Replication[string(k["keyspace_name"])], _ = types.TextMap(k["replication"])
	}
	f.tables, f.views = map[[2]string]schema.UUID{}, map[[2]string]bool{}
	for _, t := range records["tables"] {
		var id schema.UUID
		copy(id[:], t["id"])
		f.tables[[2]string{string(t["keyspace_name"]), string(t["table_name"])}] = id
	}
	for _, v := range records["views"] {
		f.views[[2]string{string(v["keyspace_name"]), string(v["view_name"])}] = true
	}
	f.omitted, f.changed = map[string]string{}, map[string][]string{}
	if f.scylla {
		f.translateScylla(records)
	}
	if err := f.translateOptions(records); err != nil {
		return err
	}
	changes, views, left, err := schema.FromRecords(records)
	if err != nil {
		return err
	}
	f.Changes, f.Views, f.Left = changes, sliceutil.Map(views, portable.CompleteView), append(f.Left, left...)
	f.Functions, err = schema.FunctionsFromRecords(records)
	return err
}

// readTable returns the live rows of the named table in those folders that belong to it. The keys are as for readRecords.
func readTable(ctx context.Context, fsys vfs.FS, folders []folder.Listed, keyspace, table string, keys ...string) ([]schema.Record, error) {
	var dirs []string
	for _, f := range folders {
		if f.Keyspace == keyspace && f.Table == table {
			dirs = append(dirs, f.Dir)
		}
	}
	records, err := readRecords(ctx, fsys, dirs, keys, time.Now().Unix())
	if err != nil {
		err = fmt.Errorf("%s.%s: %w", keyspace, table, err)
	}
	return records, err
}

// readRecords returns the rows of a system table that are live at the time "now", which is in Unix seconds. The parameter "keys" lists the
// table's partition key columns, followed by its clustering columns.
func readRecords(ctx context.Context, fsys vfs.FS, folders, keys []string, now int64) (records []schema.Record, err error) {
	err = offline.ReadFolders(ctx, fsys, folders, keys, now, func(values map[string][]byte) error {
		r := schema.Record{}
		for name, v := range values {
			if v != nil {
				r[name] = append([]byte{}, v...)
			}
		}
		records = append(records, r)
		return nil
	})
	return records, err
}

// checkLogs returns an error if the commit log next to a data directory still holds writes.
func checkLogs(fsys vfs.FS, dirs []string) error {
	for _, dir := range dirs {
		logs := path.Join(path.Dir(path.Clean(dir)), "commitlog")
		names, err := fsys.List(logs)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		for _, name := range names {
			if !strings.HasPrefix(name, "CommitLog-") || !strings.HasSuffix(name, ".log") {
				continue
			}
			empty, err := commitlog.EmptyForeign(fsys, path.Join(logs, name))
			if err != nil {
				return err
			}
			if !empty {
				return fmt.Errorf("%s holds writes that are in no table: drain the node first (nodetool drain), "+
					"or leave them out with --ignore-commitlog", path.Join(logs, name))
			}
		}
	}
	return nil
}

// cassandraTable matches the name of a table's folder in a Cassandra data directory.
var cassandraTable = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[a-z_]+-[0-9a-f]{32}$`)
})

// DataDir returns the Cassandra data directory at or below dir, or "" if there is none.
func DataDir(fsys vfs.FS, dir string) string {
	for _, data := range []string{dir, path.Join(dir, "data")} {
		for _, keyspace := range []string{"system", "system_schema"} {
			tables, err := fsys.List(path.Join(data, keyspace))
			if err == nil && slices.ContainsFunc(tables, cassandraTable().MatchString) {
				return data
			}
		}
	}
	return ""
}
