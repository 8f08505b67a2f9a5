// Package migrationbar refuses the writes, imports, truncations and schema changes that a live migration would miss or undo.
package migrationbar

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
)

// Options name what a Bar needs.
type Options struct {
	Cluster *ringview.View
}

// New returns a Bar that blocks nothing.
func New(o Options) *Bar {
	return &Bar{opts: needs.All(o)}
}

// Bar keeps imports and writes from running while a migration of their keyspace begins.
type Bar struct {
	opts Options
	// This flag is set while some keyspaces may be blocked. As long as it is not set, writes do not lock the mutex.
	bars atomic.Bool
	mu   sync.Mutex // guards the rest
	// This list holds the keyspace of each import or restore that is in progress.
	running []string
	// barred lists the blocked keyspaces.
	barred []string
	// until is when the block expires.
	until time.Time
}

// Bar blocks the given keyspaces for the duration d, and lifts the previous block. It fails if an import is running in one of them.
func (g *Bar) Bar(keyspaces []string, d time.Duration) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if i := slices.IndexFunc(keyspaces, func(name string) bool { return slices.Contains(g.running, name) }); i >= 0 {
		return fmt.Errorf("an import or a restore is running in %s, and the migration would undo it", keyspaces[i])
	}
	g.barred, g.until = keyspaces, time.Now().Add(d)
	g.bars.Store(len(keyspaces) > 0)
	return nil
}

// checkLocked returns an error if Port.Bar currently blocks a keyspace.
func (g *Bar) checkLocked(keyspace string) error {
	if left := time.Until(g.until); left > 0 && slices.Contains(g.barred, keyspace) {
		return fmt.Errorf("%s is about to be migrated. If helenus migrate mirror has failed, try again in %v", keyspace, left.Round(time.Second))
	}
	return nil
}

// CheckUnbarred refuses writes to a keyspace that is about to be migrated, because they would not be mirrored to the origin cluster yet.
// The caller must already have registered the write as running, with Coordinator.Depart. Port.Bar then waits for any write that
// has passed this check.
func (g *Bar) CheckUnbarred(ms []request.Mutation) error {
	if !g.bars.Load() {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	// The block has expired without being lifted.
	if time.Now().After(g.until) {
		g.bars.Store(false)
	}
	for i := range ms {
		if err := g.checkLocked(ms[i].Table.Keyspace); err != nil && !g.opts.Cluster.Metadata().Migration.Moves(ms[i].Table.Keyspace) {
			return cql.Invalidf("Keyspace %v", err)
		}
	}
	return nil
}

// BeginImport returns an error if a keyspace is being migrated, or is about to be. Otherwise it returns a function that the caller must
// call after the import. No migration of the keyspace can begin before that call.
func (g *Bar) BeginImport(keyspace string) (end func(), err error) {
	return g.BeginRestore(keyspace, schema.UUID{}, "")
}

// BeginRestore returns an error if a keyspace is being migrated, or is about to be. The exception is the migration's own restore job,
// which loads a table's snapshots from the origin cluster. If BeginRestore succeeds, no migration of the keyspace can begin until the
// caller calls the returned function.
func (g *Bar) BeginRestore(keyspace string, table schema.UUID, job string) (end func(), err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if s := g.opts.Cluster.Metadata(); !s.Migration.Receives(table, job) {
		if err := RefuseImport(s, keyspace); err != nil {
			return nil, err
		}
		if err := g.checkLocked(keyspace); err != nil {
			return nil, operations.Refused("Keyspace %v", err)
		}
	}
	g.running = append(g.running, keyspace)
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		i := slices.Index(g.running, keyspace)
		g.running = slices.Delete(g.running, i, i+1)
	}, nil
}
