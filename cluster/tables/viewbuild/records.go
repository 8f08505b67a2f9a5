package viewbuild

import (
	"log/slog"
	"sync"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Records stores in system.built_views which views are built. It is apart from the Builder because the engine voids views while it replays
// its commit log, before a Builder can exist.
type Records struct {
	opts RecordsOptions
	// The mutex "noting" is held while a view's record in system.built_views is written. It also guards the maps.
	noting sync.Mutex
	// The map "voided" counts, for each view, how often the view was marked as not built. If this number changes while a build runs, the
	// build must run again.
	voided map[schema.UUID]int
	// filling counts the running builds of each view that has any.
	filling map[schema.UUID]int
}

// HoldsRecords reports whether a table stores the Records. Its rows are no valid values of its columns, because they have the id of a view
// in place of its name.
func HoldsRecords(t *schema.Table) bool { return t.Keyspace == "system" && t.Name == "built_views" }

// noteView records whether a view is built.
func (rc *Records) noteView(id schema.UUID, built bool) {
	t := rc.opts.Cluster.Schema().Table("system", "built_views")
	var b request.Builder
	key := []byte("views")
	b.Reset(t, key, rc.opts.Partitioner.Token(key))
	b.Row([][]byte{id[:]})
	if at := rc.opts.Clock.Count(); built {
		b.Liveness(row.Liveness{Timestamp: at, Expiry: row.NoLocal})
	} else {
		b.DeleteRow(row.Deletion{Timestamp: at, Local: at / 1e6})
	}
	if _, err := rc.opts.Engine.Apply([]request.Mutation{b.Mutation()}); err != nil {
		rc.opts.Log.Error("Cannot record which materialized views are built", slog.Any("reason", err))
	}
}

// VoidView marks a view as not built, because it lacks rows. A build that is already running cannot mark the view as built, and runs
// again.
func (rc *Records) VoidView(id schema.UUID) {
	rc.noting.Lock()
	defer rc.noting.Unlock()
	rc.voided[id]++
	rc.noteView(id, false)
}

// ForgetDropped releases the count of a dropped view.
func (rc *Records) ForgetDropped(id schema.UUID) {
	rc.noting.Lock()
	defer rc.noting.Unlock()
	delete(rc.voided, id)
}

// VoidReused durably marks the views as not built that were created after the given schema epoch with the id of an earlier view. It first
// calls stopBuild for each of them.
func (rc *Records) VoidReused(s *metadata.State, epoch uint64, stopBuild func(schema.UUID)) {
	if len(s.Reused) == 0 {
		return
	}
	forgotten := false
	for id := range s.Schema.Views().Keys() {
		if s.Reused[id] <= epoch {
			continue
		}
		stopBuild(id)
		rc.VoidView(id)
		forgotten = true
	}
	if forgotten {
		// The error is ignored. It means that the commit log has failed, and then no rows of the new view can be written either.
		_ = rc.opts.Engine.Sync()
	}
}

// This method calls the callback "build", which builds a view, and then records that the view is built. If the view was marked as not
// built during that call (see VoidView), "build" is first called again.
func (rc *Records) complete(id schema.UUID, build func() error) error {
	rc.noting.Lock()
	defer rc.noting.Unlock()
	rc.filling[id]++
	defer func() {
		if rc.filling[id]--; rc.filling[id] == 0 {
			delete(rc.filling, id)
		}
	}()
	for {
		voided := rc.voided[id]
		rc.noting.Unlock()
		err := build()
		if rc.noting.Lock(); err != nil {
			return err
		}
		if rc.voided[id] == voided {
			rc.noteView(id, true)
			return nil
		}
	}
}

// isFilling reports whether a build of a view is running.
func (rc *Records) isFilling(id schema.UUID) bool {
	rc.noting.Lock()
	defer rc.noting.Unlock()
	return rc.filling[id] > 0
}
