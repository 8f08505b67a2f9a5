package coordinator

import (
	"errors"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/unsynced"
)

var errSyncLate = errors.New("the sync of the commit log is late")

// AwaitSync waits for the sync of a write on this node, for at most the timeout of writes. It returns the client's error. The sync may be nil.
func (c *Coordinator) AwaitSync(s unsynced.Sync, cl cql.Consistency, t cql.WriteType) error {
	err := c.awaitSync(s, c.timeouts.Load().Write)
	if errors.Is(err, errSyncLate) {
		return (&Acks{Consistency: cl, Need: 1}).WriteTimeout(t)
	}
	return c.WriteError(err, cl, t)
}

// AwaitSyncOfRead is AwaitSync for a read that must not return what a power cut could take back.
func (c *Coordinator) AwaitSyncOfRead(s unsynced.Sync, cl cql.Consistency) error {
	switch err := c.awaitSync(s, c.timeouts.Load().Read); {
	case errors.Is(err, errSyncLate):
		return (&Acks{Consistency: cl, Need: 1}).ReadTimeout(false)
	case err != nil:
		return c.ReadError(err, cl)
	}
	return nil
}

func (c *Coordinator) awaitSync(s unsynced.Sync, limit time.Duration) error {
	if s == nil {
		return nil
	}
	ended := make(chan error, 2)
	s.Then(func(err error) { ended <- err })
	if len(ended) == 0 {
		defer c.clock.AfterFunc(limit, func() { ended <- errSyncLate })()
	}
	return <-ended
}

// awaitsSync reports whether this node syncs its commit log before it answers a step of a logged batch or of Paxos. Such a step never runs
// inline, so it has its usual timeout on any disk.
func (c *Coordinator) awaitsSync(v messaging.Verb) bool {
	steps := []messaging.Verb{messaging.BatchStore, messaging.PaxosPrepare, messaging.PaxosRead, messaging.PaxosPropose, messaging.PaxosCommit}
	return c.syncsWrites && slices.Contains(steps, v)
}
