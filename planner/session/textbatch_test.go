package session

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/planner"
)

func textCall(t testing.TB) *call {
	snap := snapshot(t, "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
		"CREATE TABLE k.t (a int PRIMARY KEY, b int, l list<int>, v vector<float, 384>)", "CREATE TABLE k.n (a int PRIMARY KEY, n counter)")
	return newCall(New(Options{Partitioner: token.Murmur3{}, Backend: schemaOnly{snap: snap}}))
}

// TestJoinedBatch compares batches that are planned by their statements with the plan of the whole text.
func TestJoinedBatch(t *testing.T) {
	const insert, update = " INSERT INTO t (a, b) VALUES (1, 2) ", " UPDATE k.t SET l = [3, 4] WHERE a = 5 "
	for text, joined := range map[string]bool{
		"BEGIN BATCH" + insert + update + "APPLY BATCH":                                                true,
		"begin unlogged batch using timestamp 9" + insert + "; -- insert\n" + update + ";apply batch;": true,
		"BEGIN BATCH" + update + "IF b = 6 DELETE b FROM k.t WHERE a = 5 APPLY BATCH":                  true,
		"BEGIN BATCH" + insert + ";;" + update + "APPLY BATCH":                                         false,
		"BEGIN BATCH ;" + insert + update + "APPLY BATCH":                                              false,
		"BEGIN BATCH" + insert + update + "APPLY BATCH" + insert:                                       false,
		"BEGIN BATCH" + insert + update:                                                                false,
		"BEGIN BATCH USING TTL 1" + insert + update + "APPLY BATCH":                                    false,
		"BEGIN BATCH USING TIMESTAMP :t" + insert + update + "APPLY BATCH":                             false,
		"BEGIN BATCH" + insert + "DELETE FROM t WHERE a = :a APPLY BATCH":                              false,
		"BEGIN BATCH" + insert + "UPDATE n SET n = n + 1 WHERE a = 1 APPLY BATCH":                      false,
		"BEGIN BATCH" + insert + "INSERT INTO t (a, x) VALUES (1, 2) UPDATE APPLY BATCH":               false,
	} {
		k := textCall(t)
		whole, p, wantErr := k.h.compile(k.h.o.Backend.Schema(), "k", text, nil)
		st, err := k.h.statementOf("k", text, k)
		if fmt.Sprint(err) != fmt.Sprint(wantErr) || err != nil && joined {
			t.Errorf("%s: %v, as a whole %v", text, err, wantErr)
		}
		if err != nil || wantErr != nil {
			continue
		}
		got, want := st.plan.Body.(*planner.BatchPlan), whole.plan.Body.(*planner.BatchPlan)
		if got.Slots != nil != joined || len(got.Statements) != len(want.Statements) || got.Kind != want.Kind || st.event != whole.event ||
			st.qualified != whole.qualified || st.plan.Table != whole.plan.Table || !reflect.DeepEqual(st.plan.Needs, whole.plan.Needs) {
			t.Errorf("%s:\n%+v %+v\n%+v %+v", text, st.plan, got, whole.plan, want)
		}
		for i, l := range p.Literals {
			if k.env.Literals[i] != l.Text {
				t.Errorf("%s: literals %q", text, k.env.Literals)
			}
		}
	}
}

// longTexts make statements whose texts differ each time in more than their values.
var longTexts = []struct {
	name      string
	allocates float64 // at most, when it is planned
	text      func(*rand.Rand) string
}{
	{"vector", 5, func(r *rand.Rand) string {
		return "INSERT INTO t (a, v) VALUES (1, [0.5," + repeated(383, ",", func() string {
			return strconv.FormatFloat(r.NormFloat64()*float64(r.IntN(20)), 'f', -1, 32)
		}) + "])"
	}},
	{"list", 2000, func(r *rand.Rand) string {
		return "INSERT INTO t (a, l) VALUES (1, [" + repeated(200+r.IntN(400), ",", func() string { return strconv.Itoa(r.IntN(1e6)) }) + "])"
	}},
	{"batch", 200, func(r *rand.Rand) string {
		return "BEGIN BATCH " + repeated(25+r.IntN(50), ";", func() string {
			return fmt.Sprintf([]string{"INSERT INTO t (a, b) VALUES (%d, 1)", "UPDATE t SET b = 1 WHERE a = %d"}[r.IntN(2)], r.IntN(1e6))
		}) + " APPLY BATCH"
	}},
}

func repeated(n int, separator string, item func() string) string {
	items := make([]string, n)
	for i := range items {
		items[i] = item()
	}
	return strings.Join(items, separator)
}

// planning returns a function that plans one of n texts after the other.
func planning(t testing.TB, n int, text func(*rand.Rand) string) func() {
	k, rnd, texts, i := textCall(t), rand.New(rand.NewPCG(1, 2)), make([]string, n), 0
	for i := range texts {
		texts[i] = text(rnd)
	}
	return func() {
		if _, err := k.h.statementOf("k", texts[i%n], k); err != nil {
			t.Fatal(err)
		}
		i++
	}
}

func TestLongTexts(t *testing.T) {
	for _, c := range longTexts {
		if got := testing.AllocsPerRun(50, planning(t, 51, c.text)); got > c.allocates {
			t.Errorf("%s: %v allocations, want at most %v", c.name, got, c.allocates)
		}
	}
}

func BenchmarkLongTexts(b *testing.B) {
	for _, c := range longTexts {
		b.Run(c.name, func(b *testing.B) {
			plan := planning(b, 2000, c.text)
			b.ReportAllocs()
			for b.Loop() {
				plan()
			}
		})
	}
}
