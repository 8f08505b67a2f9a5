package replica

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestCommitOfOlderPeer stores commits as an earlier version does, without their time. The change of a fast ballot must not be
// handed on, because its row may be deleted and purged before that ballot's time.
func TestCommitOfOlderPeer(t *testing.T) {
	r := newRing(t, 1, 1, 1)
	defer r.close()
	n := r.nodes[0]
	a := n.replica.acceptor
	for k, ahead := range []time.Duration{-time.Second, 10 * time.Second} {
		b := builderOf(paxosTable, k)
		b.Row([][]byte{r.table.ID[:]})
		b.Cell(row.Cell{Column: a.columns.committed, Value: uuidOf(paxos.Ballot{Time: n.host.Now().Add(ahead).UnixMicro()}), Timestamp: 3, Local: row.NoLocal})
		b.Cell(row.Cell{Column: a.columns.update, Value: []byte{1}, Timestamp: 3, Local: row.NoLocal})
		if err := unsynced.Wait(n.replica.Apply([]request.Mutation{b.Mutation()})); err != nil {
			t.Fatal(err)
		}
		if s, _, err := a.load(r.table.ID, intBytes(k)); err != nil || len(s.Update) > 0 != (ahead < 0) {
			t.Errorf("a ballot that is %v ahead: %+v, %v", ahead, s, err)
		}
	}
}
