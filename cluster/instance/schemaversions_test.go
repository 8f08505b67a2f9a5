package instance_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

// lagging returns how many peers a driver would wait for after a schema change.
func (s *testSite) lagging(c *client.Conn, table string) (count int) {
	s.T.Helper()
	own := s.Run(c, "SELECT schema_version FROM system.local").Rows[0][0]
	for _, peer := range s.Run(c, "SELECT schema_version FROM system."+table).Rows {
		if !bytes.Equal(peer[0], own) {
			count++
		}
	}
	return count
}

// TestSchemaVersionsOfPeers checks that drivers wait for a peer that lacks a change, but only while they may be using that peer.
func TestSchemaVersionsOfPeers(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 5, "num_tokens: 2") // a node tells only three peers of a change at once
		c, last, tables := s.Login(""), s.Nodes[4], 0
		s.Run(c, createKeyspace)
		change := func(what string, want int) {
			t.Helper()
			tables++
			s.Run(c, fmt.Sprintf("CREATE TABLE ks.t%d (k int PRIMARY KEY)", tables))
			for _, table := range []string{"peers", "peers_v2"} {
				if got := s.lagging(c, table); got != want {
					t.Errorf("%s: %d of system.%s lag, want %d", what, got, table, want)
				}
			}
		}
		time.Sleep(5 * time.Second)
		for range 5 {
			change("all are well", 0)
		}

		last.CutOff()
		change("one has fallen silent", 1)
		time.Sleep(5 * time.Second)
		change("it counts as down", 1)
		other, err := s.Dial(1, client.Options{})
		check(t, err)
		harness.Await(t, "another node shows the same", func() bool { return s.lagging(other, "peers") == 1 })
		time.Sleep(30 * time.Second)
		change("drivers have given it up", 0)

		last.Heal()
		harness.Await(t, "it is back", func() bool { return len(s.Reached(s.Nodes[0])) == 4 && s.lagging(c, "peers") == 0 })
		check(t, last.Kill())
		change("one is killed", 0)
	})
}
