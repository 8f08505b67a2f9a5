// Package schemachange proposes changes of the schema to the metadata log, and builds the indexes that they add.
package schemachange

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/peers/health"
	"github.com/helenusdb/helenus/cluster/peers/health/healthpart"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/migrationbar"
	"github.com/helenusdb/helenus/cluster/requests/transaction"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/format"
)

// Options name what a Changer needs.
type Options struct {
	Life        *lifetime.Lifetime
	Cluster     *ringview.View
	Meta        *metadata.Service
	Clock       *clock.Clock
	UUIDs       *clock.UUIDs
	Engine      *storage.Engine
	Coordinator *coordinator.Coordinator
	Settings    *tuning.Store
	Monitor     *health.Monitor `nil:"on a standalone node"`

	Health *healthpart.Service
	Modes  *transaction.Modes

	// These values come from node.Options, which describes them.
	SweepWindow   int64
	TableDefaults schema.Defaults
}

// New returns a node's Changer.
func New(o Options) *Changer {
	return &Changer{opts: needs.All(o)}
}

// sickPeerTime is how long a change waits for a peer that cannot apply it. In that time the peer finds that it lacks the change.
const sickPeerTime = 300 * time.Millisecond

// Changer proposes changes of the schema, and builds the indexes that they add.
type Changer struct {
	opts Options
	// indexes holds the index builds that no statement has waited for yet. It is a set, whose keys have the type *indexBuild.
	indexes sync.Map
}

// ApplySchema changes the schema. The callback "make" computes the change from the current snapshot, and is called again if another change
// commits first. When ApplySchema returns, the change is visible on this node. The change is also visible on all other nodes that are up,
// unless the result has a warning that says otherwise.
func (ss *Changer) ApplySchema(ctx context.Context, make func(*schema.Snapshot, *schema.Env) (schema.Result, error)) (schema.Result, error) {
	if err := ss.opts.Health.SchemaRefusal(); err != nil {
		return schema.Result{}, err
	}
	var changing *schema.Table
	res, err := ss.Propose(ctx, func(s *schema.Snapshot, env *schema.Env) (schema.Result, error) {
		res, err := make(s, env)
		changing = changingTable(s, res.Change)
		return res, err
	})
	if err == nil && changing != nil {
		res.Warnings = append(res.Warnings, ss.awaitMode(ctx, changing)...)
	}
	return res, err
}

// Propose makes a schema change through the metadata log, as ApplySchema describes. Unlike ApplySchema, it does not wait for a change of a
// table's transactional_mode to finish.
func (ss *Changer) Propose(ctx context.Context, make func(*schema.Snapshot, *schema.Env) (schema.Result, error)) (schema.Result, error) {
	return ss.propose(ctx, make, false)
}

// ResizeAuth is Propose for a change by which a node adapts system_auth to the size of the ring. AuthFollowsRing stays as it is.
func (ss *Changer) ResizeAuth(ctx context.Context, make func(*schema.Snapshot, *schema.Env) (schema.Result, error)) (schema.Result, error) {
	if err := ss.opts.Health.SchemaRefusal(); err != nil {
		return schema.Result{}, err
	}
	return ss.propose(ctx, make, true)
}

// AuthFollowsRing returns metadata.State.AuthFollowsRing.
func (ss *Changer) AuthFollowsRing() bool { return ss.opts.Cluster.Metadata().AuthFollowsRing }

