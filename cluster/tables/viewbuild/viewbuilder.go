// Package viewbuild fills materialized views from a node's rows of their base tables, and records which views are built.
package viewbuild

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/proxy"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/immutable"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Options name what a Builder needs.
type Options struct {
	Life     *lifetime.Lifetime
	Self     *ring.Node
	Cluster  *ringview.View
	Clock    *clock.Clock
	Engine   *storage.Engine
	Settings *tuning.Store

	Proxy       *proxy.Proxy
	ViewRecords *Records

	Log         *slog.Logger
	Partitioner token.Partitioner
}

// New returns a Builder. Call LoadViews before its other methods.
func New(o Options) *Builder {
	vb := &Builder{opts: needs.All(o)}
	vb.slots.resize(o.Settings.Get(tuning.ViewBuilders))
	o.Settings.Watch(tuning.ViewBuilders, vb.slots.resize)
	return vb
}

// RecordsOptions name what the Records need.
type RecordsOptions struct {
	Cluster *ringview.View
	Clock   *clock.Clock
	Engine  *storage.Engine

	Log         *slog.Logger
	Partitioner token.Partitioner
}

// NewRecords returns the Records that are stored in an engine.
func NewRecords(o RecordsOptions) *Records {
	return &Records{opts: needs.All(o), voided: map[schema.UUID]int{}, filling: map[schema.UUID]int{}}
}

// Builder fills new materialized views from this node's rows of their base tables. It stores a record of each finished build in
// system.built_views, under the view's id. A client that reads system.built_views does not get these stored records, but gets rows that
// are generated from them.
type Builder struct {
	opts  Options
	slots slots
	// The field "running" is the number of view builds that are reading their base table, or are waiting for their turn to read it.
	running atomic.Int32

	mu   sync.Mutex             // guards the other maps
	done map[schema.UUID]bool   // false while a view is being filled
	keys map[schema.UUID][]byte // each view's key in system_distributed.view_build_status
	stop map[schema.UUID]context.CancelFunc
	// The field "seen" holds the views of the last schema that the builder has processed. The field is nil until the first schema arrives,
	// and becomes nil again when ForgetViews resets a view.
	seen *immutable.Map[schema.UUID, *schema.Table]
}

// LoadViews reads which views are built.
func (vb *Builder) LoadViews() error {
	vb.done, vb.stop, vb.keys = map[schema.UUID]bool{}, map[schema.UUID]context.CancelFunc{}, map[schema.UUID][]byte{}
	open := request.KeyBound{Open: true}
	t := vb.opts.Cluster.Schema().Table("system", "built_views")
	it, err := vb.opts.Engine.Read(vb.opts.Life, &request.Read{Table: t, Range: request.KeyRange{Start: open, End: open}})
	if err != nil {
		return err
	}
	it = row.LiveFilter(it, t, 0)
	defer it.Close()
	for it.NextPartition() {
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			if id := (schema.UUID{}); len(r.Clustering[0]) == len(id) {
				vb.done[schema.UUID(r.Clustering[0])] = true
			}
		}
	}
	return it.Err()
}

// ForgetViews handles views that were created after the given schema epoch with the id of an earlier view. It marks each such view as not
// built. Call it before the engine gets the new schema, because a restart after that point would no longer notice the reused id.
func (vb *Builder) ForgetViews(s *metadata.State, epoch uint64) {
	vb.mu.Lock()
	defer vb.mu.Unlock()
	vb.opts.ViewRecords.VoidReused(s, epoch, func(id schema.UUID) {
		if stop := vb.stop[id]; stop != nil {
			stop()
		}
		delete(vb.done, id)
		vb.seen = nil
	})
}

