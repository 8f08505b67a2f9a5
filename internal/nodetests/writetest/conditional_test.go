package writetest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// modelRow is a row of ks.t. A value of 0 is null.
type modelRow struct {
	inserted bool
	v        int
	l        []int
}

func (m *modelRow) exists() bool { return m.inserted || m.v != 0 || len(m.l) > 0 }

// partition is the model of a partition, in which statements take effect in their order.
type partition [2]modelRow

func (p *partition) String() (text string) {
	for c, m := range p {
		v, l := "null", "null"
		if m.v != 0 {
			v = strconv.Itoa(m.v)
		}
		if len(m.l) > 0 {
			l = "[" + strings.Join(sliceutil.Map(m.l, strconv.Itoa), ", ") + "]"
		}
		if m.exists() {
			text += fmt.Sprintf(`{"c": %d, "v": %s, "l": %s}`, c, v, l)
		}
	}
	return text
}

// changes are writes of the value $n to the row $c of the partition $k. Those with a condition may also run without it.
var changes = []struct {
	text, condition string
	apply           func(p *partition, c, n int)
}{
	{"INSERT INTO ks.t (k, c, v) VALUES ($k, $c, $n)", "IF NOT EXISTS", func(p *partition, c, n int) { p[c].inserted, p[c].v = true, n }},
	{"INSERT INTO ks.t (k, c) VALUES ($k, $c)", "IF NOT EXISTS", func(p *partition, c, _ int) { p[c].inserted = true }},
	{"UPDATE ks.t SET v = $n WHERE k = $k AND c = $c", "IF EXISTS", func(p *partition, c, n int) { p[c].v = n }},
	{"DELETE v FROM ks.t WHERE k = $k AND c = $c", "IF EXISTS", func(p *partition, c, _ int) { p[c].v = 0 }},
	{"UPDATE ks.t SET l = l + [$n] WHERE k = $k AND c = $c", "IF EXISTS", func(p *partition, c, n int) { p[c].l = append(p[c].l, n) }},
	{"UPDATE ks.t SET l = [$n] + l WHERE k = $k AND c = $c", "IF EXISTS", func(p *partition, c, n int) { p[c].l = slices.Insert(p[c].l, 0, n) }},
	{"UPDATE ks.t SET l = [$n] WHERE k = $k AND c = $c", "IF EXISTS", func(p *partition, c, n int) { p[c].l = []int{n} }},
	{"DELETE l FROM ks.t WHERE k = $k AND c = $c", "IF EXISTS", func(p *partition, c, _ int) { p[c].l = nil }},
	{"DELETE FROM ks.t WHERE k = $k AND c = $c", "IF EXISTS", func(p *partition, c, _ int) { p[c] = modelRow{} }},
	{"DELETE FROM ks.t WHERE k = $k AND c >= $c", "", func(p *partition, c, _ int) { clear(p[c:]) }},
	{"DELETE FROM ks.t WHERE k = $k", "", func(p *partition, _, _ int) { clear(p[:]) }},
}

// TestMixedWritesKeepTheirOrder lets an application mix plain and conditional writes to two rows, through all nodes and with each kind of
// timestamps. A second program with an exact clock writes in between.
func TestMixedWritesKeepTheirOrder(t *testing.T) {
	onOneAndThree(t, func(r *rig) {
		k := 0
		for seed := range harness.Seeds(r.T, 3) {
			clocks := []*clock{nil, {unit: time.Microsecond}, {unit: time.Millisecond}, {unit: time.Millisecond, lead: 50 * time.Millisecond}}
			for _, own := range clocks {
				k++
				r.mixWrites(seed, k, own)
			}
		}
	})
}

