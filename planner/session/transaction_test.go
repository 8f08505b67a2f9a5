package session

import (
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/planner"
)

// moving is a migration of one keyspace.
type moving struct {
	Migration
	keyspace string
}

func (moving) Active() bool                 { return true }
func (m moving) Moves(keyspace string) bool { return keyspace == m.keyspace }

// TestTransactionOnMovingKeyspace checks that even a read of such a keyspace is refused, since its rows may be missing.
func TestTransactionOnMovingKeyspace(t *testing.T) {
	const one, table = " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", ".t (a int PRIMARY KEY) WITH transactional_mode = 'full'"
	snap := snapshot(t, "CREATE KEYSPACE k"+one, "CREATE KEYSPACE m"+one, "CREATE TABLE k"+table, "CREATE TABLE m"+table)
	h := New(Options{Partitioner: token.Murmur3{}, Dialect: cql.Dialect6, Migration: moving{keyspace: "m"}})
	st, err := h.prepare(snap, "", "BEGIN TRANSACTION LET x = (SELECT * FROM m.t WHERE a = 1); DELETE FROM k.t WHERE a = 1; COMMIT TRANSACTION", nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err = newCall(h).transact(t.Context(), st.plan.Body.(*planner.TransactionPlan)); err == nil || !strings.Contains(err.Error(), "m.t cannot take part") {
		t.Error(err)
	}
}
