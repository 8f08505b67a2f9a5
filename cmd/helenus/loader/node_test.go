package loader

import (
	"fmt"
	"io"
	"maps"
	"path"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// rig is a cluster with the keyspace k, whose disks a test can copy and exchange.
type rig struct {
	*site.Site
	mounts []*vfs.Faulty
}

func startRig(t *testing.T, nodes, replicas int, settings string) *rig {
	r := new(rig)
	settings += "num_tokens: 4\nauto_repair: false\nmaterialized_views_enabled: true\ncql_dialect: '6.0'\n"
	r.Site = site.Start(t, nodes, settings, func(o *localring.Options) {
		o.Adjust = func(_ int, o *instance.Options) {
			r.mounts = append(r.mounts, &vfs.Faulty{FS: o.FS, Hook: func(vfs.Op, string) error { return nil }})
			o.FS = r.mounts[len(r.mounts)-1]
		}
	})
	r.run(fmt.Sprintf("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", replicas))
	return r
}

func (r *rig) must(err error) {
	r.T.Helper()
	if err != nil {
		r.T.Fatal(err)
	}
}

// query runs a statement at its own instant, and returns the first column of the result.
func (r *rig) query(node int, cl cql.Consistency, text string) (values []string) {
	r.T.Helper()
	<-time.After(2 * time.Millisecond)
	conn, err := r.Dial(node, client.Options{})
	r.must(err)
	defer conn.Close()
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: cl}}
	res, err := conn.Do(wire.OpQuery, q.Append(nil, conn.Version()))
	if err != nil {
		r.T.Fatalf("%s: %v", text, err)
	}
	for _, x := range res.Rows {
		values = append(values, string(x[0]))
	}
	return values
}

func (r *rig) run(statements ...string) {
	r.T.Helper()
	for _, text := range statements {
		r.query(0, cql.All, text)
	}
}

// rows returns the content of a table of k, or of a table whose name has a keyspace.
func (r *rig) rows(table string) string {
	r.T.Helper()
	if !strings.Contains(table, ".") {
		table = "k." + table
	}
	return strings.ReplaceAll(strings.Join(r.query(0, cql.All, "SELECT JSON * FROM "+table), " "), `"`, "")
}

func (r *rig) expect(tables map[string]string) {
	r.T.Helper()
	for table, want := range tables {
		if got := r.rows(table); got != want {
			r.T.Errorf("%s has %s, want %s", table, got, want)
		}
	}
}

// disk returns a copy of a node's files, as a kill would leave them.
func (r *rig) disk(node int) *vfs.Mem { return r.mounts[node].FS.(*vfs.Mem).KillClone() }

// files returns the content of each file below dir.
func (r *rig) files(disk vfs.FS, dir string) map[string]string {
	all := map[string]string{}
	names, err := disk.List(dir)
	r.must(err)
	for _, name := range names {
		name = path.Join(dir, name)
		if info, _ := disk.Stat(name); info.Dir {
			maps.Copy(all, r.files(disk, name))
			continue
		}
		b, err := vfs.ReadFile(disk, name, 1<<30)
		r.must(err)
		all[name] = string(b)
	}
	return all
}

// snapshot opens the SSTables of the keyspace k in the snapshots whose tags begin with a prefix.
func (r *rig) snapshot(disk vfs.FS, prefix string) (readers []*sstable.Reader) {
	for name := range r.files(disk, "data/k") {
		if d, component, _ := sstable.ParseFile(path.Base(name)); component == sstable.CompData && strings.Contains(name, "/snapshots/"+prefix) {
			reader, err := sstable.Open(disk, path.Dir(name), d)
			r.must(err)
			r.T.Cleanup(func() { reader.Close() })
			readers = append(readers, reader)
		}
	}
	if len(readers) == 0 {
		r.T.Fatal("there is no snapshot")
	}
	return readers
}

func (r *rig) options() Options {
	return Options{Nodes: []string{r.Nodes[0].Address().String()}, Connections: 2, Consistency: cql.Quorum}
}

// load loads a data folder. The output or the error must contain each of the texts.
func (r *rig) load(disk vfs.FS, o NodeOptions, texts ...string) {
	r.T.Helper()
	var out strings.Builder
	o.Options, o.Out = r.options(), &out
	fmt.Fprintln(&out, LoadNode(harness.Context(r.T), disk, "data", o))
	r.says(out.String(), texts...)
}

func (r *rig) says(output string, texts ...string) {
	r.T.Helper()
	for _, text := range texts {
		if !strings.Contains(output, text) {
			r.T.Errorf("%q is missing from:\n%s", text, output)
		}
	}
}