// BuildViews builds the views that are not built yet, and forgets dropped views.
func (vb *Builder) BuildViews(s *schema.Snapshot) {
	vb.mu.Lock()
	defer vb.mu.Unlock()
	views := s.Views()
	if vb.seen != nil && *vb.seen == views {
		return
	}
	vb.seen = &views
	for id := range vb.done {
		if t := views.At(id); t != nil { // the id of a dropped view may now belong to an ordinary table
			vb.keys[id] = statusKey(t)
			continue
		}
		// The timestamp is taken now, so that the deletion cannot hide the status of a later view with the same name.
		key, dropped := vb.keys[id], vb.opts.Clock.Timestamp()
		if stop := vb.stop[id]; stop != nil {
			stop()
		}
		delete(vb.done, id)
		delete(vb.keys, id)
		delete(vb.stop, id)
		vb.opts.Life.Go(func() {
			// If a new view has the same id, ForgetViews has already reset the record.
			if vb.opts.Cluster.Schema().Views().At(id) == nil {
				vb.opts.ViewRecords.noteView(id, false)
			}
			if key != nil { // nil if the view was dropped while this node was down
				vb.writeBuildStatus(vb.opts.Life, key, "", dropped)
			}
		})
	}
	for id, t := range views.All() {
		if _, known := vb.done[id]; known {
			continue
		}
		ctx, stop := context.WithCancel(vb.opts.Life)
		vb.done[id], vb.stop[id], vb.keys[id] = false, stop, statusKey(t)
		vb.opts.Life.Go(func() {
			defer stop()
			vb.buildView(ctx, t)
		})
	}
}

// viewRetry is the delay before a view build is retried after a failure, such as a full disk.
const viewRetry = 2 * time.Second

func (vb *Builder) buildView(ctx context.Context, t *schema.Table) {
	log := vb.opts.Log.With(slog.String("view", t.Keyspace+"."+t.Name))
	vb.opts.Log.Info("Starting build of view(" + t.Keyspace + "." + t.Name + ")")
	vb.writeBuildStatus(ctx, statusKey(t), "STARTED", vb.opts.Clock.Timestamp())
	fill := func() error { return vb.FillView(ctx, t) }
	for err, told := vb.opts.ViewRecords.complete(t.ID, fill), false; err != nil; err = vb.opts.ViewRecords.complete(t.ID, fill) {
		if ctx.Err() == nil && !told && localdata.UnlessDropped(err) != nil {
			told = true
			log.Error("Cannot build the materialized view: the node tries again until it succeeds", slog.Any("reason", err))
		}
		if backoff.Sleep(ctx, viewRetry) != nil {
			return
		}
	}
	vb.mu.Lock()
	// If ctx has ended, the view was dropped, and another view may have its id by now.
	if ctx.Err() == nil {
		vb.done[t.ID] = true
		delete(vb.stop, t.ID)
	}
	vb.mu.Unlock()
	vb.writeBuildStatus(ctx, statusKey(t), "SUCCESS", vb.opts.Clock.Timestamp())
	vb.opts.Log.Info("Marking view(" + t.Keyspace + "." + t.Name + ") as built")
}

// FillView derives a view's rows from this node's rows of the base table. If data move between nodes meanwhile, FillView repeats the work
// after the move. That is needed because base rows that arrive by streaming do not update the view. The sending node may not have built
// the view rows for those base rows either.
func (vb *Builder) FillView(ctx context.Context, t *schema.Table) error {
	for {
		before := vb.opts.Cluster.Metadata()
		vb.running.Add(1)
		err := vb.slots.run(ctx, func() error { return vb.opts.Engine.BuildView(ctx, t.ID) })
		if vb.running.Add(-1); err != nil || !vb.opts.Cluster.MovedSince(before) {
			return err
		}
		if err := vb.opts.Cluster.AwaitMetadata(ctx, func(s *metadata.State) bool { return len(s.Moves) == 0 }); err != nil {
			return err
		}
	}
}

// statusKey is the key of a view in system_distributed.view_build_status.
func statusKey(t *schema.Table) []byte {
	return request.JoinKey([][]byte{[]byte(t.Keyspace), []byte(t.Name)})
}

// writeBuildStatus writes this node's build status to system_distributed.view_build_status, with the given write timestamp. For a dropped
// view, the caller passes an empty status, and the row is deleted.
func (vb *Builder) writeBuildStatus(ctx context.Context, key []byte, status string, at int64) {
	to := vb.opts.Cluster.Schema().Table("system_distributed", "view_build_status")
	var b request.Builder
	b.Reset(to, key, vb.opts.Partitioner.Token(key))
	b.Row([][]byte{vb.opts.Self.ID[:]})
	if status == "" {
		b.DeleteRow(row.Deletion{Timestamp: at, Local: at / 1e6})
	} else {
		b.Liveness(row.Liveness{Timestamp: at, Expiry: row.NoLocal})
		b.Cell(row.Cell{Column: to.ByName["status"].ID, Value: []byte(status), Timestamp: at, Local: row.NoLocal})
	}
	if err := vb.opts.Proxy.Write(ctx, []request.Mutation{b.Mutation()}, cql.WriteSimple, cql.One); err != nil && ctx.Err() == nil {
		vb.opts.Log.Warn("Cannot write the build status of a materialized view", slog.Any("reason", err))
	}
}

