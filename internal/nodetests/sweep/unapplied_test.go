package sweep

import (
	"fmt"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestUnappliedMeansUnapplied runs each kind of write through each node beside a fault. Drivers repeat a write after Overloaded,
// Unavailable or IsBootstrapping, so such a write must never show, not even after the fault.
func TestUnappliedMeansUnapplied(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	writes := []struct{ table, text string }{
		{"lists", "UPDATE ks.lists SET l = l + [1] WHERE k = %d"},
		{"lists", "UPDATE ks.lists SET l = l + [1] WHERE k = %d IF l = null"},
		{"lists", "BEGIN BATCH INSERT INTO ks.lists (k) VALUES (%d) INSERT INTO ks.lists (k) VALUES (-%[1]d) APPLY BATCH"},
		{"lists", "BEGIN UNLOGGED BATCH INSERT INTO ks.lists (k) VALUES (%d) INSERT INTO ks.lists (k) VALUES (-%[1]d) APPLY BATCH"},
		{"sums", "UPDATE ks.sums SET n = n + 1 WHERE k = %d"},
		{"sums", "UPDATE ks.sums SET n = n + 1 WHERE k IN (%d, -%[1]d)"},
	}
	faults := map[string]func(*rig, *node) (end func()){
		"a full disk": func(r *rig, n *node) func() {
			r.fill(n)
			return func() { n.disk.SetCapacity(0) }
		},
		"a dead node": func(r *rig, n *node) func() {
			n.kill()
			r.awaitDown(r.nodes[1], n)
			return func() { r.must(n.start()) }
		},
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				r := newRig(t, 3)
				r.prepare()
				for _, text := range []string{
					"CREATE TABLE ks.lists (k int PRIMARY KEY, l list<int>)", "CREATE TABLE ks.sums (k int PRIMARY KEY, n counter)",
				} {
					_, err := r.nodes[0].query(cql.One, text)
					r.must(err)
				}
				end := fault(r, r.nodes[0])
				var checks []func()
				k := 0
				for _, n := range r.nodes {
					for _, level := range []cql.Consistency{cql.One, cql.Quorum, cql.All} {
						for _, w := range writes {
							if k++; n.run == nil {
								continue
							}
							text, read := fmt.Sprintf(w.text, k), fmt.Sprintf("SELECT k FROM ks.%s WHERE k IN (%d, -%[2]d)", w.table, k)
							if _, refusal := n.query(level, text); cql.Unapplied(refusal) {
								checks = append(checks, func() {
									if res, err := n.query(cql.All, read); err != nil || len(res.Rows) > 0 {
										t.Errorf("%s at %v through %v got %q, and left %d rows: %v", text, level, n, refusal, len(res.Rows), err)
									}
								})
							}
						}
					}
				}
				end()
				time.Sleep(time.Minute)
				r.settle()
				if name == "a dead node" && len(checks) == 0 {
					t.Error("no write at ALL was refused")
				}
				for _, check := range checks {
					check()
				}
			})
		})
	}
}
