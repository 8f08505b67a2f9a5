package writetest

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// withViews runs a test in virtual time, on nodes that allow views and store no hints.
func withViews(t *testing.T, nodes int, test func(r *rig)) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		test(start(t, nodes, "materialized_views_enabled: true\nhinted_handoff_enabled: false\n"))
	})
}

// pages returns the sorted rows of a SELECT JSON, which it reads through a node in pages of two.
func (r *rig) pages(node int, level cql.Consistency, text string) (rows []string) {
	r.T.Helper()
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: level, Flags: wire.FlagPageSize, PageSize: 2}}
	for {
		res, err := r.conns[node].Do(wire.OpQuery, q.Append(nil, cql.V4))
		r.must(err)
		for _, cells := range res.Rows {
			rows = append(rows, string(cells[0]))
		}
		if res.PagingState == nil || len(rows) > 1000 {
			return slices.Sorted(slices.Values(rows))
		}
		q.Flags, q.PagingState = q.Flags|wire.FlagPagingState, res.PagingState
	}
}

// TestEmptyViewKey follows the partition with the empty key through pages, a flush, a repair, a join and a decommission.
func TestEmptyViewKey(t *testing.T) {
	withViews(t, 2, func(r *rig) {
		r.Run(r.conns[0], "CREATE TABLE ks.members (id int PRIMARY KEY, nick text, note text)",
			"CREATE MATERIALIZED VIEW ks.by_nick AS SELECT * FROM ks.members WHERE id IS NOT NULL AND nick IS NOT NULL PRIMARY KEY (nick, id)")
		write := func(from, to int, level cql.Consistency) {
			for id := from; id < to; id++ {
				text := fmt.Sprintf("INSERT INTO ks.members (id, nick) VALUES (%d, '%s')", id%12, []string{"", "", "a", "", "b"}[id%5])
				q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: level}}
				_, err := r.conns[0].Do(wire.OpQuery, q.Append(nil, cql.V4))
				r.must(err)
			}
		}
		same := func(when string, node int, level cql.Consistency) {
			r.T.Helper()
			want := r.pages(node, level, "SELECT JSON id, nick FROM ks.members")
			if got := r.pages(node, level, "SELECT JSON id, nick FROM ks.by_nick"); len(want) != 12 || !slices.Equal(got, want) {
				r.T.Fatalf("%s, the view has %s, and its table %s", when, got, want)
			}
		}
		r.must(r.Nodes[1].Kill())
		time.Sleep(time.Minute)
		write(0, 12, cql.One)
		same("in memory", 0, cql.One)
		r.Tool(0, "flush")
		same("after a flush", 0, cql.One)

		r.must(r.Revive(r.T.Context(), r.Nodes[1]))
		r.conns[1] = r.dial(1, client.Options{User: "cassandra", Password: "cassandra"})
		r.Tool(0, "repair --full ks by_nick")
		r.Tool(1, "flush")
		if rows := r.pages(1, cql.One, "SELECT JSON id, nick FROM ks.by_nick"); len(rows) != 12 {
			r.T.Fatalf("the repair has brought %s", rows)
		}
		r.Tool(0, "repair --full ks")
		same("after a repair", 1, cql.All)

		_, err := r.Add(r.T.Context())
		r.must(err)
		write(12, 30, cql.All)
		time.Sleep(time.Second)
		same("after a join", 0, cql.All)
		r.must(r.Remove(r.T.Context(), r.Nodes[0]))
		same("after a decommission", 1, cql.One)
	})
}