func (ss *Changer) propose(ctx context.Context, make func(*schema.Snapshot, *schema.Env) (schema.Result, error), automatic bool) (schema.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, ringview.ChangeTimeout)
	defer cancel()
	moving := false
	for {
		old := ss.opts.Cluster.State()
		env, fresh := ss.schemaEnv(old), schema.UUID{}
		env.NewID = func() schema.UUID {
			fresh = ss.opts.UUIDs.Next()
			return fresh
		}
		res, err := make(old.Snapshot, env)
		if err != nil || res.NoOp {
			return res, err
		}
		if err := cmp.Or(schema.CheckStorable(old.Snapshot, res.Change), migrationbar.CheckChangeWhileMigrating(old.Meta, res.Events)); err != nil {
			return schema.Result{}, err
		}
		if err := old.Meta.CheckFeeds(res.Change); err != nil {
			return schema.Result{}, cql.Invalidf("%v", err)
		}
		if ss.opts.Cluster.HasTransactions() {
			if err := ss.checkClosing(old.Meta, res.Change); err != nil {
				return schema.Result{}, err
			}
			if tables := ss.opts.Modes.ToClose(old.Snapshot, res.Events); tables != nil {
				if err := ss.turnOff(ctx, tables); err != nil {
					return schema.Result{}, err
				}
				continue
			}
		}
		step, err := ss.opts.Meta.StepTo(ctx, format.Version(schema.FormatOf(res.Change)))
		if err != nil {
			return schema.Result{}, cql.Invalidf("All nodes must know this kind of schema before it is first used, but %v", err)
		}
		plan := ss.planReplication(old.Meta, res.Change)
		res.Warnings = append(res.Warnings, plan.warnings...)
		c := &metadata.Command{ID: ss.opts.UUIDs.Next(), Schema: &metadata.SchemaChange{
			Base: old.Snapshot.Epoch, Change: schema.AppendChange(nil, res.Change), Events: res.Events, Step: step, Automatic: automatic,
		}, Spread: plan.spread && ss.opts.Cluster.HasPeers()} // a single node has nothing to copy, and may have no mover
		if put, ok := res.Change.(*schema.PutTable); ok && old.Snapshot.ByID.At(put.Table.ID) == nil && put.Table.ID != fresh {
			c.Schema.Reuses = &put.Table.ID
		}
		if err := ss.opts.Meta.Stalled(); err != nil {
			return schema.Result{}, ringview.StalledError("The schema change was not made", err)
		}
		o, err := ss.opts.Meta.Propose(ctx, c)
		switch stalled := ss.opts.Meta.Stalled(); {
		case err != nil && stalled != nil:
			return schema.Result{}, cql.Serverf("The schema change was not decided, because this node cannot write to its disk (%v). It may still be "+
				"made when the node can", stalled)
		case err != nil && moving:
			return schema.Result{}, cql.Configf("%v", metadata.ErrMoving)
		case errors.Is(err, metadata.ErrNotApplied) && (o.Stale || o.Refused != ""):
			return schema.Result{}, cql.Serverf("The schema change was not made, because %v. Try again", metadata.ErrNotApplied)
		case errors.Is(err, metadata.ErrNotApplied):
			return schema.Result{}, cql.Serverf("The schema change was decided, but is not in force here yet, because %v", metadata.ErrNotApplied)
		case err != nil:
			return schema.Result{}, cql.Serverf("The schema change was not decided: no majority of the nodes that keep the cluster's metadata answered "+
				"in time. It may still be made. %s", metadata.RecoverAdvice)
		case o.Stale:
			moving = messaging.Moving.In(o.Refused)
			_ = backoff.Sleep(ctx, rand.N(ringview.ChangeAgain))
			continue
		case o.Refused != "":
			return schema.Result{}, cql.Serverf("%s", o.Refused)
		}
		res.Warnings = append(res.Warnings, ss.AwaitPeers(o.Epoch)...)
		ss.updateReturning(ctx, plan.returning)
		return res, ss.awaitIndexes(ctx)
	}
}

// AwaitPeers waits until all live peers have applied the metadata up to epoch. If some are late, it returns a warning that names them.
func (ss *Changer) AwaitPeers(epoch uint64) (warnings []string) {
	var skipped []netip.AddrPort
	begun := time.Now()
	awaited := func(a netip.AddrPort) bool {
		if slices.Contains(ss.opts.Monitor.Verdict().Skipped, a) && time.Since(begun) >= sickPeerTime {
			skipped = append(skipped, a)
			return false
		}
		return slices.Contains(ss.opts.Cluster.LivePeers(), a)
	}
	late := ss.opts.Meta.Await(epoch, ss.opts.Cluster.LivePeers(), ss.opts.Coordinator.Timeouts().Misc, awaited)
	if len(ss.opts.Monitor.Verdict().Skipped) > 0 { // a peer that seems down may still serve clients
		_ = backoff.Sleep(ss.opts.Life, sickPeerTime-time.Since(begun))
	}
	if late = append(late, skipped...); len(late) > 0 {
		return []string{fmt.Sprintf("The schema change is made, but was not seen by %v yet", late)}
	}
	return nil
}

// schemaEnv returns the inputs of schema statements other than the schema itself.
func (ss *Changer) schemaEnv(s *ringview.State) *schema.Env {
	env := &schema.Env{DataCenters: map[string]int{}, DefaultKeyspaceRF: ss.opts.Settings.Get(tuning.DefaultKeyspaceRF), NewID: ss.opts.UUIDs.Next, Now: ss.opts.Clock.Timestamp()}
	fixed := ss.opts.Settings.AtStart()
	env.Defaults, env.Views, env.DefaultIndex = ss.opts.TableDefaults, fixed.On(tuning.MaterializedViews), fixed.Word(tuning.DefaultIndex)
	for _, x := range s.Topology.Nodes() {
		env.DataCenters[x.DC]++
	}
	return env
}

// indexBuild tracks the initial build of an index.
type indexBuild struct {
	name string
	done chan struct{}
	err  error
}

