package bulk

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// order is the model of a row. The zero value is a missing row.
type order struct {
	N     int
	Paid  string
	Items string
	// Expires says that the column n has a TTL.
	Expires bool
}

// action is what the application does to a row, once, at some time during a command.
type action struct {
	// statement has a place for USING, the key and IF.
	statement string
	effect    func(order) order
}

var actions = []action{
	{"", func(o order) order { return o }},
	{"UPDATE k.TABLE %s SET paid = 'paid' WHERE %s %s", func(o order) order { o.Paid = "paid"; return o }},
	{"UPDATE k.TABLE %s SET n = 1000 WHERE %s %s", func(o order) order { o.N, o.Expires = 1000, false; return o }},
	{"DELETE FROM k.TABLE %s WHERE %s %s", func(order) order { return order{} }},
}

// racedRow is a row, and what has happened to it.
type racedRow struct {
	action
	first order
	// chosen says that the row meets the command's condition, which the application never changes.
	chosen bool
	// conditional says that the application adds IF EXISTS, although the command may be a plain one.
	conditional bool
	// actedAt is the time of the action in microseconds, or 0 if the action has written nothing.
	actedAt int64
	// foundNothing says that the application has tried its action, and was told that the row does not exist.
	foundNothing bool
}

// race runs commands beside an application, and kills them and a node at drawn times.
type race struct {
	*bed
	*rand.Rand
	rows        []racedRow
	conditional bool
	kills       int
}

const racedRows = 24

func raceKey(id int) string { return fmt.Sprintf("p = %d AND c = %d", id/3, id) }

func newRace(t *testing.T, seed uint64) *race {
	r := &race{bed: newBed(t, 3), Rand: harness.Rand(seed)}
	const columns = "p int, c int, chosen boolean, n int, paid text, items list<int>, tags map<int, int>"
	r.run("CREATE TABLE k.t ("+columns+", s int STATIC, PRIMARY KEY (p, c))", "CREATE TABLE k.u ("+columns+", PRIMARY KEY (c, p))")
	for id := range racedRows {
		x := racedRow{action: actions[r.IntN(len(actions))], first: order{1 + id, "open", "[1,1]", r.IntN(2) == 0}, chosen: r.IntN(4) > 0}
		x.conditional = r.IntN(2) == 0
		ttl := map[bool]int{true: 100_000}[x.first.Expires]
		r.ask(fmt.Sprintf("INSERT INTO k.t (p, c, s, chosen, n, paid, items, tags) VALUES (%d, %d, 7, %t, %d, 'open', [1, 1], {1: 1}) USING TTL %d",
			id/3, id, x.chosen, x.first.N, ttl))
		r.rows = append(r.rows, x)
	}
	return r
}

// ask runs a statement at QUORUM until it succeeds.
func (r *race) ask(text string) (rows [][][]byte) {
	conn := r.Login("cassandra")
	defer conn.Close()
	harness.AwaitSuccess(r.T, func() error {
		q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: cql.Quorum}}
		res, err := conn.Do(wire.OpQuery, q.Append(nil, conn.Version()))
		rows = res.Rows
		return err
	})
	return rows
}

// act runs the action of a row on some tables. A plain update is left out if the first table lacks the row, because it would create one.
func (r *race) act(id int, tables ...string) {
	x := &r.rows[id]
	switch {
	case x.statement == "":
	case r.conditional || (x.conditional && len(tables) == 1):
		began := time.Now().UnixMicro()
		answer := r.ask(fmt.Sprintf(strings.Replace(x.statement, "TABLE", "t", 1), "", raceKey(id), "IF EXISTS"))
		if x.foundNothing = answer[0][0][0] == 0; !x.foundNothing {
			x.actedAt = began
		}
	case strings.HasPrefix(x.statement, "UPDATE") && len(r.ask("SELECT p FROM k.t WHERE "+raceKey(id))) == 0:
		x.foundNothing = true
	default:
		x.actedAt = time.Now().UnixMicro()
		for _, table := range tables {
			r.ask(fmt.Sprintf(strings.Replace(x.statement, "TABLE", table, 1), fmt.Sprint("USING TIMESTAMP ", x.actedAt), raceKey(id), ""))
		}
	}
}

