package exec

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// strict is a Writer that holds its callers to the contract of request.Transaction. It throws away the first attempts.
type strict struct {
	*memory
	t *testing.T
	// between, unless nil, runs before the last attempt.
	between func()
	last    request.Transaction
}

var errLost = errors.New("the attempt is lost")

func (w *strict) Transact(ctx context.Context, t *request.Transaction, cl cql.Consistency) error {
	w.last = *t
	for _, rd := range t.Reads {
		if len(rd.Keys) != 1 || rd.Searches() {
			w.t.Errorf("a read has %d keys, or uses an index", len(rd.Keys))
		}
	}
	for left := 20; ; left-- {
		if between := w.between; left == 0 && between != nil {
			w.between = nil
			between()
		}
		attempt := *t
		attempt.Decide = func(rows []row.Iterator, timestamp int64) ([]request.Mutation, error) {
			ms, err := t.Decide(rows, timestamp)
			for _, m := range ms {
				if !slices.ContainsFunc(t.Writes, func(p request.Partition) bool { return p.Table == m.Table && string(p.Key) == string(m.Key) }) {
					w.t.Errorf("the partition %x is not in Writes", m.Key)
				}
			}
			if err == nil && left > 0 {
				err = errLost
			}
			return ms, err
		}
		if err := w.memory.Transact(ctx, &attempt, cl); !errors.Is(err, errLost) {
			return err
		}
	}
}

func (w *strict) Write(context.Context, []request.Mutation, cql.WriteType, cql.Consistency) error {
	return errors.New("a write is no transaction")
}

func (w *strict) CAS(ctx context.Context, c CAS, serial, commit cql.Consistency) (bool, error) {
	if c.Read().Table.Transactional() {
		return false, errors.New("a conditional write is no transaction")
	}
	return w.memory.CAS(ctx, c, serial, commit)
}

func newStrictNode(t *testing.T) (*testNode, *strict) {
	n := newTestNode()
	w := &strict{memory: n.memory, t: t}
	n.dialect, n.m = cql.Dialect6, NewModifier(w, BatchLimits{WarnBytes: 10}, OverflowReject)
	n.must(t, "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", "USE k",
		"CREATE TABLE a (k int PRIMARY KEY, n int, l list<int>, b blob) WITH transactional_mode = 'full'", "CREATE INDEX ON a (n) USING 'sai'",
		"CREATE TABLE u (k timeuuid, c timeuuid, n int, PRIMARY KEY (k, c)) WITH transactional_mode = 'mixed_reads'",
		"INSERT INTO a (k, n) VALUES (1, 100)", "INSERT INTO a (k, n) VALUES (2, 0)")
	return n, w
}

func inTransaction(statements string) string {
	return "BEGIN TRANSACTION " + statements + " COMMIT TRANSACTION"
}

var quorum = Options{Consistency: cql.Quorum, Serial: cql.Serial}

// expect compares the rows of a statement, as CQL values.
func (n *testNode) expect(t *testing.T, text, want string) Result {
	t.Helper()
	sink, _, res, err := n.run(text, nil, quorum)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	var got []string
	for _, r := range sink.rows {
		for i, v := range r {
			got = append(got, string(sink.columns[i].Type.AppendCQL(nil, v)))
		}
	}
	if strings.Join(got, " ") != want {
		t.Errorf("%s: %q, want %s", text, got, want)
	}
	return res
}

// TestOnlyLastAttemptCounts changes a balance between the attempts of a transfer.
func TestOnlyLastAttemptCounts(t *testing.T) {
	const move = "IF x.n >= 30 THEN UPDATE a SET n -= 30, l += [1] WHERE k = 1; UPDATE a SET n += 30 WHERE k = 2; END IF"
	const let = "LET x = (SELECT n FROM a WHERE k = 1); "
	n, w := newStrictNode(t)
	w.between = func() { n.must(t, "UPDATE a SET n = 50 WHERE k = 1") }
	n.expect(t, inTransaction(let+"SELECT x.n; "+move), "50")
	n.must(t, "UPDATE a SET n = 40 WHERE k = 1")
	w.between = func() { n.must(t, "UPDATE a SET n = 5 WHERE k = 1") }
	n.expect(t, inTransaction(let+"SELECT n FROM a WHERE k IN (1, 2); "+move), "5 30")
	n.expect(t, "SELECT n FROM a WHERE k IN (1, 2)", "5 30")
	n.expect(t, "SELECT l FROM a WHERE k = 1", "[1]")
	n.expect(t, inTransaction("SELECT k FROM a WHERE k = 2 AND n = 30;"), "2")
	n.expect(t, inTransaction("SELECT k FROM a WHERE k = 2 AND n = 31;"), "")

	if n.expect(t, inTransaction(let+move), ""); len(w.last.Reads) != 2 || !w.last.Explicit {
		t.Errorf("a transfer has %d reads; explicit: %t", len(w.last.Reads), w.last.Explicit)
	}
	res := n.expect(t, "BEGIN BATCH UPDATE a SET l[0] = 7 WHERE k = 1; UPDATE a SET l += [8] WHERE k IN (1, 2); APPLY BATCH", "")
	if n.expect(t, "SELECT l FROM a WHERE k IN (1, 2)", "[7, 8] [8]"); len(res.Warnings) != 1 || w.last.Explicit {
		t.Errorf("a large batch has the warnings %q; explicit: %t", res.Warnings, w.last.Explicit)
	}
}

