//go:build outside

package feeds

import (
	"fmt"
	"strings"
	"testing"
)

// TestTopics lets a feed meet topics whose names collide, that get further partitions, that are lost, that forget, and that belong to another cluster.
func TestTopics(t *testing.T) {
	b := startBroker(t, BrokerOptions{})
	create := func() *site {
		s := newSite(t, 1, sinkOf(b))
		s.query(keyspace(1), "CREATE TABLE k.w (p int, c int, s int STATIC, PRIMARY KEY (p, c))", "CREATE TABLE k.w_static (p int PRIMARY KEY)",
			"CREATE CHANGEFEED f FOR k.w, k.w_static INTO 'events'")
		return s
	}
	// expect checks in how many pairs of a key and a partition a topic has rows.
	expect := func(s *site, feed, table string, want int) {
		t.Helper()
		places := map[string]bool{}
		for _, r := range s.read(b, feed, table) {
			if r.Key[0] == '{' {
				places[fmt.Sprint(string(r.Key), r.Partition)] = true
			}
		}
		if len(places) != want {
			t.Fatalf("the topic %s.k.%s has %v, but should have %d rows", feed, table, places, want)
		}
	}
	s := create()
	for p := range 20 {
		s.query(fmt.Sprintf("INSERT INTO k.w (p, c, s) VALUES (%d, 1, 1)", p), "INSERT INTO k.w_static (p) VALUES (1)")
	}
	expect(s, "f", "w-static", 20)
	expect(s, "f", "w_static", 1)
	if out, err := s.helenus("nodetool -h HOST feeds"); err != nil || strings.Contains(out, "another producer") {
		t.Errorf("%v\n%s", err, out)
	}

	s.tool(b, "TopicCommand", "--alter --topic f.k.w --partitions 7")
	s.query("ALTER CHANGEFEED f PAUSE", "ALTER CHANGEFEED f RESCAN", "ALTER CHANGEFEED f RESUME")
	expect(s, "f", "w", 20)
	s.tool(b, "TopicCommand", "--delete --topic f.k.w")
	s.says("nodetool -h HOST feeds", "were lost: f.k.w")
	expect(s, "f", "w", 20)
	s.query("DROP CHANGEFEED f", "CREATE CHANGEFEED f FOR k.w INTO 'events'")
	expect(s, "f", "w", 20)

	s.tool(b, "TopicCommand", "--create --topic g.k.w")
	s.query("CREATE CHANGEFEED g FOR k.w INTO 'events'")
	s.says("nodetool -h HOST checkup", "the topic g.k.w (retention.ms=604800000)")

	staging := create()
	staging.query("INSERT INTO k.w (p, c) VALUES (100, 1)")
	staging.says("nodetool -h HOST feeds", "paused", "has the messages of the cluster")
	staging.query("ALTER CHANGEFEED f SET topic_prefix = 'staging.'", "ALTER CHANGEFEED f RESUME")
	expect(staging, "staging.f", "w", 1)
	expect(s, "f", "w", 20)

	staging.query("ALTER CHANGEFEED f PAUSE", "ALTER CHANGEFEED f SET topic_prefix = ''", "ALTER CHANGEFEED f CLAIM")
	s.says("nodetool -h HOST feeds", "paused", "has the messages of the cluster")
	expect(staging, "f", "w", 21)
}