func (r *rig) mixWrites(seed uint64, k int, own *clock) {
	random, other := harness.Rand(seed), &clock{unit: time.Microsecond}
	var model partition
	var history []string
	// This is the time from which the clocks of both programs have passed all earlier writes of the other one.
	passed := map[*clock]time.Time{}
	for n := 1; n <= 150; n++ {
		change, c, by, rival := changes[random.IntN(len(changes))], random.IntN(len(model)), own, other
		if random.IntN(5) == 0 {
			by, rival = other, own
		}
		text := strings.NewReplacer("$k", strconv.Itoa(k), "$c", strconv.Itoa(c), "$n", strconv.Itoa(n)).Replace(change.text)
		conditional := change.condition != "" && random.IntN(2) == 0
		holds := !conditional || model[c].exists() == (change.condition == "IF EXISTS")
		if conditional {
			text += " " + change.condition
		} else {
			time.Sleep(time.Until(passed[by])) // plain writes of two programs are ordered only by their clocks
		}
		history = append(history, fmt.Sprintf("%s by %+v: %s", time.Now().Format("05.000000"), by, text))
		res := r.do(random.IntN(3), by, "%s", text)
		if passed[rival] = time.Now().Add(time.Millisecond); by != nil {
			passed[rival] = passed[rival].Add(by.lead)
		}
		if holds {
			change.apply(&model, c, n)
		}
		if got := r.rows("c, v, l", "k = %d", k); got != model.String() || conditional && applied(res) != holds {
			r.T.Fatalf("seed %d: the rows are %s, want %s, after\n%s", seed, got, &model, strings.Join(history[max(len(history)-8, 0):], "\n"))
		}
		if random.IntN(50) == 0 {
			r.Tool(0, "flush ks")
		}
	}
}

// TestWriteAfterRaisedBallot makes a conditional write overtake its client's timestamp. The client's next write must still win.
func TestWriteAfterRaisedBallot(t *testing.T) {
	onOneAndThree(t, func(r *rig) {
		for k, condition := range []string{"", "IF NOT EXISTS"} {
			own := &clock{unit: time.Millisecond}
			nextMillisecond()
			time.Sleep(hop)
			r.do(0, &clock{unit: time.Microsecond}, "INSERT INTO ks.t (k, c, v) VALUES (%d, 0, 1) %s", k, condition)
			r.do(1, own, "UPDATE ks.t SET v = 2, w = 2 WHERE k = %d AND c = 0 IF v = 1", k)
			r.do(2, own, "UPDATE ks.t SET w = 3 WHERE k = %d AND c = 0", k)
			if got := r.rows("v, w", "k = %d", k); got != `{"v": 2, "w": 3}` {
				r.T.Errorf("after an INSERT %s: %s", condition, got)
			}
		}
	})
}

// TestUnreadRowsKeepTheirOrder changes a row in batches whose condition is on another row, so that the changed row is not read.
func TestUnreadRowsKeepTheirOrder(t *testing.T) {
	const plain = "UPDATE ks.t SET %s WHERE k = 0 AND c = 1"
	const batch = "BEGIN BATCH UPDATE ks.t SET w = null WHERE k = 0 AND c = 0 IF v = null " + plain + " APPLY BATCH"
	onOneAndThree(t, func(r *rig) {
		own := &clock{unit: time.Millisecond}
		nextMillisecond()
		r.do(0, own, plain, "l = l + [1]")
		r.do(1, own, batch, "l = l + [2], v = 2")
		r.do(2, own, plain, "l = l + [3], v = 3")
		nextMillisecond()
		time.Sleep(hop)
		r.do(0, &clock{unit: time.Microsecond}, batch, "w = 1")
		r.do(1, own, batch, "w = 2")
		if got := r.rows("v, w, l", "k = 0 AND c = 1"); got != `{"v": 3, "w": 2, "l": [1, 2, 3]}` {
			r.T.Error(got)
		}
	})
}

