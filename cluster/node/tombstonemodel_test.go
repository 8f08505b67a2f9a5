package node

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/request"
)

// The table of the model has so many partitions, and so many values in its two clustering columns.
const graveKeys, graveAs, graveBs = 6, 10, 8

// A graveWrite is one write of the model. It covers the rows of partition k for which "covers" is true.
type graveWrite struct {
	k, at  int
	covers func(a, b int) bool
	// The flag "marker" is set by an INSERT. A write with "deletes" removes whole rows, and one with "sets" changes the regular columns.
	marker, deletes, sets, static bool
	// value is -1 for null. Expired data are null, and have no marker.
	value int
	// missed is the node that has not got the write, or -1.
	missed int
}

// graveRow is a row that the model expects. Null is -1.
type graveRow struct{ k, a, b, s, v int }

// graveyard runs statements on a ring, and keeps the writes for the model. It stands for the client's session too.
type graveyard struct {
	*splitting
	nodes  []*Node
	table  *schema.Table
	copies int
	// descending says for each clustering column whether it is stored in that order.
	descending [2]bool
	// The flag "differ" lets replicas miss writes. With "purges", tombstones are left out of answers at once.
	differ, purges bool
	writes         []graveWrite
	missed         int
	// Each dueEvery-th question whether a page is due gets a yes. With 0, each does, but the client takes no short pages.
	dueEvery int
	asked    atomic.Int64
	short    int
}

// Write implements exec.Writer. It stores the mutations directly on their replicas, except for the node g.missed.
func (g *graveyard) Write(_ context.Context, ms []request.Mutation, _ cql.WriteType, _ cql.Consistency) error {
	p, err := g.nodes[0].view.Placement(ms[0].Table)
	if err != nil {
		return err
	}
	for _, to := range p.Replicas(ms[0].Token) {
		if i := slices.IndexFunc(g.nodes, func(n *Node) bool { return n.self.ID == to.ID }); i != g.missed {
			if err := unsynced.Wait(g.nodes[i].replica.Apply(ms)); err != nil {
				return err
			}
		}
	}
	return nil
}

// Split implements exec.Splitter for a table that would be too small to be split.
func (g *graveyard) Split(*request.Read, cql.Consistency) *request.Split {
	if len(g.nodes) > 1 {
		return nil
	}
	return &request.Split{Least: math.MaxUint64 / 32, Most: math.MaxUint64 / 8, End: func(*request.Tally, error) {}}
}

// TakesShortPages implements exec.Deadline.
func (g *graveyard) TakesShortPages() bool { return g.dueEvery > 0 }

// PageIsDue implements exec.Deadline.
func (g *graveyard) PageIsDue() bool { return g.dueEvery == 0 || g.asked.Add(1)%int64(g.dueEvery) == 0 }

// PageTimeout implements exec.Deadline.
func (*graveyard) PageTimeout() error { return nil }

// PassShare implements exec.Deadline.
func (*graveyard) PassShare() {}

// Row implements exec.Sink.
func (g *graveyard) Row(cells [][]byte) error {
	var line []int
	for _, c := range cells {
		if line = append(line, -1); c != nil {
			line[len(line)-1] = int(types.Int32(c[len(c)-4:])) // a count has eight bytes
		}
	}
	g.lines = append(g.lines, fmt.Sprint(line))
	return nil
}

func (g *graveyard) modify(text string) error {
	plan, env := g.plan(text)
	o := &exec.Options{Consistency: cql.Quorum, Serial: cql.Serial}
	_, err := exec.NewModifier(g, exec.BatchLimits{}, 0).Modify(g.t.Context(), plan.Body.(*planner.ModificationPlan), env, o, g)
	return err
}

// write runs a statement whose text has the word STAMP in the place of its timestamp.
func (g *graveyard) write(w graveWrite, format string, args ...any) {
	// Timestamps are unique. Some are old, so that an SSTable may hold rows on both sides of a deletion.
	if w.at, w.missed = 2*len(g.writes)+1_000_000, g.missed; !g.purges && g.rand.IntN(30) == 0 {
		w.at -= 2*g.rand.IntN(200) + 1
		for slices.ContainsFunc(g.writes, func(x graveWrite) bool { return x.at == w.at }) {
			w.at -= 2
		}
	}
	g.writes = append(g.writes, w)
	if err := g.modify(strings.Replace(fmt.Sprintf(format, args...), "STAMP", fmt.Sprint("TIMESTAMP ", w.at), 1)); err != nil {
		g.t.Fatal(format, err)
	}
}