// TestViewFiltersByTuples expects in each view the rows that its WHERE clause selects from the table.
func TestViewFiltersByTuples(t *testing.T) {
	withViews(t, 1, func(r *rig) {
		r.Run(r.conns[0], "CREATE TABLE ks.bills (k int, a int, b int, PRIMARY KEY (k, a, b)) WITH CLUSTERING ORDER BY (a ASC, b DESC)")
		filters := []string{"(a, b) >= (1, 1)", "(a, b) > (1, 1)", "(a, b) <= (1, 1)", "(a, b) < (2, 1) AND (a, b) > (0, 1)", "(a, b) = (1, 2)",
			"(a, b) IN ((0, 2), (2, 0))"}
		for i, where := range filters {
			r.Run(r.conns[0], fmt.Sprintf("CREATE MATERIALIZED VIEW ks.v%d AS SELECT * FROM ks.bills WHERE k IS NOT NULL AND %s PRIMARY KEY (b, a, k)", i, where))
		}
		for n := range 9 {
			r.do(0, nil, "INSERT INTO ks.bills (k, a, b) VALUES (1, %d, %d)", n/3, n%3)
		}
		for i, where := range filters {
			want := r.pages(0, cql.One, "SELECT JSON a, b FROM ks.bills WHERE k = 1 AND "+where)
			if got := r.pages(0, cql.One, fmt.Sprint("SELECT JSON a, b FROM ks.v", i)); len(want) == 0 || !slices.Equal(got, want) {
				r.T.Errorf("%s: the view has %s, and not %s", where, got, want)
			}
		}
	})
}

const viewOfT = "CREATE MATERIALIZED VIEW ks.by_v AS SELECT k, c, v, l FROM ks.t WHERE k IS NOT NULL AND c IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k, c)"

// TestNodeWithViewIsValid verifies the record of a view's build. That record has the view's id, which is no valid text, in a column of text.
func TestNodeWithViewIsValid(t *testing.T) {
	withViews(t, 1, func(r *rig) {
		r.Run(r.conns[0], viewOfT+" WITH id = ffffffff-ffff-4fff-bfff-ffffffffffff")
		time.Sleep(time.Second)
		r.Tool(0, "flush")
		r.Tool(0, "verify -f -e")
	})
}

// TestViewWriteLeavesConnectionFree sends a read behind a write that has to wait for the disk before it can update its view.
func TestViewWriteLeavesConnectionFree(t *testing.T) {
	withViews(t, 1, func(r *rig) {
		r.Run(r.conns[0], "ALTER TABLE ks.t ADD body text", strings.Replace(viewOfT, "v, l", "v, body", 1))
		_, err := r.try(0, nil, "INSERT INTO ks.t (k, c, body) VALUES (1, 1, '%s')", strings.Repeat("x", 1<<20))
		r.must(err)
		r.Nodes[0].SlowDisk(50 * time.Millisecond)
		defer r.Nodes[0].Heal()
		began := time.Now()
		var took [2]time.Duration
		requests := []client.Request{query(nil, "UPDATE ks.t SET v = 1 WHERE k = 1 AND c = 1"), query(nil, "SELECT v FROM ks.t WHERE k = 2 AND c = 1")}
		r.must(r.conns[0].SendAll(requests, func(i int, refusal error) {
			r.must(refusal)
			took[i] = time.Since(began)
		}))
		if took[1] >= 50*time.Millisecond || took[0] < 100*time.Millisecond {
			r.T.Errorf("the write takes %v, and the read %v", took[0], took[1])
		}
	})
}

// TestViewsFollowTheRing writes to a table with views while nodes are killed, join and leave. No view is repaired.
func TestViewsFollowTheRing(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for seed := range harness.Seeds(t, 1) {
		harness.Bubble(t, func(t *testing.T) {
			viewsFollowTheRing(start(t, 3, "materialized_views_enabled: true\n"), harness.Rand(seed).IntN)
		})
	}
}

