package ring

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
)

// fourNodes has the data directories 1 to 4 that TestMigrateLive made with MIGRATE_RECORD=1, and rows.json.
const fourNodes = "testdata/cassandra-four-nodes.tar.gz"

// One cell of shop.t in fourNodes has a TTL that ends before 2038. From then on, the answers lack that cell.
const recordedWrite = 1798352695343198

var recordedExpiry = time.UnixMicro(recordedWrite).Add(300_000_000 * time.Second)

// answers is what Cassandra has answered.
type answers struct{ Queries, Rows []string }

// target starts three nodes that can take all that fill has made.
func target(t *testing.T) *start.Ring {
	return ringWith(t, 3, shopSettings)
}

const allEqual = `All \d+ rows are equal`

// unpackFourNodes returns the data directories and the answers in fourNodes.
func unpackFourNodes(t *testing.T) (dirs []string, a answers) {
	dir := t.TempDir()
	f, err := os.Open(fourNodes)
	must(t, err)
	defer f.Close()
	z, err := gzip.NewReader(f)
	must(t, err)
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		must(t, err)
		b, err := io.ReadAll(r)
		if name := filepath.Join(dir, h.Name); h.Typeflag == tar.TypeDir {
			must(t, os.MkdirAll(name, 0o755))
		} else {
			must(t, errors.Join(err, os.WriteFile(name, b, 0o644)))
		}
	}
	b, err := os.ReadFile(dir + "/rows.json")
	must(t, errors.Join(err, json.Unmarshal(b, &a)))
	if time.Now().After(recordedExpiry) {
		a.Rows = slices.DeleteFunc(a.Rows, func(row string) bool { return strings.HasSuffix(row, `v = 3: {"c":0,"k":5}`) })
		for i, row := range a.Rows {
			if strings.Contains(row, `\"k\": 5, \"c\": 0,`) {
				row = strings.Replace(row, `\"v\": 3`, `\"v\": null`, 1)
			}
			a.Rows[i] = strings.Replace(row, strconv.FormatInt(recordedWrite, 10), "0", 1)
		}
	}
	return []string{dir + "/1", dir + "/2", dir + "/3", dir + "/4"}, a
}

// TestMigrate moves the recorded folders into three nodes, after an attempt that fails half-way.
func TestMigrate(t *testing.T) {
	sideBySide(t)
	dirs, want := unpackFourNodes(t)
	r := target(t)
	migrate := func(code int, pattern string, args ...string) {
		t.Helper()
		helenus(t, code, pattern, append([]string{"migrate", "--roles", "--host", r.Admin(0)}, args...)...)
	}
	for _, dir := range dirs { // a table from before Cassandra 2.1 has no id in the name of its folder
		must(t, os.Rename(glob(dir + "/shop/users-*")[0], dir+"/shop/users"))
	}
	migrate(1, "name each node once", dirs[0], dirs[1], dirs[0])
	migrate(1, "has no snapshot move", "--snapshot", "move", dirs[0])
	migrate(1, "(?s)shop has no replica for.*--partial\nNothing was changed", dirs[3])
	helenus(t, 1, "(?s)roles or passwords of their own.*--no-roles\nNothing was changed", append([]string{"migrate", "--host", r.Admin(0)}, dirs...)...)
	files, _ := filepath.Glob(dirs[2] + "/shop/users/*-Data.db")
	good, err := os.ReadFile(files[0])
	must(t, err)
	bad := slices.Clone(good)
	bad[len(bad)/2]++
	must(t, os.WriteFile(files[0], bad, 0o644))
	migrate(1, "(?s)shop.users.*The same command continues", dirs...)
	must(t, os.WriteFile(files[0], good, 0o644))
	migrate(0, `(?s)[1-9]\d* were there already.*shop.purged: 10 partitions.*`+allEqual, dirs...)
	expectContents(t, r, "migrated", want.Rows, want.Queries)
	migrate(1, "(?s)has data.*--compare-only", dirs...)
	migrate(0, allEqual, append(dirs, "--compare-only")...)

	// The stale node alone has other rows, and the others lack a replica.
	migrate(1, `(?s)do not cover the ring: those of 127.0.14.1, 127.0.14.2, 127.0.14.3 are missing.*shop has no replica for.*differs`, "--compare-only", "--partial", dirs[3])
	migrate(0, `(?s)those of 127.0.14.4 are missing.*shop lacks a replica for`, "--compare-only", "--keyspace", "shop", dirs[0], dirs[1], dirs[2])
	s := awaitLogin(t, r, 0)
	defer start.CloseSession(s)
	exec(t, s, "UPDATE shop.late SET v = 3 WHERE k = 2")
	migrate(1, `differs from the folders:\nshop.late on node .*\nshop.late on node .*\nIf`, append(dirs, "--compare-only")...)
}

// TestImportOfOneNode checks what helenus import says of a node that had peers, and that rewrites keep its expiry times after 2038.
func TestImportOfOneNode(t *testing.T) {
	sideBySide(t)
	dirs, _ := unpackFourNodes(t)
	late := slices.IndexFunc(dirs, func(dir string) bool {
		out, _ := tool(append([]string{"sstable", "dump"}, glob(dir+"/shop/late-*")...)...)
		return strings.Contains(out, "expires_at")
	})
	data := t.TempDir()
	helenus(t, 1, `(?s)shop has no replica for.*--partial.*Nothing was imported`, "import", "--no-roles", "--data-dir", data, dirs[late])
	helenus(t, 0, `(?s)one of 4 nodes.*helenus migrate`, "import", "--no-roles", "--partial", "--data-dir", data, dirs[late])
	want := dumpedExpiries(dirs[late] + "/shop/late-*")
	expectUncut(t, want, len(want))
	helenus(t, 0, "no partition lost", "sstable", "scrub", "--data-dir", data, "shop", "late")
	if got := dumpedExpiries(data + "/shop/late-*"); !slices.Equal(got, want) {
		t.Errorf("after a scrub: %q, want %q", got, want)
	}

	r := ringOfSize(t, 1)
	s := connect(t, r)
	defer start.CloseSession(s)
	exec(t, s, "CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", "CREATE TABLE shop.late (k int PRIMARY KEY, v int)")
	nodetool(t, r, 0, "import", "--copy-data", "shop", "late", glob(dirs[late] + "/shop/late-*")[0])
	nodetool(t, r, 0, "upgradesstables", "-a", "shop", "late")
	must(t, r.Nodes[0].Stop())
	if got := dumpedExpiries(r.Dir(0) + "/data/shop/late-*"); !slices.Equal(got, want) {
		t.Errorf("after a compaction: %q, want %q", got, want)
	}
}

func glob(pattern string) []string {
	names, _ := filepath.Glob(pattern)
	return names
}