// bounds draws a restriction of one column.
func (g *graveyard) bounds(column string, from, to int) (text string, within func(int) bool) {
	low, high := fmt.Sprintf(" AND %s >= %d", column, from), fmt.Sprintf(" AND %s <= %d", column, to)
	if g.rand.IntN(2) == 0 {
		low = fmt.Sprintf(" AND %s > %d", column, from-1)
	}
	if g.rand.IntN(2) == 0 {
		high = fmt.Sprintf(" AND %s < %d", column, to+1)
	}
	switch g.rand.IntN(12) {
	case 0:
		low, from = "", 0
	case 1:
		high, to = "", math.MaxInt
	}
	return low + high, func(x int) bool { return from <= x && x <= to }
}

// writeRun makes writes of one kind to neighbouring rows. The same replica misses them all.
func (g *graveyard) writeRun(kind int) {
	k, first := g.rand.IntN(graveKeys), g.rand.IntN(graveAs*graveBs)
	count := 1 + g.rand.IntN(25)
	if g.missed = -1; g.differ && g.rand.IntN(3) > 0 {
		g.missed = g.rand.IntN(len(g.nodes))
	}
	if kind == 0 {
		first, count = 0, graveAs*graveBs
	}
	for i := first; i < min(first+count, graveAs*graveBs); i++ {
		a, b, v := i/graveBs, i%graveBs, g.rand.IntN(3)
		one := func(x, y int) bool { return x == a && y == b }
		const insert, where = "INSERT INTO x (k, a, b, v, sai, classic) VALUES (%d, %d, %d, %v, %[4]v, %[4]v) USING STAMP", " WHERE k = %d AND a = %d AND b = %d"
		switch kind {
		case 0, 1:
			g.write(graveWrite{k: k, covers: one, marker: true, sets: true, value: v}, insert, k, a, b, v)
		case 2:
			g.write(graveWrite{k: k, covers: one, marker: true, sets: true, value: -1}, insert, k, a, b, "null")
		case 3:
			g.write(graveWrite{k: k, covers: one, deletes: true}, insert+" AND TTL 1", k, a, b, v)
		case 4:
			g.write(graveWrite{k: k, covers: one, sets: true, value: v}, "UPDATE x USING STAMP SET v = %[4]d, sai = %[4]d, classic = %[4]d WHERE k = %[1]d AND a = %d AND b = %d", k, a, b, v)
		case 5:
			g.write(graveWrite{k: k, covers: one, sets: true, value: -1}, "DELETE v, sai, classic, tags FROM x USING STAMP"+where, k, a, b)
		case 6, 7:
			g.write(graveWrite{k: k, covers: one, deletes: true}, "DELETE FROM x USING STAMP"+where, k, a, b)
		case 8:
			text, within := g.bounds("b", b, b)
			g.write(graveWrite{k: k, covers: func(x, y int) bool { return x == a && within(y) }, deletes: true}, "DELETE FROM x USING STAMP WHERE k = %d AND a = %d%s", k, a, text)
		case 9, 10:
			to := a
			if kind == 10 {
				to, i = a+g.rand.IntN(graveAs), math.MaxInt16
			}
			text, within := g.bounds("a", a-(kind-9)*g.rand.IntN(graveAs), to)
			g.write(graveWrite{k: k, covers: func(x, _ int) bool { return within(x) }, deletes: true}, "DELETE FROM x USING STAMP WHERE k = %d%s", k, text)
		case 11:
			g.write(graveWrite{k: k, covers: func(int, int) bool { return true }, deletes: true, static: true, value: -1}, "DELETE FROM x USING STAMP WHERE k = %d", k)
			return
		case 12:
			g.write(graveWrite{k: k, static: true, value: -1}, "DELETE s FROM x USING STAMP WHERE k = %d", k)
			return
		default:
			g.write(graveWrite{k: k, static: true, value: v}, "UPDATE x USING STAMP SET s = %d WHERE k = %d", v, k)
			return
		}
	}
}

// partition returns the static value and the live rows of a partition in stored order, without the writes that a node has missed.
func (g *graveyard) partition(k, node int) (static int, rows []graveRow) {
	writes := slices.DeleteFunc(slices.Clone(g.writes), func(w graveWrite) bool { return w.k != k || w.missed == node })
	slices.SortFunc(writes, func(x, y graveWrite) int { return cmp.Compare(x.at, y.at) })
	static = -1
	for _, w := range writes {
		if w.static {
			static = w.value
		}
	}
	for i := range graveAs * graveBs {
		r, marker := graveRow{k, i / graveBs, i % graveBs, static, -1}, false
		if g.descending[0] {
			r.a = graveAs - 1 - r.a
		}
		if g.descending[1] {
			r.b = graveBs - 1 - r.b
		}
		for _, w := range writes {
			switch {
			case w.covers == nil || !w.covers(r.a, r.b):
			case w.deletes:
				r.v, marker = -1, false
			default:
				r.v, marker = w.value, marker || w.marker
			}
		}
		if marker || r.v >= 0 {
			rows = append(rows, r)
		}
	}
	return static, rows
}

