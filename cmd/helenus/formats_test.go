package main

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// formats holds a folder of a node for each version of the formats, N.tar.gz, and the rows that were read of it then, N.json. Half of the rows are
// in SSTables, half in the commit log alone: the process was killed.
const formats = "testdata/formats"

// formatWrites make the folder; formatReads are compared. A line that begins with ! is a verb of nodetool.
var formatWrites = strings.Split(strings.TrimSpace(`
CREATE KEYSPACE f WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}
CREATE TYPE f.address (street text, zip int)
CREATE TABLE f.kinds (k int, c int, t text, l list<text>, s set<int>, m map<text, bigint>, a address, v vector<float, 2>, st text static, gone int, PRIMARY KEY (k, c))
CREATE TABLE f.counts (k int PRIMARY KEY, n counter)
CREATE TABLE f.late (k int PRIMARY KEY, v int)
CREATE TABLE f.people (id int PRIMARY KEY, town text, born int)
CREATE TABLE f.dense (k int, a int, b int, v text, PRIMARY KEY (k, a, b)) WITH COMPACT STORAGE
CREATE TABLE f.static (k int PRIMARY KEY, v text) WITH COMPACT STORAGE
CREATE TABLE f.guarded (k int PRIMARY KEY, v text MASKED WITH mask_inner(1, 1), n int CHECK n > 0)
CREATE TABLE f.accounts (k int PRIMARY KEY, n int) WITH transactional_mode = 'full'
CREATE TABLE f.points (k int, c int, x double, t text, PRIMARY KEY (k, c)) WITH compression = {'class': 'ColumnCompressor'}
CREATE TABLE f.bills (k int, a int, b int, PRIMARY KEY (k, a, b))
CREATE MATERIALIZED VIEW f.recent AS SELECT * FROM f.bills WHERE k IS NOT NULL AND (a, b) >= (2, 10) PRIMARY KEY (a, b, k)
CREATE TABLE f.thrift (k int, c 'CompositeType(Int32Type,UTF8Type)', PRIMARY KEY (k, c))
COMMENT ON COLUMN f.guarded.v IS 'a secret'
CREATE INDEX ON f.people (town)
CREATE INDEX ON f.people (born) USING 'sai'
CREATE CUSTOM INDEX ON f.kinds (t) USING 'org.apache.cassandra.index.sasi.SASIIndex' WITH OPTIONS = {'mode': 'CONTAINS'}
CREATE INDEX words ON f.kinds (t) USING 'sai' WITH OPTIONS = {'index_analyzer': 'STANDARD'}
CREATE INDEX ON f.kinds (v) USING 'sai'
EACH INSERT INTO f.kinds (k, c, t, l, s, m, a, v, gone) VALUES (%[2]d, %[1]d, 'text %[1]d', ['a', 'b'], {%[1]d}, {'k': %[1]d}, {street: 's', zip: 1}, [0.5, 1], 1) USING TIMESTAMP %[1]d
EACH INSERT INTO f.dense (k, a, v) VALUES (%[2]d, %[1]d, 'short')
EACH INSERT INTO f.dense (k, a, b, v) VALUES (%[2]d, %[1]d, 0, 'whole')
EACH INSERT INTO f.static (k, v) VALUES (%[1]d, 'v%[2]d')
EACH INSERT INTO f.points (k, c, x, t) VALUES (%[2]d, %[1]d, %[1]d.25, 'point %[2]d')
EACH INSERT INTO f.bills (k, a, b) VALUES (1, %[2]d, %[1]d)
EACH INSERT INTO f.thrift (k, c) VALUES (%[2]d, '-%[1]d:text')
EACH UPDATE f.counts SET n = n + %[1]d WHERE k = %[2]d
EACH INSERT INTO f.people (id, town, born) VALUES (%[1]d, 't%[2]d', 19%02[1]d)
EACH INSERT INTO f.late (k, v) VALUES (%[1]d, %[2]d) USING TTL 630720000
EACH BEGIN TRANSACTION UPDATE f.accounts SET n = %[1]d WHERE k = %[1]d; UPDATE f.accounts SET n = %[1]d WHERE k = 10%[2]d; COMMIT TRANSACTION
UPDATE f.kinds USING TIMESTAMP 100 SET st = 'static' WHERE k = 1
DELETE FROM f.kinds USING TIMESTAMP 100 WHERE k = 2 AND c > 10 AND c < 15
!flush
!recompress_sstables f points
!snapshot -t first f
GUEST
MIGRATE
CREATE CHANGEFEED waiting FOR f.kinds, f.people, f.dense WITH expiry = true AND columns = {'f.people': 'town'}
ALTER CHANGEFEED waiting DROP f.kinds
ALTER CHANGEFEED waiting PAUSE
AGAIN
DELETE FROM f.people WHERE id = 7
DELETE FROM f.dense WHERE k = 3 AND a < 10
ALTER TABLE f.kinds DROP gone
ALTER TABLE f.kinds ADD later int
CREATE TABLE f.dropped (k int PRIMARY KEY)
DROP TABLE f.dropped
CREATE FUNCTION f.longer (s text, a address) RETURNS NULL ON NULL INPUT RETURNS text LANGUAGE java AS 'return s + a.getInt("zip");'
CREATE AGGREGATE f.zips (address) SFUNC longer STYPE text INITCOND 'zips '
`), "\n")