// TestUncontendedWriteDoesNotWait compares the time of conditional writes with that of one which has no timestamp.
func TestUncontendedWriteDoesNotWait(t *testing.T) {
	onOneAndThree(t, func(r *rig) {
		var usual time.Duration
		clocks := []*clock{nil, nil, {unit: time.Microsecond}, {unit: time.Millisecond}, {unit: time.Millisecond, lead: time.Second},
			{unit: time.Microsecond, lead: -time.Hour}}
		for k, own := range clocks {
			// A newer value in another column is no reason to wait.
			r.do(0, &clock{unit: time.Microsecond, lead: 500 * time.Millisecond}, "UPDATE ks.t SET w = 1 WHERE k = %d AND c = 0", k)
			begun := time.Now()
			for n := range 20 {
				r.do(n, own, "UPDATE ks.t SET v = %d, l = l + [%[1]d] WHERE k = %d AND c = 0 IF EXISTS", n, k)
			}
			if took := time.Since(begun); own == nil {
				usual = took
			} else if took > usual {
				r.T.Errorf("with %+v, the writes take %v instead of %v", own, took, usual)
			}
		}
	})
}

// TestPinnedCells runs conditional writes against timestamps that lie an hour ahead.
func TestPinnedCells(t *testing.T) {
	const refused, quiet = "refused", "quiet"
	const pinV, row = "UPDATE ks.t USING TIMESTAMP $t SET v = 9 WHERE k = $k AND c = 0", " WHERE k = $k AND c = 0 "
	const other = "UPDATE ks.t SET v = null WHERE k = $k AND c = 7 IF v = null; "
	cases := []struct{ pin, write, outcome, want string }{
		{pinV, "UPDATE ks.t SET v = 2" + row + "IF EXISTS", refused, `{"v": 9, "w": 1}`},
		{pinV, "UPDATE ks.t SET v = 2, w = 2" + row + "IF v = 9", refused, `{"v": 9, "w": 1}`},
		{pinV, "DELETE v FROM ks.t" + row + "IF EXISTS", refused, `{"v": 9, "w": 1}`},
		{pinV, "DELETE FROM ks.t" + row + "IF v = 9", refused, `{"v": 9, "w": 1}`},
		{pinV, "UPDATE ks.t SET v = 2, w = 2" + row + "IF w = 1", refused, `{"v": 9, "w": 1}`},
		{pinV, "DELETE FROM ks.t" + row + "IF w = 1", refused, `{"v": 9, "w": 1}`},
		{pinV, "BEGIN BATCH DELETE FROM ks.t WHERE k = $k; UPDATE ks.t SET w = 2" + row + "IF w = 1; APPLY BATCH", refused, `{"v": 9, "w": 1}`},
		{pinV, "BEGIN BATCH " + other + "UPDATE ks.t SET v = 2, w = 2" + row + "APPLY BATCH", refused, `{"v": 9, "w": 1}`},
		{pinV, "BEGIN BATCH " + other + "DELETE FROM ks.t" + row + "APPLY BATCH", refused, `{"v": 9, "w": 1}`},
		{pinV, "BEGIN BATCH " + other + "UPDATE ks.t SET w = 2" + row + "APPLY BATCH", quiet, `{"v": 9, "w": 2}`},
		{pinV, "UPDATE ks.t SET v = 2" + row + "IF s = null", refused, `{"v": 9, "w": 1}`},
		{"DELETE FROM ks.t USING TIMESTAMP $t" + row, "UPDATE ks.t SET v = 2" + row + "IF s = null", refused, ""},
		{pinV, "UPDATE ks.t SET w = 2" + row + "IF v = 9", quiet, `{"v": 9, "w": 2}`},
		{pinV, "UPDATE ks.t SET v = 9, w = 2" + row + "IF v = 9", quiet, `{"v": 9, "w": 2}`},
		{pinV, "UPDATE ks.t SET v = 2" + row + "IF v = 8", quiet, `{"v": 9, "w": 1}`},
		{"DELETE FROM ks.t USING TIMESTAMP $t" + row, "INSERT INTO ks.t (k, c, v) VALUES ($k, 0, 2) IF NOT EXISTS", refused, ""},
		{"DELETE FROM ks.t USING TIMESTAMP $t WHERE k = $k AND c < 5", "INSERT INTO ks.t (k, c) VALUES ($k, 0) IF NOT EXISTS", refused, ""},
		{"DELETE FROM ks.t USING TIMESTAMP $t WHERE k = $k", "UPDATE ks.t SET s = 1 WHERE k = $k IF s = null", refused, ""},
		{"DELETE FROM ks.t USING TIMESTAMP $t WHERE k = $k AND c > 0", "UPDATE ks.t SET v = 2" + row + "IF v = 1", quiet, `{"v": 2, "w": 1}`},
	}
	onOneAndThree(t, func(r *rig) {
		ahead := strconv.FormatInt(time.Now().Add(time.Hour).UnixMicro(), 10)
		for k, c := range cases {
			fill := strings.NewReplacer("$k", strconv.Itoa(k), "$t", ahead).Replace
			r.do(0, nil, "INSERT INTO ks.t (k, c, v, w) VALUES (%d, 0, 1, 1)", k)
			r.do(0, nil, "%s", fill(c.pin))
			res, err := r.try(0, nil, "%s", fill(c.write))
			outcome := fmt.Sprint(err, res.Warnings)
			switch {
			case hasCode(err, cql.CodeInvalid) && strings.Contains(err.Error(), ahead):
				outcome = refused
			case err == nil && len(res.Warnings) == 0:
				outcome = quiet
			}
			if got := r.rows("v, w", "k = %d", k); outcome != c.outcome || got != c.want {
				r.T.Errorf("%s after %s: %s with %s, want %s with %s", c.write, c.pin, outcome, got, c.outcome, c.want)
			}
		}
	})
}