// draw returns a SELECT, and the lines that it must give if it sees all writes but those that a node has missed.
func (g *graveyard) draw(node int) (text string, keys []int, want []string) {
	chance := func(n int) bool { return g.rand.IntN(n) == 0 }
	where, keys := " AND k IN (0, 2, 3, 5)", []int{0, 2, 3, 5}
	switch g.rand.IntN(5) {
	case 0, 1:
		where, keys = "", []int{0, 1, 2, 3, 4, 5}
		tokenOf := func(k int) token.Token { return token.Murmur3{}.Token([]byte{0, 0, 0, byte(k)}) }
		slices.SortFunc(keys, func(x, y int) int { return tokenOf(x).Compare(tokenOf(y)) })
	case 2, 3:
		keys = []int{g.rand.IntN(graveKeys)}
		where = fmt.Sprint(" AND k = ", keys[0])
	}
	what := []string{"rows", "rows", "rows", "rows", "distinct", "count", "k", "k, a"}[g.rand.IntN(8)]
	inSlice, column, value, tail := func(int) bool { return true }, "", g.rand.IntN(3), ""
	sliced := what != "distinct" && chance(4)
	if sliced {
		var bounds string
		bounds, inSlice = g.bounds("a", g.rand.IntN(4), 4+g.rand.IntN(graveAs-4))
		where += bounds
	}
	if what != "distinct" && chance(2) {
		if column = []string{"v", "s", "sai", "classic"}[g.rand.IntN(4)]; len(keys) == 4 && len(column) > 1 {
			column = "v"
		}
		where += fmt.Sprintf(" AND %s = %d", column, value)
	}
	if what[0] == 'k' {
		tail = " GROUP BY " + what
	}
	reversed := len(keys) == 1 && what != "distinct" && len(column) < 2 && chance(2)
	if reversed {
		tail += " ORDER BY a " + map[bool]string{false: "DESC", true: "ASC"}[g.descending[0]]
	}
	inPartition, limit := math.MaxInt, math.MaxInt
	if (what == "rows" || what == "k, a") && chance(4) {
		inPartition = 1 + g.rand.IntN(5)
		tail += fmt.Sprint(" PER PARTITION LIMIT ", inPartition)
	}
	if chance(2) {
		limit = []int{1, 2, 7, 40}[g.rand.IntN(4)]
		tail += fmt.Sprint(" LIMIT ", limit)
	}
	total := 0
	for _, k := range keys {
		static, rows := g.partition(k, node)
		if len(rows) == 0 && static >= 0 && !sliced && (column == "" || column == "s") {
			rows = []graveRow{{k, -1, -1, static, -1}}
		}
		rows = slices.DeleteFunc(rows, func(r graveRow) bool {
			return !inSlice(r.a) || column == "s" && r.s != value || column != "" && column != "s" && r.v != value
		})
		if reversed {
			slices.Reverse(rows)
		}
		total += len(rows)
		lines := graveLines(what, rows)
		want = append(want, lines[:min(len(lines), inPartition)]...)
	}
	if what == "count" {
		want = []string{fmt.Sprint([]int{total})}
	}
	if where != "" {
		where = " WHERE" + strings.TrimPrefix(where, " AND")
	}
	selected := cmp.Or(map[string]string{"rows": "k, a, b, s, v", "distinct": "DISTINCT k, s", "count": "count(*)"}[what], what+", count(*)")
	return "SELECT " + selected + " FROM x" + where + tail + " ALLOW FILTERING", keys, want[:min(len(want), limit)]
}

// graveLines returns the lines that the rows of one partition give.
func graveLines(what string, rows []graveRow) (lines []string) {
	for len(rows) > 0 {
		r, n := rows[0], len(rows)
		line := []int{r.k, n}
		switch what {
		case "rows":
			line, n = []int{r.k, r.a, r.b, r.s, r.v}, 1
		case "distinct":
			line = []int{r.k, r.s}
		case "k, a":
			for n = 1; n < len(rows) && rows[n].a == r.a; {
				n++
			}
			line = []int{r.k, r.a, n}
		}
		lines, rows = append(lines, fmt.Sprint(line)), rows[n:]
	}
	return lines
}

