package guardtest

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
)

// TestImportTakesSnapshotsOfOneStatement empties a table twice in a second. Only one node has a row the first time, and all do the second.
func TestImportTakesSnapshotsOfOneStatement(t *testing.T) {
	const create = "CREATE TABLE k.t (p int PRIMARY KEY) WITH ID = 5a1c395e-b41f-11e5-9f22-ba0be0483c18"
	for kind, statements := range map[string][]string{"truncated": {"TRUNCATE k.t"}, "dropped": {"DROP TABLE k.t", create}} {
		t.Run(kind, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				ring := []*machine{newMachine(t, 1), newMachine(t, 2), newMachine(t, 3)}
				for i, m := range ring {
					// With equal clocks, nodes that name their own snapshots would agree by chance.
					ahead := func() time.Time { return time.Now().Add(time.Duration(i) * 20 * time.Millisecond) }
					m.start(ring[0], settings{change: func(_ *config.Config, o *instance.Options) { o.Wall = ahead }})
				}
				first := ring[0]
				first.must("", createKeyspace, create)
				// fill inserts rows, empties the table, and returns the tag that no node has had before.
				known := map[string]bool{}
				fill := func(from, to int) (tag string) {
					for p := from; p < to; p++ {
						first.must("", fmt.Sprintf("INSERT INTO k.t (p) VALUES (%d)", p))
					}
					first.must("", statements...)
					time.Sleep(time.Second)
					for _, found := range regexp.MustCompile(kind+`-\d+-t\b`).FindAllString(first.tool("--all-nodes", "listsnapshots"), -1) {
						if known[found] {
							continue
						}
						if tag != "" {
							t.Fatalf("one statement has left %s and %s", tag, found)
						}
						tag, known[found] = found, true
					}
					return tag
				}
				few, many := fill(0, 1), fill(1, 50)
				for i, tag := range []string{few, many} {
					out, code := site.ToolAt(harness.Context(t), first.host+":7199", "--all-nodes", "import", "--snapshot", tag, "k", "t")
					rows, err := first.ask("", "SELECT p FROM k.t")
					if want := []int{1, 50}[i]; err != nil || len(rows) != want || (code == 0) != (tag == many) {
						t.Fatalf("%d rows after the import of %s, want %d: %v\n%s", len(rows), tag, want, err, out)
					}
				}
			})
		})
	}
}

// TestImportAfterChangeOfRing truncates a table, and changes its replicas before the import. No node has the rows of its new ranges.
func TestImportAfterChangeOfRing(t *testing.T) {
	const raise = " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}"
	for name, v := range map[string]struct {
		change  func(first, second *machine)
		refused bool
	}{
		"more replicas":    {func(first, _ *machine) { first.must("", "ALTER KEYSPACE k"+raise) }, true},
		"a node leaves":    {func(_, second *machine) { second.tool("decommission") }, true},
		"another keyspace": {func(first, _ *machine) { first.must("", "ALTER KEYSPACE system_auth"+raise) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				first, second := newMachine(t, 1), newMachine(t, 2)
				second.start(first.start(first, settings{}), settings{})
				first.must("", createKeyspace, "CREATE TABLE k.t (p int PRIMARY KEY)")
				for p := range 50 {
					first.must("", fmt.Sprintf("INSERT INTO k.t (p) VALUES (%d)", p))
				}
				first.must("", "TRUNCATE k.t")
				v.change(first, second)
				time.Sleep(time.Minute)
				tag := regexp.MustCompile(`truncated-\d+-t\b`).FindString(first.tool("listsnapshots"))
				out, code := site.ToolAt(harness.Context(t), first.host+":7199", "import", "--snapshot", tag, "k", "t")
				if (code != 0) != v.refused || strings.Contains(out, "helenus sstable load") != v.refused {
					t.Fatalf("the import ends with %d: %s", code, out)
				}
				first.tool("import", "--no-tokens", "--snapshot", tag, "k", "t")
			})
		})
	}
}
