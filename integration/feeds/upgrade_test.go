//go:build outside

package feeds

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// TestUpgrade replaces the nodes of an earlier release one by one, under writes and with a running feed of each envelope.
func TestUpgrade(t *testing.T) {
	earlier := os.Getenv("EARLIER_BIN")
	if earlier == "" {
		t.Fatal("this test needs make versions")
	}
	b := startBroker(t, BrokerOptions{})
	s := newSiteOf(t, earlier, 3, sinkOf(b))
	s.query(keyspace(3), "CREATE TABLE k.t"+rowColumns, "CREATE TABLE k.wide"+rowColumns)
	tables := map[string][]string{"json": {"t", "wide"}, "debezium": {"t", "wide"}, "row": {"t"}} // the envelope row has no message for a range
	for envelope, names := range tables {
		s.query(fmt.Sprintf("CREATE CHANGEFEED as_%s FOR k.%s INTO 'events' WITH envelope = '%[1]s'", envelope, strings.Join(names, ", k.")))
	}
	if _, err := s.try("ALTER CHANGEFEED as_row SET max_lag = 2d"); err != nil {
		t.Log("this release cannot alter a feed, and goes on after a dropped column")
		s.query("ALTER TABLE k.t ADD typo int", "ALTER TABLE k.t DROP typo")
	}
	for first := 0; first < 11_000; first += 250 {
		var batch strings.Builder
		for c := range 250 {
			fmt.Fprintf(&batch, "INSERT INTO k.wide (p, c, v) VALUES (1, %d, 1);", first+c)
		}
		s.query("BEGIN UNLOGGED BATCH " + batch.String() + " APPLY BATCH")
	}
	goOn, stop := s.keepWriting()
	s.Program = ""
	for i := range s.Nodes {
		goOn()
		for envelope := range tables {
			s.read(b, "as_"+envelope, "t") // a paused feed would send no mark
		}
		s.must(s.Nodes[i].Stop())
		s.must(s.Restart(i))
	}
	s.query("DELETE FROM k.wide WHERE p = 1 AND c >= 500")
	goOn()
	stop()
	for envelope, names := range tables {
		for _, table := range names {
			s.expectEqual(table, s.read(b, "as_"+envelope, table))
		}
	}
}