func (r *race) within(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }

// beside runs a command while the application writes to some tables, and while a node is down for some time.
func (r *race) beside(c command, tables ...string) {
	const span = 12 * time.Second
	var others sync.WaitGroup
	for id := range r.rows {
		if pause := r.within(span); tables != nil {
			others.Go(func() { time.Sleep(pause); r.act(id, tables...) })
		}
	}
	if pause, down := r.within(span), r.within(span); r.IntN(2) == 0 {
		others.Go(func() {
			time.Sleep(pause)
			_ = r.Nodes[2].Kill() // a killed process reports nothing
			time.Sleep(down)
			if err := r.Revive(harness.Context(r.T), r.Nodes[2]); err != nil {
				r.T.Error(err)
			}
		})
	}
	defer others.Wait()
	for r.IntN(3) > 0 {
		if !r.killAfter(c, r.within(span*2/3)) {
			return
		}
	}
	_, err := c.Run(harness.Context(r.T))
	r.must(err)
}

// killAfter runs a command for some time, and then leaves its files as they were at that moment. It reports whether the command still ran.
func (r *race) killAfter(c command, d time.Duration) bool {
	ctx, cancel := context.WithCancel(harness.Context(r.T))
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		_, err := c.Run(ctx)
		ended <- err
	}()
	select {
	case err := <-ended:
		r.must(err)
		return false
	case <-time.After(d):
	}
	names, err := fs.Glob(os.DirFS(r.dir), "*")
	r.must(err)
	files := map[string]string{}
	for _, name := range names {
		files[name] = r.read(name)
	}
	if cancel(); <-ended == nil {
		return false
	}
	r.kills++
	r.must(os.RemoveAll(r.dir))
	r.must(os.Mkdir(r.dir, 0o777))
	for name, content := range files {
		r.write(name, content)
	}
	return true
}

// stored returns the rows of a table by their ids.
func (r *race) stored(table string) map[int]order {
	all := map[int]order{}
	for _, row := range r.ask("SELECT JSON c, n, paid, items, tags, ttl(n) AS ttl FROM k." + table) {
		var x struct {
			C, TTL      *int
			N           int
			Paid        string
			Items, Tags json.RawMessage
		}
		if r.must(json.Unmarshal(row[0], &x)); x.C == nil {
			continue
		}
		items := strings.ReplaceAll(string(x.Items), " ", "")
		if tags := map[string]string{"[1,1]": `{"1": 1}`, "[2,2]": `{"2": 2}`}[items]; string(x.Tags) != tags {
			r.T.Errorf("a row is not whole: %s", row[0])
		}
		all[*x.C] = order{x.N, x.Paid, items, x.TTL != nil}
	}
	return all
}

// listed returns the timestamp of each line in a change file, or of each line that a file of rejected rows quotes.
func (r *race) listed(file string) map[int]int64 {
	all := map[int]int64{}
	for text := range strings.Lines(r.read(file)) {
		var line map[string]any
		if r.must(json.Unmarshal([]byte(text), &line)); line["row"] != nil {
			r.must(json.Unmarshal([]byte(line["row"].(string)), &line))
		}
		id := int(line["c"].(float64))
		if _, twice := all[id]; twice {
			r.T.Errorf("%s has row %d twice", file, id)
		}
		timestamp, _ := line[timestampField].(float64) // a conditional change has none
		all[id] = int64(timestamp)
	}
	return all
}

// withoutCommand returns what a row would be if only the application had run. A statement that was not applied is no write, so after a revert
// the row is back even if the application has tried DELETE ... IF EXISTS on it.
func (x *racedRow) withoutCommand() order {
	if x.actedAt == 0 {
		return x.first
	}
	return x.effect(x.first)
}