func viewsFollowTheRing(r *rig, draw func(int) int) {
	views := map[string]struct{ key, columns string }{
		"turned": {"c, k", "k, c, v, w, x, s"}, "by_v": {"v, k, c", "k, c, v, w, x, s"}, "some_by_v": {"k, v, c", "k, c, v, w"},
	}
	r.Run(r.conns[0], "CREATE KEYSPACE mv WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}",
		"CREATE TABLE mv.t (k int, c int, v int, w int, x int, s set<int>, PRIMARY KEY (k, c))")
	for name, v := range views {
		r.Run(r.conns[0], fmt.Sprintf("CREATE MATERIALIZED VIEW mv.%s AS SELECT %s FROM mv.t WHERE %s IS NOT NULL PRIMARY KEY (%s)",
			name, v.columns, strings.ReplaceAll(v.key, ",", " IS NOT NULL AND"), v.key))
	}
	write := func(count int) {
		for range count {
			value := []string{"1", "2", "3", "null"}[draw(4)]
			change := []string{"v = " + value, "v = " + value, "w = " + value, "x = " + value, "s = s + {1}", "s = {2}"}[draw(6)]
			text := fmt.Sprintf("UPDATE mv.t USING TTL %d SET %s WHERE k = %d AND c = %d", []int{0, 0, 30, 5000}[draw(4)], change, draw(8), draw(3))
			if draw(8) == 0 {
				text = fmt.Sprintf("DELETE FROM mv.t WHERE k = %d%s", draw(8), []string{"", " AND c = 1", " AND c > 0"}[draw(3)])
			}
			q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: cql.One}}
			_, _ = r.conns[0].Do(wire.OpQuery, q.Append(nil, cql.V4)) // a failed write may take effect, in the table and in its views
			time.Sleep(20 * time.Millisecond)
		}
	}
	members, ctx := slices.Clone(r.Nodes[1:]), r.T.Context() // the first node is the coordinator
	for range 3 {
		write(30)
		var writers sync.WaitGroup
		i, step := draw(len(members)), draw(3)
		writers.Go(func() { write(100) })
		switch {
		case step == 0:
			r.must(members[i].Kill())
			time.Sleep(time.Second)
			r.must(r.Revive(ctx, members[i]))
		case step == 1 && len(members) > 2:
			r.must(r.Remove(ctx, members[i]))
			members = slices.Delete(members, i, i+1)
		default:
			added, err := r.Add(ctx)
			r.must(err)
			members = append(members, added)
		}
		writers.Wait()
		time.Sleep(2 * time.Minute) // for hints and batch logs
		r.pages(0, cql.All, "SELECT JSON * FROM mv.t")
		time.Sleep(time.Second) // for the view updates of read repairs
		for name, v := range views {
			want := r.pages(0, cql.All, "SELECT JSON "+v.columns+", writetime(w) FROM mv.t")
			want = slices.DeleteFunc(want, func(row string) bool { return strings.Contains(v.key, "v") && strings.Contains(row, `"v": null`) })
			if got := r.pages(0, cql.All, "SELECT JSON "+v.columns+", writetime(w) FROM mv."+name); len(want) == 0 || !slices.Equal(got, want) {
				r.T.Fatalf("the view %s has\n%s\nand not\n%s", name, strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		}
	}
}

// TestViewKeyFromBeforeAlterType finds rows by a key that they have with fewer fields than its literal, and removes them again.
func TestViewKeyFromBeforeAlterType(t *testing.T) {
	shapes := []struct{ typ, value string }{
		{"frozen<place>", "{town: 'a'}"},
		{"frozen<map<frozen<place>, frozen<list<frozen<place>>>>>", "{{town: 'a'}: [{town: 'b'}, {town: 'c'}]}"},
		{"tuple<int, frozen<place>, int>", "(1, {town: 'a'})"},
		{"vector<frozen<place>, 2>", "[{town: 'a'}, {town: 'b'}]"},
	}
	withViews(t, 1, func(r *rig) {
		r.do(0, nil, "CREATE TYPE ks.place (town text)")
		insert := func(table, k int) {
			r.do(0, nil, "INSERT INTO ks.t%d (k, c, v) VALUES (%d, %s, %[3]s) USING TIMESTAMP 1", table, k, shapes[table].value)
		}
		for i, s := range shapes {
			r.do(0, nil, "CREATE TABLE ks.t%d (k int, c %s, v %[2]s, PRIMARY KEY (k, c))", i, s.typ)
			insert(i, 1)
			insert(i, 2)
		}
		r.do(0, nil, "ALTER TYPE ks.place ADD street text")
		for i := range shapes {
			r.Run(r.conns[0], fmt.Sprintf("CREATE MATERIALIZED VIEW ks.by_v%d AS SELECT * FROM ks.t%[1]d "+
				"WHERE k IS NOT NULL AND c IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k, c)", i))
		}
		time.Sleep(time.Minute)
		for i, s := range shapes {
			insert(i, 2)
			insert(i, 3)
			keys := func(where string) string {
				return strings.Join(r.pages(0, cql.One, fmt.Sprintf("SELECT JSON k FROM ks.by_v%d %s", i, where)), "")
			}
			if got := keys("WHERE v = " + s.value); got != `{"k": 1}{"k": 2}{"k": 3}` {
				r.T.Errorf("%s: the view has %s", s.typ, got)
			}
			r.do(0, nil, "DELETE FROM ks.t%d WHERE k IN (1, 2)", i)
			if got := keys(""); got != `{"k": 3}` {
				r.T.Errorf("%s: after a deletion, the view has %s", s.typ, got)
			}
		}
	})
}

// TestViewKeyInTwoForms writes a row under two equal clusterings, one of which is flushed. The view must have it once, and then lose it.
func TestViewKeyInTwoForms(t *testing.T) {
	withViews(t, 1, func(r *rig) {
		for i, c := range [][3]string{
			{"decimal", "1.0", "1.00"}, {"decimal", "100", "1e2"}, {"decimal", "0.0", "0"}, {"tuple<int, int>", "(1)", "(1, null)"},
			{"varint", "1", "blob_as_varint(0x0001)"}, {"frozen<list<decimal>>", "[2.50]", "[2.5]"},
			{"double", "NaN", "blob_as_double(0xfff8000000000002)"},
		} {
			fill := strings.NewReplacer("$n", fmt.Sprint(i), "$type", c[0], "$a", c[1], "$b", c[2]).Replace
			expect := func(where, want string) {
				if got := strings.Join(r.pages(0, cql.One, fill("SELECT JSON v FROM ks.v$n "+where)), ""); got != want {
					r.T.Errorf("%q: the view has %s, want %s", c, got, want)
				}
			}
			r.Run(r.conns[0], fill("CREATE TABLE ks.t$n (k int, c $type, v int, PRIMARY KEY (k, c))"),
				fill("CREATE MATERIALIZED VIEW ks.v$n AS SELECT * FROM ks.t$n WHERE k IS NOT NULL AND c IS NOT NULL PRIMARY KEY (c, k)"),
				fill("INSERT INTO ks.t$n (k, c, v) VALUES (1, $a, 1)"))
			r.Tool(0, "flush")
			r.Run(r.conns[0], fill("INSERT INTO ks.t$n (k, c, v) VALUES (1, $b, 2)"), fill("UPDATE ks.t$n SET v = 3 WHERE k = 1 AND c = $b"))
			for _, where := range []string{"", "WHERE c = $a", "WHERE c = $b", "WHERE c IN ($a, $b)"} {
				expect(where, `{"v": 3}`)
			}
			r.Run(r.conns[0], fill("DELETE FROM ks.t$n WHERE k = 1"))
			expect("", "")
		}
	})
}

// TestViewKeepsPartitionsApart has two partitions whose keys are equal values with different bytes.
func TestViewKeepsPartitionsApart(t *testing.T) {
	withViews(t, 1, func(r *rig) {
		r.Run(r.conns[0], "CREATE TYPE ks.money (amount decimal)", "CREATE TABLE ks.m (p frozen<money> PRIMARY KEY, v int)",
			"CREATE MATERIALIZED VIEW ks.mv AS SELECT * FROM ks.m WHERE p IS NOT NULL AND v IS NOT NULL PRIMARY KEY ((p, v))",
			"INSERT INTO ks.m (p, v) VALUES ({amount: 1.50}, 1)", "INSERT INTO ks.m (p, v) VALUES ({amount: 1.5}, 1)", "DELETE FROM ks.m WHERE p = {amount: 1.5}")
		if got := strings.Join(r.pages(0, cql.One, "SELECT JSON p FROM ks.mv"), ""); got != `{"p": {"amount": 1.50}}` {
			r.T.Error(got)
		}
	})
}

func TestListLosesValueFromBeforeAlterType(t *testing.T) {
	withViews(t, 1, func(r *rig) {
		r.Run(r.conns[0], "CREATE TYPE ks.place (town text)", "CREATE TABLE ks.trips (k int PRIMARY KEY, l list<frozen<place>>)",
			"INSERT INTO ks.trips (k, l) VALUES (1, [{town: 'a'}, {town: 'b'}])", "ALTER TYPE ks.place ADD street text",
			"UPDATE ks.trips SET l = l - [{town: 'a'}, {town: 'b', street: 'x'}] WHERE k = 1")
		if got := r.pages(0, cql.One, "SELECT JSON l FROM ks.trips"); got[0] != `{"l": [{"town": "b", "street": null}]}` {
			r.T.Error(got)
		}
	})
}

// TestViewFilterAfterRename swaps the names of two fields. A view that is created from the description must have the same rows.
func TestViewFilterAfterRename(t *testing.T) {
	withViews(t, 1, func(r *rig) {
		r.Run(r.conns[0], "CREATE TYPE ks.pair (a int, b int)", "CREATE TABLE ks.f (k int, c frozen<pair>, d int, PRIMARY KEY (k, c, d))")
		filters := []string{
			"c = {a: 1, b: 2} AND d IS NOT NULL", "c IN ({a: 1, b: 2}, {a: 7}) AND d IS NOT NULL", "c < {a: 2, b: 0} AND d IS NOT NULL",
			"(c, d) = ({a: 1, b: 2}, 0)", "(c, d) IN (({a: 1, b: 2}, 0), ({a: 7}, 1))", "(c, d) <= ({a: 1, b: 2}, 0)", "(c) < ({a: 2}) AND d IS NOT NULL",
		}
		for i, filter := range filters {
			r.Run(r.conns[0], fmt.Sprintf("CREATE MATERIALIZED VIEW ks.old%d AS SELECT * FROM ks.f WHERE k IS NOT NULL AND %s PRIMARY KEY (d, k, c)", i, filter))
		}
		r.Run(r.conns[0], "ALTER TYPE ks.pair RENAME a TO x", "ALTER TYPE ks.pair RENAME b TO a", "ALTER TYPE ks.pair RENAME x TO b")
		for i := range filters {
			described := r.Run(r.conns[0], fmt.Sprint("DESCRIBE MATERIALIZED VIEW ks.old", i)).Rows[0][3]
			r.Run(r.conns[0], strings.Replace(string(described), "ks.old", "ks.new", 1))
		}
		r.Run(r.conns[0], "INSERT INTO ks.f (k, c, d) VALUES (1, {b: 1, a: 2}, 0)", "INSERT INTO ks.f (k, c, d) VALUES (2, {b: 2, a: 1}, 0)")
		for i, filter := range filters {
			for _, view := range []string{"old", "new"} {
				if got := r.pages(0, cql.One, fmt.Sprint("SELECT JSON k FROM ks.", view, i)); !slices.Equal(got, []string{`{"k": 1}`}) {
					r.T.Errorf("%s: the %s view has %s", filter, view, got)
				}
			}
		}
	})
}
