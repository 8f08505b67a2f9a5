package refillpart

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/storage"
)

// Salvager replaces the damaged SSTables of a node. It records the token ranges in which rows were lost, which are called gaps.
//
// A node without peers cannot fetch lost rows from elsewhere, and its damaged files hold up no other node. So such a node keeps an SSTable
// with damaged rows until the operator runs nodetool scrub.
type Salvager struct {
	opts  SalvagerOptions
	found chan struct{} // capacity 1
	// scrubbed has the ids of the tables that an operator is scrubbing. A salvage would stop that scrub, which replaces the same files.
	scrubbed sync.Map
}

// Damaged implements storage.Options.Damaged.
func (s *Salvager) Damaged(err error) {
	if s.opts.Cluster.HasPeers() {
		s.opts.Log.ErrorContext(event.Begins(event.SSTables, err), "An SSTable is damaged", slog.Any("reason", err))
	} else {
		s.opts.Log.ErrorContext(event.Begins(event.SSTables, err), "An SSTable is damaged, and reads of that part fail. Restore it from a backup, or give that part up with nodetool scrub",
			slog.Any("reason", err))
	}
	wake.Up(s.found)
}

// recall takes up the damage that the node has found before its restart.
func (s *Salvager) recall(e *storage.Engine) {
	if !e.RecallDamage() {
		return
	}
	if names := sortedNames(e.Damaged()); len(names) > 0 {
		s.Damaged(fmt.Errorf("an earlier run has found damage in %s", strings.Join(names, ", ")))
	}
	wake.Up(s.found) // an outdated record must go too
}

// run replaces damaged SSTables whenever one is found, and retries after failures, until ctx ends.
func (s *Salvager) run(ctx context.Context, e *storage.Engine) {
	var again <-chan time.Time
	// The flag "hopeless" is set when the remaining damaged SSTables cannot be replaced without losing rows. A node without peers then
	// makes no further attempt until it finds new damage.
	hopeless := false
	pause := backoff.Pause{First: 100 * time.Millisecond, Most: 5 * time.Second}
	for {
		select {
		case <-s.found:
			hopeless = false
		case <-again:
		case <-ctx.Done():
			return
		}
		_ = e.SaveDamage() // the next round tries again
		if s.opts.Cluster.HasPeers() || !hopeless {
			err := s.Salvage(ctx, e)
			if hopeless = err == nil; err != nil && ctx.Err() == nil {
				s.opts.Log.Warn("A damaged SSTable is not replaced yet; the node tries again", slog.Any("reason", err))
			}
		}
		if len(e.Damaged()) == 0 {
			_ = e.SaveDamage() // a record of SSTables that are gone does no harm
			event.Event{Kind: event.Well, Subject: event.SSTables, Text: "No damaged SSTable is left"}.Note(s.opts.Log)
			again = nil
			pause.Reset()
		} else {
			again = time.After(pause.Next())
		}
	}
}

// Salvage replaces the damaged SSTables by their readable parts. A node without peers accepts a loss of rows only in the keyspace
// "system".
func (s *Salvager) Salvage(ctx context.Context, e *storage.Engine) (err error) {
	for _, t := range e.Damaged() {
		if _, busy := s.scrubbed.Load(t.ID); busy {
			continue
		}
		if !s.opts.Cluster.HasPeers() && t.Keyspace != "system" {
			if lossless, failed := e.Compactions().Lossless(ctx, t.ID); !lossless {
				err = errors.Join(err, failed)
				continue
			}
		}
		failed := e.Salvage(ctx, t.ID)
		if err = errors.Join(err, localdata.UnlessDropped(failed)); failed == nil && !s.opts.Cluster.HasPeers() && t.Keyspace != "system" {
			s.opts.Log.Info("The damaged SSTable is replaced, and no row is lost", slog.String("table", t.Keyspace+"."+t.Name))
		}
	}
	return err
}

// Losing implements storage.Hooks.Losing.
func (s *Salvager) Losing(t *schema.Table, l storage.Loss) error {
	if !s.opts.Cluster.HasPeers() {
		return nil
	}
	// Normally, reads of a lost range keep failing even if no other replica has its rows (see Gap.Held). The loss of a disk is an
	// exception. The operator has allowed the node to go on without a failed disk, and so wants it to keep serving.
	held := !l.DiskLost && t.Keyspace != "system"
	return s.opts.Gaps.Lose(refill.Gap{Table: t.ID, Ranges: token.Union(s.opts.Partitioner, l.Ranges...), Since: l.Since, Held: held, Discards: true})
}

// Alone returns the ranges of a table that no other node has. A node that an operator has declared dead does not count.
func (s *Salvager) Alone(t *schema.Table) token.Ranges {
	p := s.opts.Cluster.PlacementOf(t)
	if p == nil {
		return nil
	}
	state := s.opts.Cluster.Metadata()
	return p.Ranges(s.opts.Partitioner, func(replicas []*ring.Node) bool {
		return ring.Has(replicas, s.opts.Self.ID) &&
			sliceutil.All(replicas, func(n *ring.Node) bool { return n.ID == s.opts.Self.ID || state.IsLost(n.ID) })
	})
}

// Replicated implements storage.Hooks.Replicated. Tables of the keyspace "system" count as replicated, because a node with peers can
// learn their content again or do without it.
func (s *Salvager) Replicated(t *schema.Table) bool {
	return s.opts.Cluster.HasPeers() && (t.Keyspace == "system" || len(s.Alone(t)) == 0)
}

// GiveUp accepts the loss of a table's rows in the ranges that no other node has, so that reads of those ranges work again.
func (s *Salvager) GiveUp(t *schema.Table) error { return s.opts.Gaps.GiveUp(t.ID, s.Alone(t)) }

// LeaveAlone keeps the salvager away from a table that an operator is scrubbing, until the returned function is called.
func (s *Salvager) LeaveAlone(t *schema.Table) (end func()) {
	s.scrubbed.Store(t.ID, nil)
	return func() { s.scrubbed.Delete(t.ID) }
}
