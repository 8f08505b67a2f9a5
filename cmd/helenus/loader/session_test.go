package loader

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/row"
)

// TestMovesToNextNode checks that even a counter update goes to another node when the first one has not applied it.
func TestMovesToNextNode(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 3, 3, "")
		r.run("CREATE TABLE k.n (k int PRIMARY KEY, n counter)")
		s, err := openSession(harness.Context(t), []string{r.Nodes[2].Address().String(), r.Nodes[0].Address().String()}, 0, client.Options{})
		r.must(err)
		defer s.Close()
		r.Nodes[2].CutOff()
		<-time.After(20 * time.Second)
		s.Level = cql.Quorum
		_, err = s.run("UPDATE k.n SET n = n + 1 WHERE k = 1", nil, row.NoTimestamp, false)
		r.must(err)
		r.says(r.query(0, cql.Quorum, "SELECT JSON n FROM k.n")[0], `"n": 1}`)
	})
}

// TestTimestampZero checks that 0 is not taken for a missing timestamp, with which an old row would beat all later writes.
func TestTimestampZero(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 1, 1, "")
		r.run("CREATE TABLE k.t (k int PRIMARY KEY, v int)")
		s, err := openSession(harness.Context(t), []string{r.Nodes[0].Address().String()}, 0, client.Options{})
		r.must(err)
		defer s.Close()
		_, err = s.run("UPDATE k.t SET v = 1 WHERE k = 1", nil, 0, true)
		r.must(err)
		r.says(r.query(0, cql.One, "SELECT JSON writetime(v) AS at FROM k.t")[0], `"at": 0}`)
	})
}