// check runs a drawn SELECT page by page. If "node" is a node, it reads that replica alone. Otherwise each page has another coordinator.
func (g *graveyard) check(node int, levels ...cql.Consistency) {
	text, keys, want := g.draw(node)
	o := exec.Options{Consistency: levels[g.rand.IntN(len(levels))], PageSize: []int{0, 1, 3, 10, 5000, 5000}[g.rand.IntN(6)], Deadline: g, Cores: g}
	if o.Consistency.IsSerial() && len(keys) > 1 {
		o.Consistency = cql.Quorum
	}
	g.lines, g.dueEvery = nil, []int{0, 0, 1, 1, 3}[g.rand.IntN(5)]
	plan, env := g.plan(text)
	for pages := 1; ; pages++ {
		if g.Backend = g.nodes[g.rand.IntN(len(g.nodes))].Backend(); node < len(g.nodes) {
			g.Backend = g.nodes[node].Backend()
		}
		before := len(g.lines)
		res, err := exec.Select(g.t.Context(), g, plan, env, &o, g)
		if err != nil || pages > 5000 {
			g.t.Fatalf("%s at %v, page %d: %v", text, o.Consistency, pages, err)
		}
		if o.PagingState = res.PagingState; o.PagingState == nil {
			break
		}
		if len(g.lines)-before < o.PageSize {
			if g.short++; g.dueEvery == 0 {
				g.t.Fatalf("%s at %v: page %d is neither full nor the last", text, o.Consistency, pages)
			}
		}
	}
	if !slices.Equal(g.lines, want) {
		g.t.Fatalf("%s at %v, pages of %d, each %d. due, %d nodes, %d copies:\n got %v\nwant %v", text, o.Consistency, o.PageSize, g.dueEvery, len(g.nodes), g.copies, g.lines, want)
	}
}

func openGraveyard(t *testing.T, random *rand.Rand, nodes, copies int, adjust func(*Options)) *graveyard {
	g := &graveyard{copies: copies, missed: -1}
	g.nodes = openRingWith(t, nodes, func(_ int, o *Options) {
		o.Dir = "data"
		adjust(o)
	})
	g.splitting = &splitting{Backend: g.nodes[0].Backend(), t: t, rand: random}
	testKeyspace(t, g.nodes[0], copies)
	return g
}

// create makes the table x.
func (g *graveyard) create(options string) {
	order := map[bool]string{false: "ASC", true: "DESC"}
	g.change("CREATE TABLE x (k int, a int, b int, s int STATIC, v int, sai int, classic int, tags set<int>, PRIMARY KEY (k, a, b)) "+
		"WITH CLUSTERING ORDER BY (a %s, b %s) AND compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': false}%s",
		order[g.descending[0]], order[g.descending[1]], options)
	g.change("CREATE INDEX ON x (sai) USING 'sai'")
	g.change("CREATE INDEX ON x (classic) USING 'legacy_local_table'")
	g.table = g.Schema().Table("k", "x")
	time.Sleep(time.Second) // the indexes are built
}

func (g *graveyard) flushOn(n *Node) {
	if err := n.Tables.Flush(g.t.Context(), []*schema.Table{g.table}); err != nil {
		g.t.Fatal(err)
	}
}

// TestTombstoneModel compares reads with a naive model. It draws tombstones of every kind, tiny shares, blocks and pages, both directions,
// and replicas that have missed writes.
func TestTombstoneModel(t *testing.T) {
	harness.Tier2(t)
	short := 0
	for seed := range harness.Seeds(t, 10) {
		harness.Bubble(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 123))
			shape := [][2]int{{1, 1}, {3, 1}, {3, 3}, {3, 3}, {3, 3}}[seed%5]
			share, blockBytes := []int{1, 2, 3, 7, 50}[random.IntN(5)], 32<<random.IntN(5)
			g := openGraveyard(t, random, shape[0], shape[1], func(o *Options) {
				o.Storage.Tombstones.Share, o.Storage.ColumnIndexSize = share, blockBytes
			})
			g.descending, g.purges = [2]bool{random.IntN(2) == 0, random.IntN(2) == 0}, random.IntN(4) == 0
			g.differ = g.copies > 1 && !g.purges
			options := " AND read_repair = " + []string{"'NONE'", "'BLOCKING'"}[random.IntN(2)]
			if g.purges {
				options += " AND gc_grace_seconds = 0"
			}
			g.create(options)
			flushes := []int{0, 3, 3, 8}[random.IntN(4)]
			for i := range 45 {
				if kind := random.IntN(15); i < 4 {
					g.writeRun(0)
				} else {
					g.writeRun(kind)
				}
				for _, n := range g.nodes {
					if flushes > 0 && (i == 3 || random.IntN(flushes*2) == 0) {
						g.flushOn(n)
					}
				}
			}
			time.Sleep(3 * time.Second) // values expire, and tombstones become old enough for a purge
			for range 20 {              // these reads come first, because read repair changes the replicas
				if g.copies == len(g.nodes) {
					g.check(random.IntN(len(g.nodes)), cql.One)
				}
			}
			for range 40 {
				g.check(len(g.nodes), cql.Quorum, cql.Quorum, cql.All, cql.Serial)
			}
			short += g.short
		})
	}
	if t.Log(short, "pages were short"); short == 0 {
		t.Error("no page has ended among tombstones")
	}
}
