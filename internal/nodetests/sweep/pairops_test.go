package sweep

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/vfs"
)

// operation is something that an operator or a client does to the table ks.t.
type operation struct {
	name string
	// verbs names the verbs of the admin endpoint that it calls.
	verbs string
	// long says that the sweep stops it at its steps. on is the stage that it needs.
	long bool
	on   stageKind
	// prepare runs before either operation of a pair.
	prepare, run func(*actor) error
	// effect says what a successful run does to the table; nil for nothing. prepared says that of prepare.
	effect, prepared func(*content)
	// check judges the rest of the result of a successful run.
	check func(x, other *attempt) error
	// causes matches the refusals that it can bring about in another operation.
	causes string
	// drains says that the node takes no statements afterwards.
	drains bool
	// An incessant operation runs again whenever one that retries comes back to its step.
	incessant, retries bool
}

// The refusals that operations cause.
const (
	noTable = `(table \S+|[kK]eyspace \S+|Index '\S+'|view '\S+') (does not|doesn't) exist|Unknown keyspace/cf pair|[bB]ase table .* (does not|doesn't) exist|` +
		`[tT]able '\S+' doesn't exist|keyspace ks is not one of|` + noFiles
	noFiles   = `truncated, dropped or restored by somebody else`
	noIndex   = `has no index by_g|Index '\S+' doesn't exist`
	hasView   = `materialized views still depend on it|Cannot drop column .* with materialized views|already exist|view '\S+' doesn't exist`
	displaced = `stopped in favour of another operation`
	twice     = `already exist|is a duplicate of existing index`
)

const (
	createIndex = "CREATE INDEX by_g ON ks.t (g)"
	createView  = "CREATE MATERIALIZED VIEW %s ks.%s AS SELECT * FROM ks.t WHERE g IS NOT NULL AND k IS NOT NULL PRIMARY KEY (g, k)"
)

var pairOperations = []*operation{
	{name: "flush", verbs: "flush", long: true, run: nodetoolRun("flush ks")},
	{name: "compact", verbs: "compact", long: true, run: nodetoolRun("compact ks t"), causes: displaced},
	{name: "scrub", verbs: "scrub", long: true, run: nodetoolRun("scrub ks t"), causes: displaced},
	{name: "rewrite", verbs: "upgradesstables garbagecollect recompress_sstables forcecompact verify", run: nodetoolRun(
		"upgradesstables -a ks t", "garbagecollect ks t", "recompress_sstables ks t", "forcecompact ks t 1", "verify --force ks t"), causes: displaced},
	{name: "reencrypt", verbs: "reloadencryption reencrypt", long: true, prepare: func(a *actor) error { return a.first.useKey(secondKey) },
		run: nodetoolRun("reencrypt")},
	{name: "stop", verbs: "stop cancelrepair", run: nodetoolRun("stop COMPACTION"), causes: "stopped"},
	{name: "snapshot", verbs: "snapshot", long: true, run: nodetoolRun("snapshot -t s ks"), check: checkSnapshot, causes: "Snapshot s already exists"},
	{name: "clearsnapshot", verbs: "clearsnapshot", run: nodetoolRun("clearsnapshot --all")},
	{name: "backup", verbs: "snapshotsstables holdsnapshot notebackup", long: true, retries: true, run: (*actor).backUp},
	{name: "restore", verbs: "restore createmissing", long: true, run: (*actor).restore, causes: noFiles + "|" + twice,
		effect: func(c *content) { c.exists = true; c.put(restored) }},
	{name: "import", verbs: "import", long: true, run: importFiles, effect: puts(imported)},
	{name: "import-with-view", long: true, prepare: addView, run: importFiles, effect: puts(imported), causes: hasView},
	{name: "refresh", long: true, prepare: (*actor).copyIn, run: nodetoolRun("refresh ks t"), effect: puts(imported)},
	{name: "write", run: func(a *actor) error { return a.write(written) }, effect: puts(written)},
	{name: "truncate", long: true, run: statements("TRUNCATE ks.t"), effect: (*content).empty, causes: noFiles},
	{name: "drain", verbs: "drain", run: nodetoolRun("drain"), drains: true, causes: "was drained"},

	{name: "create-index", long: true, run: statements("CREATE INDEX by_v ON ks.t (v)"), check: creates("by_v"), causes: twice},
	{name: "create-sai", long: true, run: (*actor).createSAI, check: creates("sai_g"), causes: twice},
	{name: "rebuild-index", verbs: "rebuild_index", long: true, run: nodetoolRun("rebuild_index ks t by_g")},
	{name: "drop-index", long: true, run: (*actor).dropIndex, causes: noIndex},
	{name: "drop-index-of-empty-table", prepare: (*actor).deleteAll, prepared: (*content).empty, run: (*actor).dropIndex, causes: noIndex},
	{name: "recreate-index", run: statements("DROP INDEX IF EXISTS ks.by_g", "CREATE INDEX by_g ON ks.t (x)"), causes: noIndex + "|" + twice},
	{name: "create-view", long: true, run: func(a *actor) error { return a.buildView("", "w") }, check: creates("w"), causes: hasView},
	{name: "rebuild-view", verbs: "checkviews", long: true, prepare: addWrongView, run: (*actor).checkViews, causes: hasView + "|" + displaced},
	{name: "drop-view", prepare: addView, run: statements("DROP MATERIALIZED VIEW ks.early"), causes: hasView},
	{name: "alter-table", run: statements("ALTER TABLE ks.t ADD y int", "ALTER TABLE ks.t WITH compaction = {'class': 'LeveledCompactionStrategy'}")},
	{name: "drop-table", long: true, run: statements("DROP TABLE ks.t"), effect: (*content).drop, causes: noTable},
	{name: "drop-keyspace", run: statements("DROP KEYSPACE ks"), effect: (*content).drop, causes: noTable},
	{name: "recreate-table", run: statements("DROP TABLE IF EXISTS ks.t", "CREATE TABLE IF NOT EXISTS "+pairTable), causes: noTable + "|" + noIndex,
		effect: func(c *content) { *c = content{exists: true, rows: map[int]int64{}} }},
	{name: "change-other-keyspace", incessant: true, run: func(a *actor) error {
		return statements(fmt.Sprintf("ALTER KEYSPACE other WITH durable_writes = %t", a.changes.Add(1)%2 == 0))(a)
	}},

	{name: "repair", verbs: "repair", long: true, on: diverged, run: nodetoolRun("repair ks t"), check: bothHaveAll, causes: "is being repaired by|" + displaced},
	{name: "rebuild", verbs: "rebuild", on: diverged, run: nodetoolRun("rebuild -ks ks")},
	{name: "stream", long: true, on: halved, run: replicate(2), check: bothHaveAll, causes: "no replica|" + moving},
	{name: "cleanup", verbs: "cleanup", long: true, on: diverged, prepare: nodetoolRun("repair --full ks"), run: replicate(1), causes: "no replica|" + moving},
}

