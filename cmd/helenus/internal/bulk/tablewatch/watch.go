// Package tablewatch notices that a table was truncated or dropped. Neither statement leaves tombstones, so a write with an older timestamp
// would bring rows back. It works on any CQL server.
package tablewatch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
)

// ErrEmptied is wrapped by the errors that report a TRUNCATE or a DROP.
var ErrEmptied = errors.New("while the command ran")

// ErrTruncated is wrapped by those that report a TRUNCATE.
var ErrTruncated = fmt.Errorf("was truncated %w", ErrEmptied)

// Table identifies a table.
type Table struct {
	Keyspace, Name string
	ID             []byte
}

// Watch watches a table during one run of a command. It is safe for concurrent use.
type Watch struct {
	table Table
	// Truncated is the time of the last TRUNCATE before the run in microseconds, or 0.
	Truncated int64
	// since is the time after which a TRUNCATE counts as one during the run.
	since   int64
	emptied atomic.Pointer[error]
}

const (
	truncationsQuery = "SELECT truncated_at FROM system.local WHERE key = 'local'"
	// otherNodeTimeout limits the wait for each further node, whose address the client may be unable to reach.
	otherNodeTimeout = 3 * time.Second
	// clockLag is how far the clock of a node may be behind that of the session's node.
	clockLag = time.Second
)

// Begin starts to watch a table at the server's time "now", in microseconds. A node of Cassandra has no record of a TRUNCATE from before it
// joined, so Begin also asks the given targets and all peers of the session's node, as far as they answer.
func Begin(ctx context.Context, session *remote.Session, targets []remote.Target, t Table, now int64) (*Watch, error) {
	own, err := t.askNode(ctx, session)
	if err != nil {
		return nil, err
	}
	others := otherNodes(ctx, session, targets)
	times := make([]int64, len(others))
	var asking sync.WaitGroup
	for i, target := range others {
		asking.Go(func() { times[i] = t.askOtherNode(ctx, target) })
	}
	asking.Wait()
	last := slices.Max(append(times, own))
	return &Watch{table: t, Truncated: last, since: max(last, now-clockLag.Microseconds())}, ctx.Err()
}

// otherNodes returns the targets and the peers, without the session's node.
func otherNodes(ctx context.Context, session *remote.Session, targets []remote.Target) (others []remote.Target) {
	targets = slices.Clone(targets)
	peers, _ := session.Lookup(ctx, "SELECT native_address, native_port FROM system.peers_v2") // old and hosted servers lack the table
	for _, peer := range peers {
		if peer[0] != nil && len(peer[1]) == 4 {
			targets = append(targets, remote.Target{Host: net.IP(peer[0]).String(), Port: fmt.Sprint(types.Int32(peer[1])), Client: session.Target.Client})
		}
	}
	known := map[string]bool{session.Target.Address(): true}
	for _, t := range targets {
		if !known[t.Address()] {
			known[t.Address()] = true
			others = append(others, t)
		}
	}
	return others
}

// askOtherNode returns 0 if the node does not answer. The commands must work while a node is down.
func (t Table) askOtherNode(ctx context.Context, target remote.Target) int64 {
	target.Client.Timeout, target.RequestTimeout = otherNodeTimeout, otherNodeTimeout
	session, err := remote.Open(ctx, target, "")
	if err != nil {
		return 0
	}
	defer session.Close()
	truncated, _ := t.askNode(ctx, session)
	return truncated
}

func (t Table) askNode(ctx context.Context, session *remote.Session) (truncated int64, err error) {
	rows, err := session.Lookup(ctx, truncationsQuery)
	if err != nil {
		return 0, err
	}
	return t.truncationIn(rows)
}

// truncationIn returns the table's time in the result of truncationsQuery, in microseconds, or 0.
func (t Table) truncationIn(rows [][][]byte) (int64, error) {
	if len(rows) == 0 || len(rows[0]) == 0 || rows[0][0] == nil {
		return 0, nil
	}
	parts, err := types.AllElements(rows[0][0], 2)
	if err != nil {
		return 0, err
	}
	for entry := range slices.Chunk(parts, 2) {
		const timeAt = 12 // a position in the commit log comes first
		if bytes.Equal(entry[0], t.ID) && len(entry[1]) >= timeAt+8 {
			return types.Int64(entry[1][timeAt:]) * 1000, nil
		}
	}
	return 0, nil
}

// Guard returns targets whose connections Helenus keeps from writing once the table is truncated or dropped. Other servers do not.
func (w *Watch) Guard(targets []remote.Target) []remote.Target {
	guard := &cql.TableGuard{Since: w.since / 1000}
	copy(guard.Table[:], w.table.ID)
	guarded := slices.Clone(targets)
	for i := range guarded {
		guarded[i].Client.TableGuard = guard
	}
	return guarded
}

// Check returns an error that wraps ErrEmptied if the table was truncated or dropped since Begin. One node can tell, because all nodes take
// part in both statements. After the first such error, each call returns it without a request, even if its context has ended.
func (w *Watch) Check(ctx context.Context, link *tableio.Link) error {
	var err error
	if w.emptied.Load() == nil {
		err = w.ask(ctx, link)
	}
	if errors.Is(err, ErrEmptied) {
		w.emptied.Store(&err)
	}
	if emptied := w.emptied.Load(); emptied != nil {
		return *emptied
	}
	return err
}

func (w *Watch) ask(ctx context.Context, link *tableio.Link) error {
	t := w.table
	name := []wire.Value{{Bytes: []byte(t.Keyspace)}, {Bytes: []byte(t.Name)}}
	listed, err := link.Execute(ctx, "SELECT id FROM system_schema.tables WHERE keyspace_name = ? AND table_name = ?", name, true)
	if err != nil {
		return err
	}
	if len(listed.Rows) == 0 || !slices.EqualFunc(listed.Rows[0], [][]byte{t.ID}, bytes.Equal) {
		return fmt.Errorf("%s.%s was dropped %w", t.Keyspace, t.Name, ErrEmptied)
	}
	local, err := link.Execute(ctx, truncationsQuery, nil, true)
	if err != nil {
		return err
	}
	truncated, err := t.truncationIn(local.Rows)
	if truncated > w.since {
		return fmt.Errorf("%s.%s %w", t.Keyspace, t.Name, ErrTruncated)
	}
	return err
}
