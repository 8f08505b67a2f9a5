package bulk

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/stored"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// historiesOfSeed is the number of partitions in a drawn table. Each has a history of its own.
const historiesOfSeed = 50

// histories draws the writes to k.t, and gives k.model all of them but the mistakes. So the server's own merge says what an undo must leave.
type histories struct {
	*generator
	// The first two columns are static.
	columns []randomType
	// ttls are what the writes draw from.
	ttls []int
}

const staticColumns = 2

func newHistories(g *generator, options string) *histories {
	h := &histories{generator: g, ttls: []int{0, 0, 0, 3000, 5000}}
	h.columns = []randomType{g.frozen(1, false), g.compound(g.IntN(3), 0, false)}
	if g.IntN(8) > 0 { // otherwise the rows have only their key
		for kind := range compoundKinds {
			h.columns = append(h.columns, g.compound(kind, 1, false), g.frozen(0, false))
		}
	}
	definition := "(p int, c int"
	for i, c := range h.columns {
		definition += fmt.Sprintf(", v%d %s", i, c.name)
		if i < staticColumns {
			definition += " STATIC"
		}
	}
	definition += ", PRIMARY KEY (p, c))"
	g.run("CREATE TABLE k.t "+definition+options, "CREATE TABLE k.old "+definition, "CREATE TABLE k.model "+definition)
	return h
}

// assignment draws a change of a column that reads nothing.
func (h *histories) assignment(i int) string {
	c := h.columns[i]
	kind, _, _ := strings.Cut(c.name, "<")
	choices := []string{"v%d = %s"}
	switch {
	case kind == "list":
		choices = append(choices, "v%d = v%[1]d + %s", "v%d = %s + v%[1]d")
	case kind == "set":
		choices = append(choices, "v%d = v%[1]d + %s", "v%d = v%[1]d - %s")
	case kind == "map":
		choices = append(choices, "v%d = v%[1]d + %s")
	case kind[0] == 'u' && kind != "uuid" && h.IntN(3) == 0:
		return fmt.Sprintf("v%d.z = null", i)
	}
	if h.IntN(8) == 0 {
		return fmt.Sprintf("v%d = null", i)
	}
	return fmt.Sprintf(choices[h.IntN(len(choices))], i, c.literal())
}

// write draws a statement for a partition. The word TABLE stands for the table's name.
func (h *histories) write(p int) string {
	c, ttl, i := h.IntN(3), h.ttls[h.IntN(len(h.ttls))], h.IntN(len(h.columns))
	where := fmt.Sprintf(" WHERE p = %d AND c = %d", p, c)
	if i < staticColumns {
		where = fmt.Sprint(" WHERE p = ", p)
	}
	switch h.IntN(16) {
	case 0:
		return fmt.Sprint("DELETE FROM TABLE WHERE p = ", p)
	case 1:
		return fmt.Sprintf("DELETE FROM TABLE WHERE p = %d AND c >= %d", p, c)
	case 2:
		return fmt.Sprintf("DELETE FROM TABLE WHERE p = %d AND c = %d", p, c)
	case 3, 4:
		return fmt.Sprintf("INSERT INTO TABLE (p, c) VALUES (%d, %d) USING TTL %d", p, c, ttl)
	case 5, 6, 7:
		return fmt.Sprintf("INSERT INTO TABLE (p, c, v%d) VALUES (%d, %d, %s) USING TTL %d", i, p, c, h.columns[i].literal(), ttl)
	}
	return fmt.Sprintf("UPDATE TABLE USING TTL %d SET %s%s", ttl, h.assignment(i), where)
}

func (h *histories) atQuorum(text string) [][][]byte {
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: cql.Quorum}}
	res, err := h.conn.Do(wire.OpQuery, q.Append(nil, h.conn.Version()))
	if err != nil {
		h.T.Fatal(text, ": ", err)
	}
	return res.Rows
}

