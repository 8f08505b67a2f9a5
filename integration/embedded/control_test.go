package embedded

import (
	"errors"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/helenustest"
)

// TestControl shows tests that share one database and one session.
func TestControl(t *testing.T) {
	db := helenustest.Start(t, helenustest.Datacenter("dc1", 1))
	session := connect(t, db.Address())
	exec := func(t *testing.T, statement string) {
		t.Helper()
		if err := session.Query(statement).Exec(); err != nil {
			t.Error(err)
		}
	}
	want := func(t *testing.T, statement string, wanted int) {
		t.Helper()
		var got int
		if err := session.Query(statement).Scan(&got); err != nil || got != wanted {
			t.Errorf("%s: got %d, %v, want %d", statement, got, err, wanted)
		}
	}
	exec(t, "CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1}")
	exec(t, "CREATE TABLE shop.visits (id int PRIMARY KEY, n counter)")
	exec(t, "CREATE TABLE shop.carts (id int PRIMARY KEY)")
	db.Checkpoint("empty")
	const visit = "UPDATE shop.visits SET n = n + 1 WHERE id = 1"

	t.Run("a retried counter counts twice", func(t *testing.T) {
		defer db.Reset("empty")
		db.Fail(helenustest.Match{Table: "visits"}, helenustest.Failure{Error: "write_timeout", Applied: true})
		if _, timedOut := errors.AsType[*gocql.RequestErrWriteTimeout](session.Query(visit).Exec()); timedOut {
			exec(t, visit)
		}
		want(t, "SELECT n FROM shop.visits", 2)
	})
	t.Run("a row expires after a day", func(t *testing.T) {
		defer db.Reset("empty")
		exec(t, "INSERT INTO shop.carts (id) VALUES (1) USING TTL 86400")
		want(t, "SELECT count(*) FROM shop.carts", 1)
		db.Advance(24 * time.Hour)
		want(t, "SELECT count(*) FROM shop.carts", 0)
	})
	t.Run("a read overtakes a write", func(t *testing.T) {
		hold, done := db.Hold(helenustest.Match{Text: "UPDATE"}), make(chan struct{})
		go func() {
			defer close(done)
			exec(t, visit)
		}()
		hold.Wait()
		want(t, "SELECT count(*) FROM shop.visits", 0)
		hold.Release()
		<-done
		want(t, "SELECT n FROM shop.visits", 1)
		if sent := db.Statements(); len(sent) != 3 || sent[0].Text != visit {
			t.Errorf("the statements are %v", sent)
		}
	})
}
