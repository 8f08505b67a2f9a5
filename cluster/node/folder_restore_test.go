package node

import (
	"bytes"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestRestoreThroughPowerCuts cuts the power before each sync of a start that restores a snapshot. The next start must
// finish it. The node was killed while a reader kept the snapshot's SSTable, which a truncation had made obsolete, and the
// restored file has that name and its old time.
func TestRestoreThroughPowerCuts(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		tryOpen := func(fsys vfs.FS) (*Node, error) {
			at := netip.MustParseAddrPort("127.0.0.1:7000")
			return Open(t.Context(), Options{
				FS: fsys, Dir: "/d", ClusterName: "c", DC: "datacenter1", Rack: "rack1", NumTokens: 1, Partitioner: token.Murmur3{},
				Internode: at, Native: at, Log: slog.New(slog.DiscardHandler), Storage: storage.Options{SegmentSize: 64 << 10, Sync: storage.SyncBatch},
			})
		}
		open := func(fsys vfs.FS) *Node {
			t.Helper()
			n, err := tryOpen(fsys)
			must(err)
			return n
		}
		mem, random := vfs.NewMem(), rand.New(rand.NewPCG(1, 2))
		n := open(mem)
		table, host := testKeyspace(t, n, 1), n.self.ID
		write := func(key byte) {
			var b request.Builder
			b.Reset(table, []byte{0, 0, 0, key}, token.Murmur3{}.Token([]byte{0, 0, 0, key}))
			b.Row(nil)
			b.Liveness(row.Liveness{Timestamp: 1, Expiry: row.NoLocal})
			_, err := n.engine.Apply([]request.Mutation{b.Mutation()})
			must(errors.Join(err, n.engine.Sync()))
		}
		write(1)
		saved := []*schema.Table{table, localdata.NodeCarrier(n.Schema()), localdata.SchemaCarrier(n.Schema())}
		must(n.Tables.Snapshot(t.Context(), "s", false, 0, saved))
		reader, err := n.engine.Live(table.ID)
		must(errors.Join(err, n.engine.Truncate(table.ID, nil)))
		write(2)
		write(3)
		killed := mem.CrashClone(random)
		reader.Release()
		must(n.Close())

		for _, withNode := range []bool{true, false} {
			disk := killed.CrashClone(random)
			for _, x := range saved {
				dir := folder.Dir("/d", x)
				if !withNode && x == saved[1] {
					must(errors.Join(vfs.RemoveAll(disk, dir), disk.SyncDir(dir+"/snapshots/s")))
					continue
				}
				names, err := disk.List(dir + "/snapshots/s")
				must(err)
				for _, name := range names {
					must(errors.Join(remove(disk, path.Join(dir, name)), disk.Link(path.Join(dir, "snapshots/s", name), path.Join(dir, name))))
				}
				must(disk.SyncDir(dir))
			}
			var mu sync.Mutex
			cuts := []*vfs.Mem{disk}
			must(open(&vfs.Faulty{FS: disk, Hook: func(op vfs.Op, _ string) error {
				if op == vfs.OpSync || op == vfs.OpSyncDir {
					mu.Lock()
					defer mu.Unlock()
					cuts = append(cuts, disk.CrashClone(random))
				}
				return nil
			}}).Close())
			if !withNode {
				expectDamagedMarkRefused(t, cuts, tryOpen)
			}
			for i, cut := range cuts {
				n := open(cut)
				got, err := n.Tables.Tally(t.Context(), table, 0, row.LastExpiry)
				if err != nil || got.Rows != 1 || (n.self.ID == host) != withNode || vfs.Exists(cut, "/d/"+smallfile.RestoreMark.Name) {
					t.Errorf("with the node %v, cut %d of %d: %d rows, host id %v, was %v: %v", withNode, i, len(cuts), got.Rows, n.self.ID, host, err)
				}
				must(n.Close())
			}
		}
	})
}

// expectDamagedMarkRefused flips a bit in the last mark that a power cut has left. The JSON stays valid.
func expectDamagedMarkRefused(t *testing.T, cuts []*vfs.Mem, open func(vfs.FS) (*Node, error)) {
	t.Helper()
	name := smallfile.RestoreMark.Path("/d")
	for _, cut := range slices.Backward(cuts) {
		mark, err := vfs.ReadFile(cut, name, smallfile.RestoreMark.Limit)
		if err != nil {
			continue
		}
		mark[bytes.Index(mark, []byte("changes"))] ^= 1
		disk := cut.KillClone()
		if err := vfs.WriteFile(disk, name, mark); err != nil {
			t.Fatal(err)
		}
		n, err := open(disk)
		if err == nil {
			t.Errorf("the node starts with a damaged %s; close: %v", name, n.Close())
		} else if !strings.Contains(err.Error(), name) {
			t.Error(err)
		}
		return
	}
	t.Error("no power cut has left the mark")
}