// RefillViews rebuilds a table's materialized views after an import, whose rows bypass the write path. It looks up the table's current
// views, because a view may have been created and built during the import.
func (vb *Builder) RefillViews(ctx context.Context, t *schema.Table) error {
	for _, id := range vb.opts.Cluster.WithViews(t.ID)[1:] {
		if err := vb.opts.ViewRecords.complete(id, func() error { return vb.opts.Engine.BuildView(ctx, id) }); localdata.UnlessDropped(err) != nil {
			return fmt.Errorf("a materialized view lacks imported rows until the node has rebuilt it: %w", err)
		}
	}
	return nil
}

// ViewBuildStatus implements admin.Maintainer.
func (vb *Builder) ViewBuildStatus(ctx context.Context, keyspace, view string) (map[string]string, error) {
	t := vb.opts.Cluster.Schema().Table("system_distributed", "view_build_status")
	rd := &request.Read{Table: t, Keys: [][]byte{statusKey(&schema.Table{Keyspace: keyspace, Name: view})}, Now: time.Now().Unix()}
	it, err := vb.opts.Proxy.Read(ctx, rd, cql.One)
	if err != nil {
		return nil, err
	}
	defer it.Close()
	byHost, out := map[string]string{}, map[string]string{}
	for it.NextPartition() {
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			for _, c := range r.CellsOf(t.ByName["status"].ID) {
				byHost[string(r.Clustering[0])] = string(c.Value)
			}
		}
	}
	for _, x := range vb.opts.Cluster.Nodes() {
		out[vb.opts.Cluster.Metadata().Shown(x).Internode.String()] = cmp.Or(byHost[string(x.ID[:])], "UNKNOWN")
	}
	return out, it.Err()
}

// RenewViews empties and rebuilds views after a loss of rows. If the given table is a view, only that view is rebuilt. If it is a base
// table, all its views are rebuilt. Call RenewViews only on a node without peers, because only such a node has all the base rows of its
// views.
func (vb *Builder) RenewViews(t *schema.Table) error {
	views := t.Views
	if t.View != nil {
		views = []*schema.Table{t}
	}
	for _, v := range views {
		// The view is marked as not built, and the truncation below makes that mark durable. So after a crash the next start builds the
		// view again.
		vb.opts.ViewRecords.VoidView(v.ID)
		err := vb.opts.Engine.Truncate(v.ID, nil)
		if err == nil {
			err = vb.opts.ViewRecords.complete(v.ID, func() error { return vb.opts.Engine.BuildView(vb.opts.Life, v.ID) })
		}
		if localdata.UnlessDropped(err) != nil {
			return fmt.Errorf("the materialized view %s.%s is not built again: run nodetool checkviews: %w", v.Keyspace, v.Name, err)
		}
	}
	return nil
}

// Built returns the views that this node has built.
func (vb *Builder) Built() []system.BuiltView {
	var out []system.BuiltView
	vb.mu.Lock()
	defer vb.mu.Unlock()
	for id, done := range vb.done {
		if t := vb.opts.Cluster.Schema().Views().At(id); done && t != nil {
			out = append(out, system.BuiltView{Keyspace: t.Keyspace, Name: t.Name})
		}
	}
	return out
}

// IsComplete reports whether this node has built a view, and is not filling it again after an import or a loss.
func (vb *Builder) IsComplete(view schema.UUID) bool {
	vb.mu.Lock()
	defer vb.mu.Unlock()
	return vb.done[view] && !vb.opts.ViewRecords.isFilling(view)
}

// Building reports whether a build is reading its base table, or waits for its turn to read it.
func (vb *Builder) Building() bool { return vb.running.Load() > 0 }