// remove kills a node, removes it from the ring, and returns its disk.
func (r *rig) remove(node int) *vfs.Mem {
	host := regexp.MustCompile(`[0-9a-f-]{36}`).FindString(r.Tool(node, "info"))
	disk := r.disk(node)
	r.must(r.Nodes[node].Kill())
	<-time.After(20 * time.Second)
	r.Tool(0, "removenode --force "+host)
	return disk
}

const complete = "Nothing of them was left out"

// TestLastCopiesReturn loads the folder of a departed node that had the only replica of some rows, of which half were not flushed.
func TestLastCopiesReturn(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 3, 1, "")
		r.run("CREATE TABLE k.t (k int, c int, s int static, v int, l list<int>, PRIMARY KEY (k, c))",
			"CREATE MATERIALIZED VIEW k.by_c AS SELECT k, c FROM k.t WHERE k IS NOT NULL AND c IS NOT NULL PRIMARY KEY (k, c)",
			"CREATE TABLE k.n (k int PRIMARY KEY, n counter)", "CREATE TABLE k.old (k int PRIMARY KEY)",
			"CREATE TABLE k.compact (k int PRIMARY KEY, v int) WITH COMPACT STORAGE",
			"CREATE TABLE k.dense (k int, c int, PRIMARY KEY (k, c)) WITH COMPACT STORAGE",
			`CREATE KEYSPACE "Other" WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}`, `CREATE TABLE "Other".t (k int PRIMARY KEY, gone int)`)
		for i := range 30 {
			for text := range strings.Lines(`INSERT INTO k.t (k, c, s, v, l) VALUES (@, #, #, #, [#, #])
				DELETE FROM k.t WHERE k = @ AND c < 10
				UPDATE k.n SET n = n + # WHERE k = @
				INSERT INTO k.old (k) VALUES (#)
				INSERT INTO k.compact (k, v) VALUES (#, #)
				INSERT INTO k.dense (k, c) VALUES (@, #)
				INSERT INTO "Other".t (k, gone) VALUES (#, 1)
				INSERT INTO system_auth.roles (role, can_login) VALUES ('r#', true)`) {
				r.run(strings.NewReplacer("#", fmt.Sprint(i), "@", fmt.Sprint(i%15)).Replace(text))
			}
			if i == 14 {
				r.Tool(2, "flush")
			}
		}
		r.run(`ALTER TABLE "Other".t DROP gone`, "DROP TABLE k.old", "CREATE TABLE k.later (k int PRIMARY KEY)")
		want := map[string]string{}
		for _, table := range []string{"t", "by_c", "n", "compact", "dense", `"Other".t`, "system_auth.roles"} {
			want[table] = r.rows(table)
		}
		disk := r.remove(2)
		if r.rows(`"Other".t`) == want[`"Other".t`] {
			t.Fatal("the removal has lost no rows")
		}
		before := r.files(disk, "data")
		for range 2 {
			r.load(disk, NodeOptions{}, complete)
			r.expect(want)
		}
		if !maps.Equal(before, r.files(disk, "data")) {
			t.Error("the load has changed the folder")
		}
	})
}