// BuildIndexes compares two schemas, and starts to build the indexes that the newer schema has added.
func (ss *Changer) BuildIndexes(old, next *schema.Snapshot) {
	for was, t := range next.ByID.Diff(old.ByID) {
		if was == nil || t == nil {
			continue
		}
		for _, x := range t.Indexes {
			// The indexes are compared by their definitions, and not only by their names. This node may have skipped some schema changes,
			// and those may have dropped an index and created a different one with the same name.
			if o := was.Index(x.Name); o == nil || !o.SameEntries(x) {
				b := &indexBuild{name: x.Name, done: make(chan struct{})}
				ss.indexes.Store(b, nil)
				ss.opts.Life.Go(func() {
					defer close(b.done)
					b.err = localdata.UnlessDropped(ss.opts.Engine.BuildIndex(ss.opts.Life, t.ID, x.Name))
				})
			}
		}
	}
}

// awaitIndexes waits for the running index builds.
func (ss *Changer) awaitIndexes(ctx context.Context) error {
	var failed []string
	ss.indexes.Range(func(k, _ any) bool {
		b := k.(*indexBuild)
		select {
		case <-b.done:
			ss.indexes.Delete(b)
			if b.err != nil {
				failed = append(failed, fmt.Sprintf("build index %s: %v", b.name, b.err))
			}
		case <-ss.opts.Life.Done():
		}
		return true
	})
	if len(failed) > 0 {
		return cql.Serverf("%s", strings.Join(failed, "; "))
	}
	return nil
}

// KeyspaceRF returns the value of default_keyspace_rf that schema statements use.
func (ss *Changer) KeyspaceRF() int { return ss.opts.Settings.Get(tuning.DefaultKeyspaceRF) }

// CreateMissing implements admin.Archiver.
func (ss *Changer) CreateMissing(ctx context.Context, c schema.Change) error {
	_, err := ss.ApplySchema(ctx, func(s *schema.Snapshot, env *schema.Env) (schema.Result, error) {
		e := schema.Event{Change: "CREATED"}
		var exists bool
		var err error
		switch c := c.(type) {
		case *schema.PutKeyspace:
			e.Target, e.Keyspace, exists = "KEYSPACE", c.Name, s.Keyspaces.At(c.Name) != nil
			_, err = ring.ParseStrategy(c.Replication)
		case *schema.PutType:
			k := s.Keyspaces.At(c.Type.Keyspace)
			e.Target, e.Keyspace, e.Name, exists = "TYPE", c.Type.Keyspace, c.Type.Name, k != nil && k.Types[c.Type.Name] != nil
		case *schema.PutTable:
			t := c.Table
			e.Target, e.Keyspace, e.Name, exists = "TABLE", t.Keyspace, t.Name, s.Table(t.Keyspace, t.Name) != nil
			err = checkNewTable(s, env, t)
		case *schema.PutFunction:
			f := c.Function
			e, exists = f.Event("CREATED"), s.Keyspaces.At(f.Keyspace).Function(f.Name, f.Args) != nil
		case *schema.PutNote:
			k := s.Keyspaces.At(c.Keyspace)
			e, exists = c.Event(), k != nil && k.Notes[c.Of] != schema.Note{}
		default:
			err = operations.Argument("the change creates nothing")
		}
		switch {
		case exists:
			return schema.Result{NoOp: true}, nil
		case err == nil && (schema.IsSystem(e.Keyspace) || !plainName(e.Keyspace)):
			err = operations.Argument("nothing can be created in keyspace %q", e.Keyspace)
		}
		return schema.Result{Change: c, Events: []schema.Event{e}}, err
	})
	return err
}

// plainName reports whether CQL allows the given name for a keyspace, table or index. The check matters because folders are named after
// these objects.
func plainName(name string) bool {
	return name != "" && !strings.ContainsFunc(name, func(r rune) bool {
		return r > unicode.MaxASCII || r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r)
	})
}

func checkNewTable(s *schema.Snapshot, env *schema.Env, t *schema.Table) error {
	switch other := s.ByID.At(t.ID); {
	case !plainName(t.Name) || slices.ContainsFunc(t.Indexes, func(x *schema.Index) bool { return !plainName(x.Name) }):
		return operations.Argument("table %q or one of its indexes has an invalid name", t.Name)
	case other != nil:
		return operations.Refused("%s.%s has the id of %s.%s", t.Keyspace, t.Name, other.Keyspace, other.Name)
	case t.View != nil && !env.Views:
		return operations.Refused("%s.%s is a materialized view: set materialized_views_enabled", t.Keyspace, t.Name)
	case t.View != nil && s.ByID.At(t.View.Base) == nil:
		return operations.Refused("the base table of %s.%s does not exist", t.Keyspace, t.Name)
	}
	return nil
}
