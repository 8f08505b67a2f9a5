package backup

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
)

// TestOwedRows lets a node join without its data while another is down, and holds up the delivery of that node's rows by a slow join. Reads
// above ONE and a backup must have the owed rows once their holder is up, and must not claim to have them before.
func TestOwedRows(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		const rows, scan = 80, "SELECT * FROM k.t"
		r := startRig(t, 3, "stream_throughput_outbound: 1KiB/s\nentire_sstable_stream_throughput_outbound: 1KiB/s\n")
		r.Run(r.conn, keyspace("k", 1), keyspace("wide", 3), "CREATE TABLE wide.t (p int PRIMARY KEY, v blob)")
		tables := []string{"t", "by_key", "by_filter", "by_index", "by_serial", "by_condition"}
		for _, table := range tables {
			r.Run(r.conn, "CREATE TABLE k."+table+" (p int PRIMARY KEY, v int)")
		}
		r.Run(r.conn, "CREATE INDEX ON k.by_index (v) USING 'sai'")
		random, blob := harness.Rand(1), make([]byte, 16<<10)
		for p := range rows {
			for _, table := range tables {
				r.Run(r.conn, fmt.Sprintf("INSERT INTO k.%s (p, v) VALUES (%d, 1)", table, p))
			}
			for i := range blob {
				blob[i] = byte(random.Uint32())
			}
			r.Run(r.conn, fmt.Sprintf("INSERT INTO wide.t (p, v) VALUES (%d, 0x%x)", p, blob))
		}
		debtor := r.Nodes[1]
		r.Tool(1, "flush")
		r.must(debtor.Kill())
		time.Sleep(15 * time.Second)
		r.bare = true
		_, err := r.Add(t.Context())
		r.must(err)
		time.Sleep(30 * time.Second)

		// The debtor is down. Its own ranges are unavailable, and in the ranges that it owes only ALL fails.
		missed := -1
		for p := range rows {
			if found, err := r.try(cql.Quorum, fmt.Sprint(scan, " WHERE p = ", p)); err == nil && found == 0 {
				missed = p
			}
		}
		if _, err := r.try(cql.All, fmt.Sprint(scan, " WHERE p = ", missed)); missed < 0 || err == nil {
			t.Fatalf("a read at ALL of the owed row %d: %v", missed, err)
		}
		store := r.newStore()
		if m := r.backUp(store, "down", "wide"); !m.IsPartial() {
			t.Fatal("a backup without a debtor is complete")
		}

		r.bare = false
		joining, cancel := context.WithCancel(t.Context())
		joined := make(chan error)
		go func() {
			_, err := r.Add(joining)
			joined <- err
		}()
		time.Sleep(20 * time.Second)
		r.must(debtor.Start(t.Context()))
		time.Sleep(15 * time.Second)
		r.expect(0, cql.One, fmt.Sprint(scan, " WHERE p = ", missed))
		m := r.backUp(store, "up", "k")
		if m.IsPartial() {
			t.Fatal(m.Warnings())
		}
		r.Run(r.conn, fmt.Sprint("DELETE FROM k.t WHERE p = ", missed), fmt.Sprint("UPDATE k.by_index SET v = 2 WHERE p = ", missed))
		r.expect(rows-1, cql.Quorum, scan)
		r.expect(rows, cql.All, "SELECT * FROM k.by_filter WHERE v = 1 ALLOW FILTERING")
		r.expect(rows-1, cql.LocalQuorum, "SELECT * FROM k.by_index WHERE v = 1")
		for p := range rows {
			r.expect(1, cql.All, fmt.Sprint("SELECT * FROM k.by_key WHERE p = ", p))
			r.expect(1, cql.Serial, fmt.Sprint("SELECT * FROM k.by_serial WHERE p = ", p))
			r.Run(r.conn, fmt.Sprintf("INSERT INTO k.by_condition (p, v) VALUES (%d, 2) IF NOT EXISTS", p))
			r.expect(0, cql.Serial, fmt.Sprint("SELECT * FROM k.by_serial WHERE p = ", rows+p))
		}
		r.expect(0, cql.All, "SELECT * FROM k.by_condition WHERE v = 2 ALLOW FILTERING")
		r.expect(rows, cql.One, "SELECT * FROM k.by_key") // the reads have repaired the owners
		if status, _ := site.ToolAt(harness.Context(t), r.admin, "status"); !strings.Contains(status, "owes rows of keyspace k ") {
			t.Fatalf("the rows were delivered too early:\n%s", status)
		}
		cancel()
		<-joined
		_ = r.Close() // the join has not ended

		r = startRig(t, 1, "")
		r.must(r.restore(store, m, RestoreOptions{}))
		r.expect(rows, cql.One, scan)
	})
}

// TestPartialBackupNeedsFlag restores a backup that lacks rows of one table.
func TestPartialBackupNeedsFlag(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 1, "")
		r.Run(r.conn, keyspace("a", 1), keyspace("b", 1))
		for _, table := range []string{"a.lost", "a.whole", "b.t"} {
			r.Run(r.conn, "CREATE TABLE "+table+" (p int PRIMARY KEY)", "INSERT INTO "+table+" (p) VALUES (1)")
		}
		store, ctx := r.newStore(), harness.Context(t)
		m := r.backUp(store, "partial")
		m.Lost = map[string][]string{"a": {"lost"}}
		r.must(putJSON(ctx, store, m.key(manifestFile), m))
		r.must(r.Close())

		r = startRig(t, 1, "")
		o := RestoreOptions{Jobs: 1, TempDir: t.TempDir(), Report: quiet()}
		excerpt := func(table string) error {
			return RestoreExcerpt(ctx, r.connect(), store, m, Excerpt{"a", table, "a", table}, o)
		}
		_, once := RestoreOnce(ctx, r.connect(), store, "", o)
		for _, err := range []error{r.restore(store, m, RestoreOptions{}), r.restore(store, m, RestoreOptions{Keyspaces: []string{"a"}}), excerpt("lost"), once} {
			r.refuses(err, "--partial")
		}
		r.expect(0, cql.One, "SELECT * FROM system_schema.keyspaces WHERE keyspace_name IN ('a', 'b')")
		if records, err := store.List(ctx, restoresFolder); err != nil || len(records) > 0 {
			t.Errorf("a refused restore has left %v: %v", records, err)
		}
		r.must(excerpt("whole"))
		r.must(r.restore(store, m, RestoreOptions{Keyspaces: []string{"b"}}))
		r.must(r.restore(store, m, RestoreOptions{Partial: true, Merge: true}))
		r.expect(1, cql.One, "SELECT * FROM a.lost")
	})
}
