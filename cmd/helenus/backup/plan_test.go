package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// brokenStore fails to read the objects whose names contain a text.
type brokenStore struct {
	Store
	text string
}

func (s brokenStore) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	if strings.Contains(key, s.text) {
		return nil, errors.New("the store is broken")
	}
	return s.Store.Get(ctx, key)
}

// TestRestoreMergesCopies restores the backup of replicas that differ. A new backup then shows which SSTables the nodes have got.
func TestRestoreMergesCopies(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const rows, day, manual = 40, int64(86400e6), "'enabled': false}"
		r := startRig(t, 3, "")
		ctx := harness.Context(t)
		r.Run(r.conn, keyspace("k", 3), "CREATE TABLE k.plain (p int PRIMARY KEY, v int) WITH compaction = {'class': 'SizeTieredCompactionStrategy', "+manual,
			"CREATE TABLE k.timed (p int PRIMARY KEY, v int) WITH compaction = {'class': 'TimeWindowCompactionStrategy', "+manual)
		for half := range int64(2) {
			for p := range int64(rows / 2) {
				for _, table := range []string{"plain", "timed"} {
					r.expect(0, cql.All, fmt.Sprintf("INSERT INTO k.%s (p, v) VALUES (%d, 1) USING TIMESTAMP %d", table, 2*p+half, (1+half)*day))
				}
			}
			for node := range r.Nodes {
				r.Tool(node, "flush k")
			}
		}
		r.must(r.Nodes[2].Kill())
		r.Run(r.conn, "DELETE FROM k.plain WHERE p = 0", "UPDATE k.plain SET v = 2 WHERE p = 1")
		r.must(r.Nodes[2].Start(ctx))
		harness.Await(t, "the node is up", func() bool { return strings.Count(r.Tool(0, "status"), "\nUN ") == 3 })
		store := r.newStore()
		m := r.backUp(store, "before", "k")

		// With two replicas, each node has other ranges.
		r.Run(r.conn, "DROP KEYSPACE k", keyspace("k", 2))
		r.refuses(r.restore(brokenStore{store, "/timed-"}, m, RestoreOptions{}), "the store is broken")
		r.must(r.restore(brokenStore{store, "/plain-"}, m, RestoreOptions{}))
		o := RestoreOptions{Jobs: 2, TempDir: t.TempDir(), Report: quiet()}
		r.must(RestoreExcerpt(ctx, r.connect(), store, m, Excerpt{"k", "", "copy", ""}, o))

		after := r.backUp(store, "after", "k", "copy")
		for _, name := range []string{"k", "copy"} {
			for table, want := range map[string]int{"plain": 3, "timed": 6} {
				if got := sliceutil.Count(after.SSTables, func(s SSTable) bool { return s.Keyspace == name && s.Table == table }); got != want {
					t.Errorf("%s.%s has %d SSTables on all nodes, want %d", name, table, got, want)
				}
			}
			// The tombstone is kept, so it still hides an older write.
			r.expect(0, cql.All, "INSERT INTO "+name+".plain (p, v) VALUES (0, 1) USING TIMESTAMP 1")
			r.expect(rows-2, cql.One, "SELECT * FROM "+name+".plain WHERE v = 1 ALLOW FILTERING")
			r.expect(1, cql.One, "SELECT * FROM "+name+".plain WHERE v = 2 ALLOW FILTERING")
			r.expect(rows, cql.One, "SELECT * FROM "+name+".timed")
		}
	})
}

func TestWhenCopiesAreMerged(t *testing.T) {
	whole, low, high := []operations.Span{{}}, []operations.Span{{End: new("0")}}, []operations.Span{{Start: new("0")}}
	for name, c := range map[string]struct {
		first, second []operations.Span
		each          int
		size          int64
		staged        []string
		merges        bool
		warning       string
	}{
		"copies":              {first: whole, second: high, each: 2, merges: true},
		"no copies":           {first: low, second: high, each: 2},
		"no room":             {first: whole, second: whole, each: 1, size: 1 << 60, warning: "--temp-dir"},
		"too many":            {first: whole, second: whole, each: maxMerged, warning: "SSTables"},
		"begun one by one":    {first: whole, second: whole, each: 1, staged: []string{"nb-1-big-Data.db"}},
		"begun with the room": {first: whole, second: whole, each: 1, size: 1 << 60, staged: []string{"nb-merged_1-big-Data.db"}, merges: true},
	} {
		var out strings.Builder
		r := &restorer{partitioner: token.Murmur3{}, manifest: &Manifest{Spans: map[schema.UUID]map[string][]operations.Span{
			{1}: {"k": c.first}, {2}: {"k": c.second},
		}}}
		r.TempDir, r.Report = t.TempDir(), &Report{Out: progressbar.New(&out, progressbar.Bytes)}
		files := operations.SSTable{Sizes: map[string]int64{"all": c.size}}
		sstables := slices.Repeat([]*SSTable{{SSTable: files, Host: schema.UUID{1}}, {SSTable: files, Host: schema.UUID{2}}}, c.each)
		merges := r.merges(&schema.Table{Keyspace: "k"}, sstables, []operations.RestoreState{{}, {Staged: c.staged}})
		if merges != c.merges || !strings.Contains(out.String(), c.warning) || (out.Len() > 0) != (c.warning != "") {
			t.Errorf("%s: merges is %v, with the output %q", name, merges, out.String())
		}
	}
}
