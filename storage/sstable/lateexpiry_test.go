package sstable

import (
	"math"
	"math/rand"
	"testing"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// TestLimitsOfOA writes the extreme expiry times and timestamps, and reads them unchanged.
func TestLimitsOfOA(t *testing.T) {
	r := rand.New(rand.NewSource(1))
	table, d := randomTable(r), Descriptor{OA, "1", "big"}
	var u row.Unfiltered
	for u.Row == nil {
		if list := randomUnfiltered(r, table, 0); len(list) > 0 {
			u = list[0]
		}
	}
	for _, expiry := range []int64{row.LastExpiry, row.LastExpiry + 1, row.LastExpiry + 2, row.LastLateExpiry} {
		for _, deleted := range []int64{math.MinInt64 + 1, -1, 0} {
			u.Row = &row.Row{Clustering: u.Row.Clustering, Deletion: row.Live, Liveness: row.Liveness{Timestamp: 1, TTL: 9, Expiry: expiry}}
			key, list := []byte("k"), []row.Unfiltered{u}
			p := row.Partition{Key: key, Token: token.Murmur3{}.Token(key), Deletion: row.Deletion{Timestamp: deleted, Local: 7}, Rows: &listed{list: list}}
			fs := newMem(t)
			w, err := NewWriter(fs, "d", d, WriterOptions{Table: table})
			if err == nil {
				err = w.Append(&p)
			}
			if err == nil {
				err = w.Finish()
			}
			if err != nil {
				t.Fatal(err)
			}
			checkRandom(t, expiry, fs, d, table, []writtenPartition{{p, list}})
			if got, want := (&Reader{desc: d, stats: &w.stats}).Needs(), (Needs{Late: expiry > row.LastExpiry, Signed: deleted < 0}); got != want {
				t.Errorf("expiry %d, deletion at %d: %+v", expiry, deleted, got)
			}
		}
	}
}

// TestOneLateExpiry checks that the histogram of drop times shows one late time among many earlier ones, and invents none.
func TestOneLateExpiry(t *testing.T) {
	for _, c := range []struct {
		ours        bool
		times, last int64
	}{{true, 1, row.LastExpiry}, {true, 1, row.LastExpiry + 1}, {true, 5000, row.LastExpiry + 1}, {false, 5000, row.LastExpiry + 1}} {
		d := dropTimes{lateApart: c.ours}
		for i := range c.times {
			d.add(c.last - i*3600)
		}
		r := &Reader{desc: Descriptor{Version: OA}, stats: &Statistics{Stats: Stats{MaxTTL: 1, MaxLocal: row.NoLocal, DropTimes: d.finish()}}}
		if got := r.ExpiresLate(); got != (c.last > row.LastExpiry) {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