// TestKeysAreEvaluatedOnce writes rows whose keys are new at each evaluation. The Writer must get the partition that was
// announced, and a condition must be tested on the row that is written.
func TestKeysAreEvaluatedOnce(t *testing.T) {
	n, w := newStrictNode(t)
	const insert = "INSERT INTO u (k, c, n) VALUES (now(), now(), 1)"
	for _, text := range []string{insert, "BEGIN BATCH " + insert + " APPLY BATCH", inTransaction(insert + ";"), insert + " IF NOT EXISTS"} {
		if _, _, _, err := n.run(text, nil, quorum); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
	n.expect(t, "SELECT count(*) FROM u", "4")
	rd := w.last.Reads[0]
	if rows := n.tables[rd.Table.ID][string(rd.Keys[0])].rows; row.CompareClustering(rd.Table, rows[0].Clustering, rd.Slices[0].Start.Values) != 0 {
		t.Error("the condition was tested on another row")
	}
}

func TestTimestampOfTransaction(t *testing.T) {
	n, _ := newStrictNode(t)
	if _, _, _, err := n.run("UPDATE a SET n = 1 WHERE k = 1", nil, Options{Consistency: cql.One, Timestamp: 1 << 62, HasTimestamp: true}); err != nil {
		t.Fatal(err)
	}
	n.expect(t, "SELECT writetime(n) FROM a WHERE k = 1", fmt.Sprint(n.clock))
}

// TestTransactionMemory gives statements a pool of 8 MB. Attempts must not add up, and copies of a value must.
func TestTransactionMemory(t *testing.T) {
	n, _ := newStrictNode(t)
	n.must(t, "UPDATE a SET b = 0x"+strings.Repeat("ab", 1<<20)+" WHERE k = 1")
	const let = "LET x = (SELECT * FROM a WHERE k = 1); "
	many := "(3"
	for k := 4; k < 20; k++ {
		many += fmt.Sprint(", ", k)
	}
	for statements, fits := range map[string]bool{
		let + "UPDATE a SET b = x.b WHERE k = 2;":                             true,
		let + "UPDATE a SET b = x.b WHERE k IN " + many + ");":                false,
		"UPDATE a SET b = 0x" + strings.Repeat("ab", 1<<20) + " WHERE k = 2;": true,
	} {
		var ledger ram.Ledger
		pool := ram.NewPool(8 << 20)
		account := ledger.Open(pool)
		n.prepareEnv = func(env *planner.Env) { env.Memory = new(account.Tab()) }
		_, _, _, err := n.run(inTransaction(statements), nil, quorum)
		if (err == nil) != fits || !fits && account.Err() == nil || account.Peak() < 2<<20 {
			t.Errorf("%.80s: %v, at most %d bytes", statements, err, account.Peak())
		}
		account.Close()
	}
	n.prepareEnv = nil
	n.expect(t, "SELECT count(*) FROM a", "2")
}

func TestNoTransactionInMigration(t *testing.T) {
	n, _ := newStrictNode(t)
	o := quorum
	o.Mirror = struct{ Mirror }{}
	const update = "UPDATE a SET n = 1 WHERE k = 1"
	for _, text := range []string{update, update + " IF EXISTS", "BEGIN BATCH " + update + " APPLY BATCH", inTransaction(update + ";")} {
		if _, _, _, err := n.run(text, nil, o); err == nil || !strings.Contains(err.Error(), "is being migrated") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// TestChangingTable checks that writes stay transactions while the mode is turned off, and have the usual levels.
func TestChangingTable(t *testing.T) {
	n, _ := newStrictNode(t)
	n.must(t, "ALTER TABLE a WITH transactional_mode = 'off'")
	for _, text := range []string{"UPDATE a SET n = 1 WHERE k = 1", "UPDATE a SET n = 1 WHERE k = 1 IF EXISTS", "SELECT * FROM a WHERE k = 1"} {
		if _, _, _, err := n.run(text, nil, Options{Consistency: cql.LocalOne, Serial: cql.Serial}); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// TestOverflowEndsTransaction adds too much to one of two balances. Neither may change.
func TestOverflowEndsTransaction(t *testing.T) {
	n, _ := newStrictNode(t)
	for _, text := range []string{
		inTransaction("UPDATE a SET n -= 2147483647 WHERE k = 2; UPDATE a SET n += 2147483647 WHERE k = 1;"),
		"UPDATE a SET n = n - -2147483647 WHERE k = 1 IF EXISTS",
	} {
		if _, _, _, err := n.run(text, nil, quorum); err == nil || !strings.Contains(err.Error(), "CAST") {
			t.Errorf("%s: %v", text, err)
		}
		n.expect(t, "SELECT n FROM a WHERE k IN (1, 2)", "100 0")
	}
}
