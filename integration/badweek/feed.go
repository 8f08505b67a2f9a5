package main

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/backoff"
)

// This file has the change feed of a week, and the consumer that keeps a copy of its tables.

// fedTables lists the tables whose copies are compared. In a week with keys, the feed also has the marked rows, so that its notices have them.
var fedTables = []string{"plain", "locks", "counters"}

// mirror is the consumer of the feed.
type mirror struct {
	// stop is nil while there is no feed.
	stop func()
	// begun is true once the week has had a feed, which a restore may bring back.
	begun bool

	mu sync.Mutex // guards rows
	// rows holds the column v of each row, by table and by the column k.
	rows map[string]map[int]int
}

// openFeed creates the feed, unless it exists. An older version could not open the folders afterwards.
func (w *week) openFeed() {
	if w.mirror.stop != nil || w.mixed() || len(w.running()) < len(w.members) {
		return
	}
	tables := "week.plain, week.locks, week.counters"
	if w.tables.marked {
		tables += ", week.marked"
	}
	w.define("CREATE CHANGEFEED IF NOT EXISTS week FOR "+tables+" WITH initial_scan = true AND datacenter = '"+firstDC+"'", "ALTER CHANGEFEED week RESUME")
	w.mirror.begun, w.mirror.rows = true, map[string]map[int]int{"plain": {}, "locks": {}, "counters": {}}
	w.consume()
}

// consume starts the consumer, which pulls through any node. It keeps its rows, but forgets which messages it has had.
func (w *week) consume() {
	m := &w.mirror
	m.close()
	ctx, cancel := context.WithCancel(context.Background())
	var following sync.WaitGroup
	m.stop = func() {
		cancel()
		following.Wait()
	}
	pull := func(ctx context.Context, p operations.FeedPull) (b operations.FeedBatch, err error) {
		addresses := *w.load.addresses.Load()
		if err := callAt(ctx, addresses[rand.IntN(len(addresses))], "feedpull", p, &b); err != nil {
			return operations.FeedBatch{}, backoff.Sleep(ctx, usualPace)
		}
		return b, nil
	}
	following.Go(func() {
		if err := admin.FollowFeed(ctx, "week", pull, m.take); ctx.Err() == nil {
			w.load.fault.CompareAndSwap(nil, faultf(wrong, "a message of the feed: %v", err))
		}
	})
}

func (m *mirror) close() {
	if m.stop != nil {
		m.stop()
		m.stop = nil
	}
}

// fedRow has the columns of a message that the copy needs.
type fedRow struct {
	P, K int
	V    *int
}

// bound is an end of a deleted range.
type bound struct {
	Key       struct{ K *int }
	Inclusive bool
}

// admits reports whether a key lies on the inner side of a bound. That side is +1 for a start, and -1 for an end.
func (b bound) admits(k, side int) bool {
	return b.Key.K == nil || (k-*b.Key.K)*side > 0 || k == *b.Key.K && b.Inclusive
}

func (m *mirror) take(batch []operations.FeedMessage) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, message := range batch {
		var x struct {
			Op            string
			Before, After fedRow
			Range         struct{ Start, End bound }
			Source        struct{ Table string }
		}
		err := json.Unmarshal(message.Value, &x)
		switch rows := m.rows[x.Source.Table]; {
		case x.Op == "resolved" || x.Source.Table == "marked":
		case err != nil || rows == nil:
			return fmt.Errorf("%s: %w", message.Value, err)
		case x.Op == "t":
			clear(rows)
		case x.Op == "m":
			maps.DeleteFunc(rows, func(k, _ int) bool {
				return k/rowsPerPartition == x.Before.P && x.Range.Start.admits(k, 1) && x.Range.End.admits(k, -1)
			})
		case x.Op == "d":
			delete(rows, x.Before.K)
		case x.After.V == nil:
			rows[x.After.K] = absent
		default:
			rows[x.After.K] = *x.After.V
		}
	}
	return nil
}

// differs returns a fault unless the copy of a table has exactly the given rows.
func (m *mirror) differs(table string, rows [][]int) *fault {
	m.mu.Lock()
	defer m.mu.Unlock()
	left := maps.Clone(m.rows[table])
	for _, r := range rows {
		if v, has := left[r[0]]; !has || v != r[1] {
			return faultf(lost, "the feed's copy of %s lacks the value %d of key %d", table, r[1], r[0])
		}
		delete(left, r[0])
	}
	if len(left) > 0 {
		return faultf(back, "the feed's copy of %s keeps the keys %v", table, slices.Sorted(maps.Keys(left)))
	}
	return nil
}

// checkFeed ends the week unless the consumer's copy comes to equal the tables. The caller holds the load.
func (w *week) checkFeed() {
	if w.mirror.stop == nil {
		return
	}
	w.note("  the feed is compared")
	n, begun := w.anyNode(), time.Now()
	await("the feed catches up", func() error {
		var all admin.Feeds
		if err := n.call("feeds", admin.Nothing{}, &all); err != nil || len(all.Feeds) != 1 {
			return fmt.Errorf("%v has the feeds %+v: %w", n, all, err)
		}
		// A feed pauses after a restore, and when the only replica has lost rows.
		if f := all.Feeds[0]; f.State == "paused" {
			w.note("  the feed has paused: %s", f.Reason)
			w.define("ALTER CHANGEFEED week RESUME")
			w.consume()
			return fmt.Errorf("it has paused: %s", f.Reason)
		}
		for _, table := range fedTables {
			rows, err := w.session.query(n.address, w.everyReplica(), "SELECT k, v FROM week."+table)
			if err != nil {
				return err
			}
			if f := w.mirror.differs(table, rows); f != nil {
				return faultf(f.kind, "%s; its state is %+v", f.text, all.Feeds[0])
			}
		}
		return nil
	})
	w.note("  the feed has caught up in %v", time.Since(begun).Round(time.Millisecond))
}

// dropFeed drops the feed, which would keep its tables from being dropped. The caller holds the load.
func (w *week) dropFeed() {
	if w.everyReplica() == cql.All && !w.wounded {
		w.checkFeed()
	}
	if w.mirror.close(); w.mirror.begun {
		w.define("DROP CHANGEFEED IF EXISTS week")
	}
}
