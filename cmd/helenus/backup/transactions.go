package backup

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

var errNotHeld = errors.New("transactions could not be held for the snapshot")

// betweenTransactions pauses transactions while it calls the callback "snapshot", so that the backup contains each transaction completely
// or not at all. The parameter "try" numbers the attempts from 0. Each attempt may pause transactions twice as long as the previous one.
// If a node is down, transactions are not paused, and a warning is printed.
func (c *Cluster) betweenTransactions(ctx context.Context, m *Manifest, try int, report *Report, snapshot func() error) error {
	s, err := decodeSchema(m.Schema)
	if err != nil {
		return err
	}
	needed := false
	for _, t := range s.ByID.All() {
		needed = needed || t.Transactional() && slices.Contains(m.Keyspaces, t.Keyspace)
	}
	if needed && !c.hasAll() && try == 0 {
		report.printf("Warning: a node is down, so the backup may hold parts of the transactions that are under way")
	}
	if !needed || !c.hasAll() {
		return snapshot()
	}
	// Flush now, so that little is left to flush while transactions are paused for the snapshot.
	for _, name := range m.Keyspaces {
		if err := c.each(func(_ int, n *node) error {
			return n.Call(ctx, admin.FlushVerb.Name, operations.Names{Keyspace: name}, nil)
		}); err != nil {
			return err
		}
	}
	id := rand.Uint64() | 1
	hold := func(ctx context.Context, seconds int) error {
		if err := c.nodes[0].Call(ctx, admin.HoldTransactionsVerb.Name, operations.Hold{ID: id, Seconds: seconds}, nil); err != nil {
			return fmt.Errorf("%w: %w", errNotHeld, err)
		}
		return nil
	}
	if err = hold(ctx, admin.MaxHoldSeconds>>(snapshotTries-1-try)); err == nil {
		err = snapshot()
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), askTime)
	defer cancel()
	if released := hold(ctx, 0); err == nil {
		return released
	}
	return err
}