// TestStreamDoesNotStarve lets a fast client overwrite a cell without a pause. A conditional write of that cell must end all the same.
func TestStreamDoesNotStarve(t *testing.T) {
	onOneAndThree(t, func(r *rig) {
		const lead = 10 * time.Millisecond
		fast, c, ended := &clock{unit: time.Microsecond, lead: lead}, r.Login(""), make(chan error)
		go func() {
			var err error
			for end := time.Now().Add(5 * lead); err == nil && time.Now().Before(end); {
				_, err = c.Send(query(fast, "UPDATE ks.t SET v = 1 WHERE k = 0 AND c = 0"))
			}
			ended <- err
		}()
		time.Sleep(time.Millisecond)
		begun := time.Now()
		if res := r.do(0, nil, "UPDATE ks.t SET v = 2 WHERE k = 0 AND c = 0 IF EXISTS"); !applied(res) || time.Since(begun) > 2*lead {
			r.T.Errorf("applied is %v after %v", applied(res), time.Since(begun))
		}
		r.must(<-ended)
	})
}

// TestConditionalBatchesDeleteAlike runs batches that delete and write on an ordinary table and on a transactional one.
func TestConditionalBatchesDeleteAlike(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		r := start(t, 1, "cql_dialect: 6.0\n")
		r.Run(r.conns[0], "CREATE TABLE ks.x (k int, c int, v int, PRIMARY KEY (k, c)) WITH transactional_mode = 'full'")
		for k, c := range []struct {
			rows  string
			stays int
		}{{" AND c = 1", 0}, {" AND c < 5", 1}, {"", 1}} {
			for _, table := range []string{"ks.t", "ks.x"} {
				r.do(0, nil, "BEGIN BATCH INSERT INTO %s (k, c) VALUES (%d, 1) IF NOT EXISTS DELETE FROM %[1]s WHERE k = %[2]d%s APPLY BATCH", table, k, c.rows)
				if got := len(r.do(0, nil, "SELECT c FROM %s WHERE k = %d", table, k).Rows); got != c.stays {
					t.Errorf("%s has %d rows after the deletion of k = %d%s", table, got, k, c.rows)
				}
			}
		}
	})
}
