package replica_test

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestCommitOfOlderPeer stores commits as an earlier version does, without their time. The change of a fast ballot must not be
// handed on, because its row may be deleted and purged before that ballot's time.
func TestCommitOfOlderPeer(t *testing.T) {
	r := simring.New(t, 1, 1, 1)
	defer r.Close()
	n := r.Nodes[0]
	committed, update := n.Replica.CommitColumns()
	for k, ahead := range []time.Duration{-time.Second, 10 * time.Second} {
		b := simring.BuilderOf(simring.PaxosTable, k)
		b.Row([][]byte{r.Table.ID[:]})
		b.Cell(row.Cell{Column: committed, Value: paxos.Ballot{Time: n.Host.Now().Add(ahead).UnixMicro()}.UUID(), Timestamp: 3, Local: row.NoLocal})
		b.Cell(row.Cell{Column: update, Value: []byte{1}, Timestamp: 3, Local: row.NoLocal})
		if err := unsynced.Wait(n.Replica.Apply([]request.Mutation{b.Mutation()})); err != nil {
			t.Fatal(err)
		}
		if s, err := n.Replica.PaxosState(r.Table.ID, simring.IntBytes(k)); err != nil || len(s.Update) > 0 != (ahead < 0) {
			t.Errorf("a ballot that is %v ahead: %+v, %v", ahead, s, err)
		}
	}
}