var formatReads = []string{
	"SELECT * FROM f.kinds", "SELECT k, c, writetime(t) FROM f.kinds", "SELECT * FROM f.counts", "SELECT * FROM f.people", "SELECT id FROM f.people WHERE town = 't2'",
	"SELECT id FROM f.people WHERE born > 1915 AND born < 1930", "SELECT keyspace_name, table_name, id FROM system_schema.tables WHERE keyspace_name = 'f'",
	"SELECT column_name, type, kind FROM system_schema.columns WHERE keyspace_name = 'f'", "SELECT host_id, cluster_name FROM system.local",
}

// laterReads are compared too, from their version on.
var laterReads = map[string]format.Version{
	"SELECT zips(a) FROM f.kinds WHERE k = 1": format.V3, "SELECT * FROM system_schema.functions": format.V3, "SELECT * FROM system_schema.aggregates": format.V3,
	"SELECT * FROM f.dense": format.V4, "SELECT * FROM f.static": format.V4, "SELECT * FROM system_schema.column_masks": format.V4, "DESCRIBE TABLE f.guarded": format.V4,
	"SELECT c FROM f.kinds WHERE t LIKE '%xt 1%'": format.V5, "SELECT c FROM f.kinds WHERE t : '12'": format.V5,
	"SELECT c FROM f.kinds ORDER BY v ANN OF [1, 1] LIMIT 100": format.V5, "SELECT * FROM g.moved": format.V6, "SELECT * FROM f.late": format.V7,
	"SELECT * FROM f.accounts": format.V8, "SELECT * FROM f.accounts WHERE k IN (1, 39, 100, 101, 102, 103)": format.V8,
	"DESCRIBE CHANGEFEEDS": format.V10, "SELECT * FROM f.points": format.V13, "SELECT * FROM f.recent": format.V14,
	"SELECT * FROM f.thrift": format.V15,
}

func readsOf(v format.Version) []string {
	reads := slices.Clone(formatReads)
	for q, since := range laterReads {
		if v >= since {
			reads = append(reads, q)
		}
	}
	return reads
}