// moving matches the refusals while data move.
const moving = displaced + "|the ring or the schema is changing|replicas of keyspace ks have changed|Not safe to run cleanup|are moving to or from this node"

func named(name string) *operation {
	return sliceutil.Find(pairOperations, func(o *operation) bool { return o.name == name })
}

func puts(rows map[int]int64) func(*content) { return func(c *content) { c.put(rows) } }

// nodetoolRun returns a run of some commands, up to the first error.
func nodetoolRun(lines ...string) func(*actor) error {
	return func(a *actor) (err error) {
		for i := 0; i < len(lines) && err == nil; i++ {
			_, err = a.first.nodetool(strings.Fields(lines[i])...)
		}
		return err
	}
}

// statements returns a run of some statements, up to the first error.
func statements(texts ...string) func(*actor) error {
	return func(a *actor) (err error) {
		for i := 0; i < len(texts) && err == nil; i++ {
			_, err = a.query(texts[i])
		}
		return err
	}
}

var importFiles = nodetoolRun("import --copy-data ks t " + importDir)

// replicate returns a run that changes the number of replicas, and ends when the data have followed and are cleaned up.
func replicate(copies int) func(*actor) error {
	return func(a *actor) error {
		return vfs.InOrder(
			func() error { return statements("ALTER KEYSPACE ks WITH " + replication(copies))(a) },
			func() error { return nodetoolRun("cleanup ks")(a) })
	}
}

func addView(a *actor) error { return a.buildView("IF NOT EXISTS", "early") }

// addWrongView adds a view with a row that its table lacks.
func addWrongView(a *actor) error {
	if err := addView(a); err != nil {
		return err
	}
	n, key := a.first.run.Node, []byte{0, 0, 0, 99}
	var b request.Builder
	b.Reset(n.Schema().Table("ks", "early"), key, n.Partitioner().Token(key))
	b.Row([][]byte{key})
	b.Liveness(row.Liveness{Timestamp: 1 << 60, Expiry: row.NoLocal})
	return n.Proxy.Write(context.Background(), []request.Mutation{b.Mutation()}, cql.WriteSimple, cql.All)
}

// checkViews checks the views, and tries again after another operation has been in the way, as the schedule does.
func (a *actor) checkViews() error {
	return harness.Poll(func() error {
		out, err := a.first.nodetool("checkviews")
		if err != nil && strings.Contains(out+err.Error(), "differs from its table again") {
			a.t.Error("the rebuild has left a difference")
		}
		return err
	})
}

// buildView creates a view, and waits until it is built or gone.
func (a *actor) buildView(condition, name string) error {
	if _, err := a.query(fmt.Sprintf(createView, condition, name)); err != nil {
		return err
	}
	return a.while("SELECT view_name FROM system_schema.views WHERE keyspace_name = 'ks' AND view_name = '"+name+"'",
		"SELECT view_name FROM system.built_views WHERE keyspace_name = 'ks' AND view_name = '"+name+"'")
}

func (a *actor) createSAI() error {
	if _, err := a.query("CREATE INDEX sai_g ON ks.t (g) USING 'sai'"); err != nil {
		return err
	}
	const index = "SELECT index_name FROM system_views.sai_column_indexes WHERE keyspace_name = 'ks' AND index_name = 'sai_g'"
	return a.while(index, index+" AND is_building = false ALLOW FILTERING")
}

