package exec

import (
	"context"
	"testing"

	"github.com/helenusdb/helenus/planner"
)

const replaceRow = "BEGIN BATCH DELETE FROM a WHERE k = 1 IF n = 100; INSERT INTO a (k, l) VALUES (1, [1]); APPLY BATCH"

func TestBatchReplacesTransactionalRow(t *testing.T) {
	n, _ := newStrictNode(t)
	n.expect(t, replaceRow, "true")
	n.expect(t, "SELECT n, l FROM a WHERE k = 1", "null [1]")
}

// follower is the Mirror of a migration in which this cluster decides. It keeps the statements for the origin.
type follower struct {
	Mirror
	statements []Statement
}

func (*follower) OriginDecides() bool { return false }

func (f *follower) Write(_ context.Context, w *Mirrored, here func() error) error {
	err := here()
	f.statements = w.Statements
	return err
}

// TestOriginGetsOlderDeletion replaces a row during a migration. The origin gets plain writes, so their timestamps must keep the new row.
func TestOriginGetsOlderDeletion(t *testing.T) {
	n := newTestNode()
	n.must(t, "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", "USE k",
		"CREATE TABLE a (k int PRIMARY KEY, n int, l list<int>)", "INSERT INTO a (k, n) VALUES (1, 100) USING TIMESTAMP 1")
	origin, o := &follower{}, quorum
	o.Mirror = origin
	if _, _, _, err := n.run(replaceRow, nil, o); err != nil {
		t.Fatal(err)
	}
	n.expect(t, "SELECT n, l FROM a WHERE k = 1", "null [1]")
	if s := origin.statements; len(s) != 2 || s[0].Verb != planner.Delete || s[0].Timestamp != s[1].Timestamp-1 {
		t.Errorf("the origin gets %+v", s)
	}
}