// edit races an update or a deletion, and then its revert.
func (r *race) edit(set string, change func(order) order) {
	r.conditional = r.IntN(3) == 0
	e := r.bed.edit("t", "changes", set, "chosen = true")
	e.Rate, e.Conditional = 8, r.conditional
	r.beside(e, "t")
	changed, skipped, got := r.listed("changes"), r.listed("changes"+rejectsSuffix), r.stored("t")
	// A conditional write that is repeated cannot tell its own effect from that of another client. It lists the row, which may be changed.
	doubtful := map[int]bool{}
	for id, x := range r.rows {
		_, isSkipped := skipped[id]
		at, isChanged := changed[id]
		before, after := change(x.withoutCommand()), change(x.first)
		if x.actedAt > 0 && after != (order{}) {
			after = x.effect(after)
		}
		var allowed []order
		switch {
		case isChanged && r.conditional:
			allowed = []order{before, after}
		case isChanged && x.actedAt < at:
			allowed = []order{before}
		case isChanged:
			allowed = []order{after}
			if after == (order{}) && x.withoutCommand() != x.first && x.withoutCommand() != after {
				allowed = nil // the deletion must have given way to the later write
			}
		case isSkipped && r.conditional && got[id] != x.withoutCommand():
			doubtful[id], allowed = true, []order{before, after}
		case x.chosen && !isSkipped && x.withoutCommand() != (order{}): // the command has missed the row
		case isSkipped && x.actedAt == 0 && !r.conditional: // the command has skipped it without a reason
		default:
			allowed = []order{x.withoutCommand()}
		}
		if x.foundNothing && (set != "" || !x.chosen) {
			r.T.Fatalf("the application has not found row %d, which nobody has deleted: %+v", id, x)
		}
		if !slices.Contains(allowed, got[id]) || (isChanged && (isSkipped || !x.chosen)) {
			r.T.Fatalf("row %d is %+v, want one of %+v. Changed: %t at %d, skipped: %t, %+v", id, got[id], allowed, isChanged, at, isSkipped, x)
		}
	}
	v := r.revert("t", "changes")
	v.Rate = 8
	r.beside(v)
	got, skipped = r.stored("t"), r.listed("changes.revert"+rejectsSuffix)
	for id, x := range r.rows {
		if _, isSkipped := skipped[id]; got[id] != x.withoutCommand() && !doubtful[id] && !(isSkipped && r.conditional && x.actedAt > 0) {
			r.T.Fatalf("after the revert, row %d is %+v: %+v", id, got[id], x)
		}
	}
	if len(doubtful) > 0 {
		r.T.Logf("%d rows were changed although they are listed as skipped", len(doubtful))
	}
	if most := e.Jobs * (r.kills + 1); len(doubtful) > most { // each job has one write on its way when it or the node is killed
		r.T.Errorf("that is more than %d", most)
	}
	if statics := r.ask("SELECT DISTINCT p FROM k.t WHERE s = 7 ALLOW FILTERING"); len(statics) != racedRows/3 {
		r.T.Errorf("%d static values are left", len(statics))
	}
}

// copy races a copy into a table with another key, to which the application writes too.
func (r *race) copy() {
	c := r.bed.copy("t", "u", "")
	c.Columns, c.From.Rate = []string{"chosen", "n", "paid", "items", "tags"}, 4
	r.beside(c, "t", "u")
	got := r.stored("u")
	for id, x := range r.rows {
		if got[id] != x.withoutCommand() {
			r.T.Fatalf("the copy of row %d is %+v: %+v", id, got[id], x)
		}
	}
	if found, err := (&Diff{Pair: c.Pair, Destination: Destination{Path: r.path("diff")}}).Run(harness.Context(r.T)); err != nil || found.Listed+found.Unlisted > 0 {
		r.T.Fatal(found, err, r.read("diff"))
	}
}

func TestCommandsRaceWithApplication(t *testing.T) {
	for seed := range harness.Seeds(t, harness.ByTier(1, 3, 300)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				switch r := newRace(t, seed); seed % 3 {
				case 0:
					r.edit("n = n + 1, items = [2, 2], tags = {2: 2}", func(o order) order {
						if o != (order{}) {
							o.N, o.Items = o.N+1, "[2,2]"
						}
						return o
					})
				case 1:
					r.edit("", func(order) order { return order{} })
				default:
					r.copy()
				}
			})
		})
	}
}

