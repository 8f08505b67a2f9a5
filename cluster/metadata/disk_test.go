package metadata

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestVoteOutlivesRestart checks that a node cannot vote twice in one term. Random faults seldom restart a node within an election.
func TestVoteOutlivesRestart(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	fsys := vfs.NewMem()
	check(fsys.MkdirAll("data"))
	folder, err := format.Open(fsys, "data")
	check(err)
	open := func() *disk {
		d, err := openDisk(fsys, "data/metadata.log", folder, func() schema.UUID { return schema.UUID{1} })
		check(err)
		return d
	}
	d := open()
	check(d.save(&raftpb.HardState{Term: new(uint64(3)), Vote: new(uint64(7)), Commit: new(uint64(0))}, nil, nil))
	check(d.journal.Close())
	if hard := open().hard; hard.GetTerm() != 3 || hard.GetVote() != 7 {
		t.Errorf("after a restart, the state is %v", hard)
	}
}