// play gives each partition up to the given number of writes. It notes them in the log of their partition.
func (h *histories) play(logs [][]string, most int, tables ...string) {
	for p := range logs {
		for range h.IntN(most + 1) {
			text := h.write(p)
			logs[p] = append(logs[p], fmt.Sprint(tables, " ", text))
			for _, table := range tables {
				h.atQuorum(strings.Replace(text, "TABLE", "k."+table, 1))
			}
		}
	}
	time.Sleep(2 * time.Second)
}

// content describes a partition by its values, its markers and its expiries. These are rounded, because a write takes some time to arrive.
func (h *histories) content(table string, p int) string {
	where := fmt.Sprintf(" FROM k.%s WHERE p = %d", table, p)
	lines := sliceutil.Map(h.atQuorum("SELECT JSON *"+where), func(row [][]byte) string { return string(row[0]) })
	for _, row := range h.atQuorum("SELECT " + storedSelector + where) {
		pieces, err := stored.Parse(row[0])
		h.must(err)
		lines = append(lines, fmt.Sprint(sliceutil.Map(pieces, func(x stored.Piece) string {
			return fmt.Sprint(x.Kind, " ", x.Column, " ", max(x.Expiry-time.Now().Unix()+500, 0)/1000)
		})))
	}
	return strings.Join(lines, "\n")
}

// judge compares a table with the model, except for the given partitions.
func (h *histories) judge(when, table string, logs [][]string, listed []int) {
	for p, log := range logs {
		if got, want := h.content(table, p), h.content("model", p); got != want && !slices.Contains(listed, p) {
			h.T.Fatalf("%s, k.%s has\n%s\nwant\n%s\nafter\n%s", when, table, got, want, strings.Join(log, "\n"))
		}
	}
}

// TestUndoOfDrawnHistories copies a table, and lets good writes follow some wrong ones. A revert must leave what the good writes alone would.
// In a transactional table it may instead list a row.
func TestUndoOfDrawnHistories(t *testing.T) {
	for seed := range harness.Seeds(t, harness.ByTier(1, 2, 40)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				b, isTransactional := newBedWith(t, 3, "cql_dialect: '6.0'\n"), seed%4 == 2
				options := map[bool]string{true: " WITH transactional_mode = 'full'"}[isTransactional]
				h, logs := newHistories(&generator{Rand: harness.Rand(seed), bed: b}, options), make([][]string, historiesOfSeed)
				h.play(logs, 16, "t", "model")
				copied, err := b.copy("t", "old", "").Run(harness.Context(t))
				b.must(err)
				if copied.Rejected > 0 {
					t.Fatal(b.read("old.rejected"))
				}
				h.judge("after the copy", "old", logs, nil)

				d := b.diff("old", "t", "")
				d.Since = time.Now()
				h.ttls = append(h.ttls, 2)
				h.play(logs, 4, "t")
				d.Until = time.Now()
				time.Sleep(time.Millisecond)
				h.play(logs, 2, "t", "model")
				time.Sleep(time.Second)
				found, err := d.Run(harness.Context(t))
				b.must(err)
				if found.Listed == 0 {
					t.Fatal("the diff has found nothing")
				}
				h.play(logs, 1, "t", "model")
				r := b.revert("t", "diff")
				r.Only, r.Force = AllKinds, true
				_, err = r.Run(harness.Context(t))
				b.must(err)

				var listed []int
				for p := range logs {
					if isTransactional && strings.Contains(b.read("diff.revert"+rejectsSuffix), fmt.Sprintf(`{\"p\":%d,`, p)) {
						listed = append(listed, p)
					}
				}
				if len(listed) > len(logs)/2 {
					t.Errorf("%d partitions are listed:\n%.3000s", len(listed), b.read("diff.revert"+rejectsSuffix))
				}
				time.Sleep(3 * time.Second)
				h.judge("after the revert", "t", logs, listed)
				time.Sleep(4000 * time.Second)
				h.judge("after some TTLs have run out", "t", logs, listed)
			})
		})
	}
}