// TestLaterChangesStay loads an old folder after changes that timestamps do not protect.
func TestLaterChangesStay(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 1, 1, "")
		for _, table := range []string{"newer", "dropped", "remade", "truncated", "early", "narrow", "readded", "txn"} {
			r.run("CREATE TABLE k."+table+" (k int PRIMARY KEY, v int)", "INSERT INTO k."+table+" (k, v) VALUES (1, 1)")
		}
		r.run("CREATE TABLE k.n (k int PRIMARY KEY, n counter)", "UPDATE k.n SET n = n + 1 WHERE k = 1",
			"CREATE TABLE k.l (k int PRIMARY KEY, l list<int>)", "INSERT INTO k.l (k, l) VALUES (1, [1, 2])",
			"TRUNCATE k.early", "INSERT INTO k.early (k, v) VALUES (2, 2)")
		disk := r.disk(0)
		r.run("UPDATE k.newer SET v = 2 WHERE k = 1", "DROP TABLE k.dropped", "DROP TABLE k.remade", "CREATE TABLE k.remade (k int PRIMARY KEY, v int)",
			"TRUNCATE k.truncated", "ALTER TABLE k.narrow DROP v", "ALTER TABLE k.readded DROP v", "ALTER TABLE k.readded ADD v int",
			"UPDATE k.n SET n = n + 5 WHERE k = 1", "UPDATE k.l SET l = l - [1] WHERE k = 1",
			"ALTER TABLE k.txn WITH transactional_mode = 'full'", "UPDATE k.txn SET v = 2 WHERE k = 1")
		r.load(disk, NodeOptions{}, "k.dropped, because the cluster has no such table", "k.remade, because it was dropped", "1 writes to k.truncated",
			`column "v" of k.narrow`, "1 counters of k.n", "1 lists of k.l", "Failed: k.txn: transactions", "not complete")
		r.load(disk, NodeOptions{Only: []string{"k.txn"}, Force: true}, "Failed: k.txn")
		r.run("ALTER TABLE k.txn WITH transactional_mode = 'off'")
		r.load(disk, NodeOptions{Only: []string{"k.txn", "k.early"}}, "Loaded 2 tables", complete)
		r.expect(map[string]string{
			"newer": "{k: 1, v: 2}", "remade": "", "truncated": "", "early": "{k: 2, v: 2}", "readded": "{k: 1, v: null}", "txn": "{k: 1, v: 2}",
			"n": "{k: 1, n: 6}", "l": "{k: 1, l: [2]}",
		})
		r.load(disk, NodeOptions{Only: []string{"k.l"}}, ErrDiffering.Error())
		r.load(disk, NodeOptions{Only: []string{"k.truncated"}}, "if you need what was left out\n<nil>")
		r.load(disk, NodeOptions{Only: []string{"k.typo"}}, "no table to load for k.typo")
		r.load(disk, NodeOptions{Only: []string{"k"}, Force: true}, "if you need what was left out")
		r.expect(map[string]string{"remade": "{k: 1, v: 1}", "truncated": "{k: 1, v: 1}", "early": "{k: 2, v: 2}", "n": "{k: 1, n: 1}", "l": "{k: 1, l: [2, 1]}"})
	})
}

// TestOldFolderRevivesNothing loads the folder of a removed node before and after the grace of one table has passed.
func TestOldFolderRevivesNothing(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 3, 2, "")
		r.run("CREATE TABLE k.short (k int PRIMARY KEY) WITH gc_grace_seconds = 300", "CREATE TABLE k.long (k int PRIMARY KEY)")
		for k := range 20 {
			r.run(fmt.Sprintf("INSERT INTO k.short (k) VALUES (%d)", k), fmt.Sprintf("INSERT INTO k.long (k) VALUES (%d)", k))
		}
		// Old rows are no reason to refuse.
		<-time.After(400 * time.Second)
		r.run("INSERT INTO k.long (k) VALUES (0)", "INSERT INTO k.long (k) VALUES (1)")
		<-time.After(10 * time.Second)
		disk := r.remove(2)
		r.load(disk, NodeOptions{}, complete)

		for k := range 20 {
			r.run(fmt.Sprint("DELETE FROM k.short WHERE k = ", k))
		}
		<-time.After(400 * time.Second)
		for _, command := range []string{"flush", "repair --full k", "compact k short"} {
			r.Tool(0, command)
			r.Tool(1, command)
		}
		r.load(disk, NodeOptions{}, "Failed: k.short is left out", "--only k.short --force", "k.long: ", "Keep data")
		r.expect(map[string]string{"short": ""})
		if r.load(disk, NodeOptions{Only: []string{"k.short"}, Force: true}, complete); r.rows("short") == "" {
			t.Error("the tombstones were not purged")
		}
	})
}

// TestSSTablesSpareTransactionalTable loads the SSTables of one table, and not a whole folder.
func TestSSTablesSpareTransactionalTable(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 1, 1, "")
		r.run("CREATE TABLE k.t (k int PRIMARY KEY, v int)", "INSERT INTO k.t (k, v) VALUES (1, 1)", "INSERT INTO k.t (k, v) VALUES (2, 1)")
		r.Tool(0, "snapshot -t old k")
		readers := r.snapshot(r.disk(0), "old")
		r.run("TRUNCATE k.t", "ALTER TABLE k.t WITH transactional_mode = 'full'", "UPDATE k.t SET v = 2 WHERE k = 1")
		o := r.options()
		o.Keyspace, o.Table = "k", "t"
		_, err := Load(harness.Context(t), readers, o)
		r.says(fmt.Sprint(err), "transactional_mode = 'off'")
		r.expect(map[string]string{"t": "{k: 1, v: 2}"})
		r.run("ALTER TABLE k.t WITH transactional_mode = 'off'")
		_, err = Load(harness.Context(t), readers, o)
		r.must(err)
		r.expect(map[string]string{"t": "{k: 1, v: 2} {k: 2, v: 1}"})
	})
}

