package gocqlv2

import (
	"strings"
	"testing"

	"github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
)

// TestTransaction runs a transfer with bound values. gocql sends values only with statements that it prepares, and it
// prepares one that starts with BEGIN only if the last word is "batch". A comment can supply that word.
func TestTransaction(t *testing.T) {
	t.Setenv("HELENUS_CQL_DIALECT", "6.0")
	node, err := start.Helenus()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := node.Stop(); err != nil {
			t.Error(err)
		}
	})
	s, err := gocql.NewCluster(node.Address).CreateSession()
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, text := range []string{
		"CREATE KEYSPACE bank WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
		"CREATE TABLE bank.accounts (id int PRIMARY KEY, balance int) WITH transactional_mode = 'full'",
		"BEGIN TRANSACTION INSERT INTO bank.accounts (id, balance) VALUES (1, 100); INSERT INTO bank.accounts (id, balance) VALUES (2, 0); COMMIT TRANSACTION",
	} {
		if err := s.Query(text).Exec(); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
	const transfer = `BEGIN TRANSACTION
		LET a = (SELECT balance FROM bank.accounts WHERE id = ?);
		SELECT a.balance;
		IF a.balance >= ? THEN
			UPDATE bank.accounts SET balance -= ? WHERE id = ?;
			UPDATE bank.accounts SET balance += ? WHERE id = ?;
		END IF
	COMMIT TRANSACTION`
	values := []any{1, 60, 60, 1, 60, 2}
	if err := s.Query(transfer, values...).Exec(); err == nil || !strings.Contains(err.Error(), "Invalid amount of bind variables") {
		t.Errorf("gocql no longer needs the comment, which docs/cql.md tells of: %v", err)
	}
	for _, want := range []int{100, 40, 40} {
		var before int
		if err := s.Query(transfer+" -- batch\n", values...).Scan(&before); err != nil || before != want {
			t.Errorf("the balance was %d, not %d: %v", before, want, err)
		}
	}
}
