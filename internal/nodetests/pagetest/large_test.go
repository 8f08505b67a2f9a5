package pagetest

import (
	"bytes"
	"path"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/storage/scratch"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A node with 128 MiB has 32 MiB for requests, which do not hold largeRows rows of rowBytes.
const (
	smallNode           = "memory_limit: 128MiB\n"
	largeRows, rowBytes = 160, 256 << 10
	selectAll           = "SELECT k, c, pad FROM k.t"
)

// scratchDisk counts the temporary files of nodes, and lets one kind of operation on them fail.
type scratchDisk struct {
	created, closed atomic.Int32
	failing         atomic.Value // a vfs.Op
}

func (d *scratchDisk) watch(o *localring.Options) {
	o.Hook = func(_ int, op vfs.Op, name string) error {
		switch {
		case path.Base(name) != scratch.Name:
		case d.failing.Load() == op:
			return syscall.ENOSPC
		case op == vfs.OpCreate:
			d.created.Add(1)
		case op == vfs.OpClose:
			d.closed.Add(1)
		}
		return nil
	}
}

// TestPageLargerThanMemory reads such pages from one replica and from two.
func TestPageLargerThanMemory(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		var disk scratchDisk
		s := openShelf(t, 2, smallNode, "", disk.watch)
		s.insert(0, 0, largeRows, rowBytes)
		s.read(s.full, queries[0], selectAll, largeRows, wire.QueryParams{Consistency: cql.One, PageSize: 10})
		if n := disk.created.Load(); n > 0 {
			t.Errorf("pages that fit into memory have used %d files", n)
		}
		for i, level := range []cql.Consistency{cql.One, cql.All} {
			q, p := queries[i], wire.QueryParams{Consistency: level, PageSize: largeRows - 1}
			if s.read(s.full, q, "SELECT "+q.text, largeRows, p) > 0 {
				t.Errorf("a page is not full at %v", level)
			}
		}
		res, err := send(s.full, selectAll, wire.QueryParams{Consistency: cql.One})
		s.must(err)
		if len(res.Rows) != largeRows || !bytes.Equal(res.Rows[largeRows-1][2], make([]byte, rowBytes)) {
			t.Errorf("a result without paging has %d rows, or wrong values", len(res.Rows))
		}
		harness.Await(t, "the files are closed", func() bool { return disk.closed.Load() == disk.created.Load() })
	})
}

// TestPageThatCannotFit asks for a page that is larger than the node's memory for requests, and that cannot go to the disk either.
func TestPageThatCannotFit(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		var disk scratchDisk
		s := openShelf(t, 1, smallNode, "", disk.watch)
		s.insert(0, 0, largeRows, rowBytes)
		p := wire.QueryParams{Consistency: cql.One, PageSize: 5000}
		shell, err := s.Dial(0, client.Options{Driver: "Helenus cqlsh"})
		s.must(err)
		if _, err := send(shell, selectAll, p); !ram.IsShortage(err) {
			t.Errorf("the shell is not told to shrink its page: %v", err)
		}

		disk.failing.Store(vfs.OpWrite)
		if _, err := send(s.full, selectAll, p); errorWith(err, cql.CodeOverloaded) == nil || !strings.Contains(err.Error(), "smaller page size") {
			t.Errorf("on a disk that fills up, the error is %v", err)
		}
		harness.Await(t, "the file is closed", func() bool { return disk.closed.Load() == 1 })

		disk.failing.Store(vfs.OpCreate)
		if _, err := send(s.full, selectAll, p); errorWith(err, cql.CodeInvalid) == nil || !strings.Contains(err.Error(), "The page size is 5000") {
			t.Errorf("without a file, the error is %v", err)
		}
		s.read(s.short, queries[0], selectAll, largeRows, p)
		p.PageSize = largeRows / 3
		if s.read(s.full, queries[0], selectAll, largeRows, p) > 0 {
			t.Error("a page that fits into memory is not full")
		}
	})
}