// TestSSTablesOfDroppedColumn loads snapshots from before and after a column was dropped and added again.
func TestSSTablesOfDroppedColumn(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 1, 1, "")
		r.run("CREATE TABLE k.t (k int PRIMARY KEY, v int)", "INSERT INTO k.t (k, v) VALUES (1, 1)")
		r.Tool(0, "snapshot -t before k")
		r.run("ALTER TABLE k.t DROP v", "ALTER TABLE k.t ADD v int")
		r.Tool(0, "snapshot -t after k")
		r.run("TRUNCATE k.t")
		o, disk := r.options(), r.disk(0)
		o.Keyspace, o.Table = "k", "t"
		_, err := Load(harness.Context(t), r.snapshot(disk, "before"), o)
		r.says(fmt.Sprint(err), "the column v was dropped", "--skip-missing-columns")
		r.expect(map[string]string{"t": ""})
		_, err = Load(harness.Context(t), r.snapshot(disk, "after"), o)
		r.must(err)
		o.SkipMissing = true
		_, err = Load(harness.Context(t), r.snapshot(disk, "before"), o)
		r.must(err)
		r.expect(map[string]string{"t": "{k: 1, v: null}"})
	})
}

// TestOtherCluster checks that an unrelated cluster gets the rows of tables with equal names, but gets the roles only on request.
func TestOtherCluster(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const create = "CREATE TABLE k.t (k int PRIMARY KEY)"
		r := startRig(t, 1, 1, "")
		r.run(create, "INSERT INTO k.t (k) VALUES (1)", "INSERT INTO system_auth.role_members (role, member) VALUES ('a', 'b')")
		disk := r.disk(0)
		r = startRig(t, 1, 1, "")
		r.load(disk, NodeOptions{}, "Failed: left out k.t", "not complete")
		r.run(create)
		r.load(disk, NodeOptions{}, "from another cluster", "Loaded 1 tables")
		r.expect(map[string]string{"t": "{k: 1}", "system_auth.role_members": ""})
		r.load(disk, NodeOptions{Only: []string{authKeyspace}, Force: true}, complete)
		r.expect(map[string]string{"system_auth.role_members": "{role: a, member: b}"})
	})
}

// TestMissingFilesAreNamed checks that a load never claims to be complete without an SSTable or the commit log.
func TestMissingFilesAreNamed(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 1, 1, "")
		r.run("CREATE TABLE k.a (k int PRIMARY KEY)", "CREATE TABLE k.b (k int PRIMARY KEY)", "INSERT INTO k.a (k) VALUES (1)", "INSERT INTO k.b (k) VALUES (1)")
		r.Tool(0, "flush")
		for prefix, want := range map[string]string{"data/k/a-": "Failed: SSTables of k.a", "data/commitlog/": "the commit log was not found"} {
			disk := r.disk(0)
			for name := range r.files(disk, "data") {
				if strings.HasPrefix(name, prefix) {
					r.must(disk.Remove(name))
				}
			}
			r.load(disk, NodeOptions{}, want, "k.b: 1 partitions", "not complete")
		}
		r.load(r.disk(0), NodeOptions{Directories: []string{"elsewhere"}}, "not a directory of the node")
	})
}

// TestStaleReplicaDoesNotDoubleValues loads at ONE through a node that has missed the writes of a counter and a list.
func TestStaleReplicaDoesNotDoubleValues(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 3, 3, "hinted_handoff_enabled: false\n")
		r.run("CREATE TABLE k.n (k int PRIMARY KEY, n counter)", "CREATE TABLE k.l (k int PRIMARY KEY, l list<int>)", "CREATE TABLE k.t (k int PRIMARY KEY)")
		r.must(r.Nodes[0].Kill())
		<-time.After(20 * time.Second)
		for _, text := range []string{"UPDATE k.n SET n = n + 5 WHERE k = 1", "UPDATE k.l SET l = l + [1] WHERE k = 1", "INSERT INTO k.t (k) VALUES (1)"} {
			r.query(1, cql.Quorum, text)
		}
		r.must(r.Revive(t.Context(), r.Nodes[0]))
		<-time.After(20 * time.Second)
		disk, o := r.disk(1), NodeOptions{Options: r.options(), Out: io.Discard}
		o.Consistency = cql.One
		r.must(LoadNode(harness.Context(t), disk, "data", o))
		r.expect(map[string]string{"n": "{k: 1, n: 5}", "l": "{k: 1, l: [1]}"})

		r.must(r.Nodes[1].Kill())
		r.must(r.Nodes[2].Kill())
		<-time.After(20 * time.Second)
		var out strings.Builder
		o.Out = &out
		r.says(fmt.Sprint(LoadNode(harness.Context(t), disk, "data", o), &out), "not complete", "need a quorum", "k.t: 1 partitions")
	})
}