// while waits as long as one statement has a row and another has none.
func (a *actor) while(some, none string) error {
	return poll(func() (bool, error) {
		x, err := a.query(some)
		if err != nil || len(x.Rows) == 0 {
			return true, err
		}
		x, err = a.query(none)
		return len(x.Rows) > 0, err
	})
}

// dropIndex drops the classic index, and waits until its files are removed.
func (a *actor) dropIndex() error {
	dir := a.stage.tableDir + "/.by_g"
	old, _ := a.first.disk.List(dir) // there may be none
	if _, err := a.query("DROP INDEX ks.by_g"); err != nil {
		return err
	}
	return poll(func() (bool, error) {
		now, _ := a.first.disk.List(dir)
		return !slices.ContainsFunc(now, func(name string) bool { return slices.Contains(old, name) }), nil
	})
}

// deleteAll leaves the table without SSTables, as when all its rows have expired. Its index keeps its entries.
func (a *actor) deleteAll() error {
	var keys []string
	for k := range a.stage.rows {
		keys = append(keys, fmt.Sprint(k))
	}
	err := statements("DELETE FROM ks.t USING TIMESTAMP 99 WHERE k IN (" + strings.Join(keys, ", ") + ")")(a)
	for _, n := range a.nodes {
		for _, words := range [][]string{{"flush", "ks", "t"}, append([]string{"forcecompact", "ks", "t"}, keys...)} {
			_, failed := n.nodetool(words...)
			err = cmp.Or(err, failed)
		}
	}
	return err
}

// copyIn puts the SSTable of importDir into the table's folder.
func (a *actor) copyIn() error {
	return copySSTables(a.first.disk, importDir, a.stage.tableDir, "nb-900")
}

func (a *actor) backUp() error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	m, err := backup.Create(context.Background(), c, a.store, backup.Options{Name: a.label, Keyspaces: []string{"ks"}, Jobs: 1, Report: quietReport()})
	if err != nil {
		return err
	}
	a.backup = m
	return backup.Verify(context.Background(), a.store, m, 1)
}

func (a *actor) restore() error { return a.restoreFrom(a.stage.store, a.stage.backup) }

func (a *actor) restoreFrom(s backup.Store, m *backup.Manifest) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	return backup.Restore(context.Background(), c, s, m, backup.RestoreOptions{Merge: true, Jobs: 1, Report: quietReport()})
}

// removesTable reports whether an operation drops the table.
func (o *operation) removesTable() bool { return strings.HasPrefix(o.causes, noTable) }

// creates returns a check that an index or a view exists. What it holds is checked for all of them.
func creates(name string) func(x, other *attempt) error {
	return func(x, other *attempt) error {
		if other.drains || other.removesTable() {
			return nil
		}
		found, err := x.derived()
		if _, ok := found[name]; err == nil && !ok {
			err = fmt.Errorf("%s is not among %v", name, slices.Collect(maps.Keys(found)))
		}
		return err
	}
}

// checkSnapshot checks that the snapshot has each table with all its files, or that all of it was cleared.
func checkSnapshot(x, other *attempt) error {
	keys, err := keysource.Load([]keysource.Source{noKey, firstKey, secondKey})
	if err != nil {
		return err
	}
	var have []string
	dirs, _ := x.first.disk.List(dataDir + "/ks") // the keyspace may be gone
	for _, dir := range dirs {
		table, _, _ := strings.Cut(dir, "-")
		dir = path.Join(dataDir, "ks", dir, "snapshots/s")
		text, err := smallfile.SnapshotManifest.Load(crypt.New(x.first.disk, keys), dir)
		var m snapshot.Manifest
		if err != nil || json.Unmarshal(text, &m) != nil || table != "t" && table != "u" {
			continue
		}
		for _, name := range m.Files {
			if _, err := x.first.disk.Stat(path.Join(dir, strings.Replace(name, "Data.db", "TOC.txt", 1))); err != nil {
				return err
			}
		}
		// If each row has only one replica, as before a stream and after a cleanup, this node may have no row of a table.
		if len(m.Files) > 0 || other.effect != nil || other.prepared != nil || other.name == "cleanup" || other.name == "stream" {
			have = append(have, table)
		}
	}
	if len(have) == 2 || len(have) == 0 && other.name == "clearsnapshot" || other.removesTable() {
		return nil
	}
	return fmt.Errorf("the snapshot has the tables %v", have)
}

// bothHaveAll checks that each node has the rows of the stage, unless the other operation may have removed them.
func bothHaveAll(x, other *attempt) error {
	if other.effect != nil || other.prepared != nil || other.drains || other.name == "cleanup" {
		return nil
	}
	var errs []error
	for _, n := range x.nodes {
		got, err := rowsOn(n, cql.One, "SELECT k, v FROM ks.t")
		if err == nil && !maps.Equal(got, x.stage.rows) {
			err = fmt.Errorf("%s has %v", n, got)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
