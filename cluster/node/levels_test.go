package node

import (
	"context"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/access"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// watchedRoles counts the reads of a node, and fails those of the table whose name is in the field "down".
type watchedRoles struct {
	exec.Writer
	reads atomic.Int64
	down  atomic.Value
}

func (w *watchedRoles) Read(ctx context.Context, rd *request.Read, cl cql.Consistency) (row.Iterator, error) {
	if w.reads.Add(1); w.down.Load() == rd.Table.Name {
		return nil, cql.Serverf("the table is down")
	}
	return w.Writer.Read(ctx, rd, cl)
}

// TestAdmitReturnsLevel changes levels through one manager. A second manager has its own caches, as another node has.
func TestAdmitReturnsLevel(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		n := openRing(t, 1)[0]
		w := &watchedRoles{Writer: n.Backend()}
		o := access.Options{Backend: w, Partitioner: n.Partitioner(), Datacenters: n.view.Datacenters}
		here, there := access.New(o), access.New(o)
		if err := here.PutRole(t.Context(), "root", "root", true, true); err != nil {
			t.Fatal(err)
		}
		run := func(texts ...string) {
			t.Helper()
			for _, text := range texts {
				p, err := parser.Parse(text)
				if err == nil {
					_, err = here.Run(t.Context(), "root", &planner.AccessPlan{Statement: p.Statement}, nil)
				}
				if err != nil {
					t.Fatal(text, err)
				}
			}
		}
		admits := func(m *access.Manager, want auth.Level, reads int64) {
			t.Helper()
			w.reads.Store(0)
			if got, err := m.Admit(t.Context(), "ann", netip.Addr{}); err != nil || got != want || w.reads.Load() != reads {
				t.Errorf("%v, %v after %d reads; want %v after %d", got, err, w.reads.Load(), want, reads)
			}
		}
		run("CREATE ROLE ann WITH LOGIN = true", "CREATE ROLE team", "GRANT team TO ann", "CREATE SERVICE LEVEL a WITH shares = 200 AND timeout = 3s")
		admits(here, auth.Level{}, 2)
		admits(there, auth.Level{}, 2)

		run("ATTACH SERVICE LEVEL a TO team")
		level, validity := auth.Level{Shares: 200, Timeout: 3 * time.Second}, there.Policy(auth.RolesCache).Validity
		admits(here, level, 3)
		admits(there, auth.Level{}, 0)
		time.Sleep(validity)
		admits(there, level, 3)
		ctx, user := t.Context(), "ann"
		if n := testing.AllocsPerRun(10000, func() { there.Admit(ctx, user, netip.Addr{}) }); n > 0 {
			t.Errorf("a cached level costs %v allocations", n)
		}
		o.Settings = auth.DefaultSettings()
		o.Authorize, o.CheckDatacenters = true, true
		admits(access.New(o), level, 4)

		w.down.Store("network_permissions")
		time.Sleep(validity)
		admits(there, level, 3)
		w.down.Store("roles")
		time.Sleep(validity)
		admits(there, level, 1)
		admits(there, level, 0)
		w.down.Store("")
		run("DROP SERVICE LEVEL a")
		admits(here, auth.Level{}, 2)
		time.Sleep(5 * time.Second)
		admits(there, auth.Level{}, 2)
	})
}