// TestFormats opens the folder of each version that there is, compares every row, and does so again after a restart, which has put all on disk.
// HELENUS_RECORD=PROGRAM writes the folder of the newest version with that program instead.
func TestFormats(t *testing.T) {
	harness.Tier2(t)
	allowAllSchema(t)
	if binary := os.Getenv("HELENUS_RECORD"); binary != "" {
		t.Run("record", func(t *testing.T) { recordFormat(t, binary) })
	}
	for v := format.V1; v <= format.Newest; v++ {
		name := filepath.Join(formats, fmt.Sprint(v))
		b, err := os.ReadFile(name + ".json")
		if err != nil {
			t.Fatalf("format %d has no folder to be tested: write one with HELENUS_RECORD=PROGRAM: %v", v, err)
		}
		var want map[string][]string
		if err := json.Unmarshal(b, &want); err != nil {
			t.Fatal(err)
		}
		if feeds := want["DESCRIBE CHANGEFEEDS"]; v == format.V10 { // that release lacked the option, and the feed must not get its new default
			feeds[0] = strings.TrimSuffix(feeds[0], "3b") + fmt.Sprintf("%x", "\n    AND expiry = false;")
		}
		data := filepath.Join(t.TempDir(), "node")
		unpack(t, name+".tar.gz", data)
		for _, when := range []string{"as it was left", "after a restart"} {
			admin := spareport.Number(t)
			cmd := command(t, "start", "--port", "0", "--admin-port", admin, "--data-dir", data)
			if v >= format.V9 {
				cmd.Env = append(cmd.Environ(), formatKey(t))
			}
			n := start(t, onFixedDate(cmd))
			r := dialRaw(t, n.addr)
			for _, q := range readsOf(v) {
				if got := r.rows(q); len(want[q]) == 0 || !slices.Equal(got, want[q]) {
					t.Errorf("format %d, %s, %s:\n got %q\nwant %q", v, when, q, got, want[q])
				}
			}
			if v >= format.V10 && when == "after a restart" {
				checkRecordedFeed(t, r, admin)
			}
			n.stop(t)
		}
		// Downgrade: the release that wrote the folder must still be able to open it.
		if m, err := format.ReadMark(vfs.OS{}, data); err != nil || m.Version != v {
			t.Errorf("format %d: opening it has brought the folder to %+v, %v", v, m, err)
		}
	}
}

// checkRecordedFeed checks that the notices of the recorded folder are still there: the feed sends the later changes, and scans nothing.
func checkRecordedFeed(t *testing.T, r *rawClient, admin string) {
	r.query("ALTER CHANGEFEED waiting RESUME")
	out, err := command(t, "feed", "tail", "waiting", "--until-now", "--host", "127.0.0.1:"+admin).Output()
	count := func(op string) int { return strings.Count(string(out), `{"op":"`+op+`"`) }
	if err != nil || count("u") != 60 || count("d") != 5 || count("r")+count("m") > 0 {
		t.Errorf("the feed sends (%v):\n%s", err, out)
	}
}

