// Package smoke has the only tests of the real program in make test. The other packages of this module belong to the second tier.
package smoke

import (
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestRowsOutliveKill writes rows with a real driver, kills the process, and reads the rows in pages from the next process.
func TestRowsOutliveKill(t *testing.T) {
	const rows = 100
	dir := t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	run := func(use func(*gocql.Session), end func(*start.Node) error) {
		node, err := start.In(dir)
		must(err)
		defer func() { must(end(node)) }()
		config := gocql.NewCluster(node.Address)
		config.Timeout, config.ConnectTimeout = harness.Patience, harness.Patience
		session, err := config.CreateSession()
		must(err)
		defer start.CloseSession(session)
		use(session)
	}
	run(func(s *gocql.Session) {
		must(s.Query("CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}").Exec())
		must(s.Query("CREATE TABLE shop.squares (k int, n int, square int, PRIMARY KEY (k, n))").Exec())
		for n := range rows {
			must(s.Query("INSERT INTO shop.squares (k, n, square) VALUES (0, ?, ?)", n, n*n).Exec())
		}
	}, (*start.Node).Kill)
	run(func(s *gocql.Session) {
		got, err := s.Query("SELECT square FROM shop.squares WHERE k = 0").PageSize(7).Iter().SliceMap()
		if must(err); len(got) != rows {
			t.Fatalf("%d rows are left of %d", len(got), rows)
		}
		for n, row := range got {
			if row["square"] != n*n {
				t.Errorf("row %d is %v", n, row)
			}
		}
	}, (*start.Node).Stop)
}