// TestDeletionsAndPaymentsSurvive lets an application delete 100 rows and pay 100 others, after a command has read them and before it writes.
func TestDeletionsAndPaymentsSurvive(t *testing.T) {
	for name, set := range map[string]string{"update": "status = 'closed'", "delete": ""} {
		for _, conditional := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " conditional ", conditional), func(t *testing.T) {
				harness.Bubble(t, func(t *testing.T) {
					b := newBed(t, 1)
					b.run("CREATE TABLE k.t (p int PRIMARY KEY, status text, item text)")
					b.write("in.csv", "p,status,item\n"+numbered(300, func(i int) string { return fmt.Sprint(i, ",open,hammer") }))
					b.outcome(b.load("t", "in.csv"))
					e, raced := b.edit("t", "f", set, "status = 'open'"), false
					e.Conditional = conditional
					b.host(&e.Server, func(_ wire.Opcode, body []byte) cql.ErrorCode {
						if !raced && (bytes.Contains(body, []byte("UPDATE ")) || bytes.Contains(body, []byte("DELETE "))) {
							raced = true
							condition := map[bool]string{true: " IF EXISTS"}[conditional]
							for p := range 100 {
								b.run(fmt.Sprint("DELETE FROM k.t WHERE p = ", p, condition), fmt.Sprint("UPDATE k.t SET status = 'paid' WHERE p = ", 100+p, condition))
							}
						}
						return 0
					})
					const count = "SELECT JSON count(*) AS n FROM k.t WHERE %s ALLOW FILTERING"
					for i, c := range []command{e, b.revert("t", "f")} {
						_, err := c.Run(harness.Context(t))
						b.must(err)
						b.shows(fmt.Sprintf(count, "p < 100"), `{"n": 0}`)
						b.shows(fmt.Sprintf(count, "status = 'paid' AND item = 'hammer'"), `{"n": 100}`)
						b.shows(fmt.Sprintf(count, "status = 'open'"), fmt.Sprintf(`{"n": %d}`, 100*i))
					}
				})
			})
		}
	}
}

// TestRevertAfterApplicationDeletesAgain shows which deletions a revert can respect. A conditional one that is not applied writes nothing.
func TestRevertAfterApplicationDeletesAgain(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newFilledBed(t, 1)
		b.counts(b.edit("t", "f", "", "p < 2"), 2, 0)
		b.run("DELETE FROM k.t WHERE p = 0", "DELETE FROM k.t WHERE p = 1 IF EXISTS")
		b.counts(b.revert("t", "f"), 1, 1)
		b.shows("SELECT JSON p FROM k.t WHERE p IN (0, 1)", `{"p": 1}`)
	})
}

// TestLateWriteLeavesNoHalfRow lets an application read a row just before its deletion, and update it within the margin after that.
func TestLateWriteLeavesNoHalfRow(t *testing.T) {
	for _, delay := range []time.Duration{10 * time.Millisecond, 2900 * time.Millisecond} {
		for _, interrupted := range []bool{false, true} {
			t.Run(fmt.Sprint(delay, " interrupted ", interrupted), func(t *testing.T) {
				harness.Bubble(t, func(t *testing.T) {
					b := newFilledBed(t, 1)
					e := b.edit("t", "f", "", "p >= 0")
					e.Rate = 10
					var application sync.WaitGroup
					application.Go(func() {
						for len(b.run("SELECT p FROM k.t WHERE p = 6").Rows) > 0 {
							time.Sleep(10 * time.Millisecond)
						}
						time.Sleep(delay)
						b.run("UPDATE k.t SET a = 'paid' WHERE p = 6")
					})
					if interrupted {
						b.interrupt(e, 8*time.Second)
					}
					counts, err := e.Run(harness.Context(t))
					b.must(err)
					application.Wait()
					b.shows("SELECT JSON * FROM k.t", `{"p": 6, "a": "paid", "l": [1]}`)
					if want := (Counts{emptiedRows - 1, 1}); counts != want || strings.Contains(b.read("f"), `"p":6,`) {
						t.Errorf("%+v, want %+v and a change file without the row:\n%s", counts, want, b.read("f"))
					}
				})
			})
		}
	}
}