// formatKey returns the variable that gives a node the key of the recorded folders, which are encrypted since format 9.
func formatKey(t *testing.T) string {
	name := filepath.Join(t.TempDir(), "node.key")
	if err := os.WriteFile(name, []byte("the-key-of-the-recorded-folders-which-is-no-secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("HELENUS_ENCRYPTION_AT_REST={keys: [{file: %q}]}", name)
}

// recordFormat writes the folder of the newest version.
func recordFormat(t *testing.T, binary string) {
	data, port := filepath.Join(t.TempDir(), "node"), spareport.Number(t)
	binary, err := filepath.Abs(binary)
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("HELENUS_STORAGE_COMPATIBILITY_MODE", "NONE")
	t.Setenv("HELENUS_JOINT_MOVES", "always")
	seed := spareport.Number(t)
	begin := func(admin, data, internode string) *exec.Cmd {
		cmd := exec.Command(binary, "start", "--port", "0", "--admin-port", admin, "--data-dir", data, "--internode-port", internode, "--seeds", "127.0.0.1:"+seed)
		cmd.Env = append(cmd.Environ(), formatKey(t), "HELENUS_MATERIALIZED_VIEWS_ENABLED=true")
		return cmd
	}
	n := start(t, begin(port, data, seed))
	r := dialRaw(t, n.addr)
	var each []string
	many := func(from, to int) {
		for i := from; i < to; i++ {
			for _, s := range each {
				r.query(fmt.Sprintf(s, i, i%4))
			}
		}
	}
	for i, s := range formatWrites {
		text, isEach := strings.CutPrefix(s, "EACH ")
		verb, isVerb := strings.CutPrefix(s, "!")
		switch {
		case isEach:
			if each = append(each, text); !strings.HasPrefix(formatWrites[i+1], "EACH ") {
				many(0, 20)
			}
		case isVerb:
			if out, err := exec.Command(binary, append([]string{"nodetool", "-p", port}, strings.Fields(verb)...)...).CombinedOutput(); err != nil {
				t.Fatalf("%s: %v, %s", verb, err, out)
			}
		case s == "GUEST": // another node takes over its share, and gives it back: since format 2
			admin := spareport.Number(t)
			guest := start(t, begin(admin, data+"2", spareport.Number(t)))
			r.query("BEGIN TRANSACTION UPDATE f.accounts SET n = 1 WHERE k IN (1, 2, 3, 4, 5, 6); COMMIT TRANSACTION") // leaves votes: since format 8
			for _, verb := range []string{"repair system_distributed", "repair system_distributed", "decommission"} {  // leaves addenda: since format 12
				if out, err := exec.Command(binary, strings.Fields("nodetool -p "+admin+" "+verb)...).CombinedOutput(); err != nil {
					t.Fatalf("%s: %v, %s", verb, err, out)
				}
			}
			guest.stop(t)
		case s == "MIGRATE": // a keyspace moves in from another cluster: since format 6
			origin := start(t, exec.Command(binary, "start", "--memory", "--port", "0", "--admin-port", "0"))
			for _, text := range []string{strings.Replace(formatWrites[0], " f ", " g ", 1), "CREATE TABLE g.moved (k int PRIMARY KEY, n counter)", "UPDATE g.moved SET n = n + 6 WHERE k = 1"} {
				dialRaw(t, origin.addr).query(text)
			}
			for _, step := range []string{"mirror --ignore-client all " + origin.addr, "copy", "verify", "switch", "finish"} {
				if out, err := exec.Command(binary, strings.Fields("migrate "+step+" --host 127.0.0.1:"+port)...).CombinedOutput(); err != nil {
					t.Fatalf("%s: %v, %s", step, err, out)
				}
			}
		case s == "AGAIN":
			many(20, 40)
		default:
			r.query(s)
		}
	}
	rows := map[string][]string{}
	for _, q := range readsOf(format.Newest) {
		rows[q] = r.rows(q)
	}
	if err := errors.Join(n.cmd.Process.Kill()); err != nil {
		t.Fatal(err)
	}
	_ = n.cmd.Wait() // it was killed
	b, err := json.MarshalIndent(rows, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(formats, fmt.Sprint(format.Newest))
	if err := os.WriteFile(name+".json", append(b, '\n'), 0o644); err != nil {
		t.Fatal(err)
	}
	pack(t, data, name+".tar.gz")
}

// pack writes the files below a folder to an archive.
func pack(t *testing.T, root, name string) {
	t.Helper()
	out, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	z, _ := gzip.NewWriterLevel(out, gzip.BestCompression) // the level is valid
	w := tar.NewWriter(z)
	err = filepath.WalkDir(root, func(file string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		b, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(root, file)
		if err != nil {
			return err
		}
		if err := w.WriteHeader(&tar.Header{Name: filepath.ToSlash(rel), Mode: 0o600, Size: int64(len(b))}); err != nil {
			return err
		}
		_, err = w.Write(b)
		return err
	})
	if err := errors.Join(err, w.Close(), z.Close(), out.Close()); err != nil {
		t.Fatal(err)
	}
}

// unpack writes the files of an archive below a folder.
func unpack(t *testing.T, name, root string) {
	t.Helper()
	in, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	z, err := gzip.NewReader(in)
	if err != nil {
		t.Fatal(err)
	}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err == nil && h.Typeflag == tar.TypeDir {
			continue
		}
		var b []byte
		if err == nil {
			b, err = io.ReadAll(r)
		}
		file := filepath.Join(root, filepath.FromSlash(h.Name))
		if err == nil {
			err = os.MkdirAll(filepath.Dir(file), 0o700)
		}
		if err == nil {
			err = os.WriteFile(file, b, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
