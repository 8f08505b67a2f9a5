package cluster

import (
	"context"
	"math"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/admin"
)

// tuning holds the node's settings that nodetool can change.
type tuning struct {
	backups, defaultRF atomic.Int64
	viewBuilders       slots
	changed            sync.Map // the text for system_views.settings, by name
}

func (t *tuning) set(o *Options) {
	if o.Snapshots.Incremental {
		t.backups.Store(1)
	}
	t.defaultRF.Store(int64(max(o.DefaultKeyspaceRF, 1)))
	t.viewBuilders.Store(int64(max(o.ViewBuilders, 1)))
}

// tunable is a setting with its range and the unit that it is shown with.
type tunable struct {
	value interface {
		Load() int64
		Store(int64)
	}
	least, most int
	unit        string
}

func (n *Node) tunable(name string) (tunable, error) {
	t, e := &n.tuning, n.engine.Tuning()
	x, ok := map[string]tunable{
		"incremental_backups":                   {&t.backups, 0, 1, ""},
		"default_keyspace_rf":                   {&t.defaultRF, 1, math.MaxInt32, ""},
		"concurrent_materialized_view_builders": {&t.viewBuilders, 1, math.MaxInt32, ""},
		"column_index_size":                     {e.ColumnIndexKiB, 1, math.MaxInt32 >> 10, "KiB"},
		"snapshot_links_per_second":             {e.SnapshotLinks, 0, math.MaxInt32, ""},
		"key_cache_keys_to_save":                {&e.KeysToSave, 0, math.MaxInt32, ""},
		"row_cache_keys_to_save":                {&e.RowsToSave, 0, math.MaxInt32, ""},
	}[name]
	if !ok {
		return x, admin.Argument("%s cannot be changed while the node runs", name)
	}
	return x, nil
}

// Setting implements admin.Node.
func (n *Node) Setting(name string) (int, error) {
	x, err := n.tunable(name)
	if err != nil {
		return 0, err
	}
	return int(x.value.Load()), nil
}

// SetSetting implements admin.Node.
func (n *Node) SetSetting(name string, value int) error {
	x, err := n.tunable(name)
	switch {
	case err != nil:
		return err
	case value < x.least:
		return admin.Argument("%s cannot be less than %d", name, x.least)
	case value > x.most:
		return admin.Refused("%s cannot be more than %d%s", name, x.most, x.unit)
	}
	x.value.Store(int64(value))
	text := strconv.Itoa(value) + x.unit
	if x.most == 1 {
		text = strconv.FormatBool(value == 1)
	}
	n.tuning.changed.Store(name, text)
	return nil
}

// slots is a semaphore whose size can change. Store must be called first.
type slots struct {
	mu         sync.Mutex
	size, used int64
	changed    chan struct{}
}

// Load returns the size.
func (s *slots) Load() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

// Store sets the size.
func (s *slots) Store(size int64) { s.change(func() { s.size = size }) }

func (s *slots) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f(); s.changed != nil {
		close(s.changed)
	}
	s.changed = make(chan struct{})
}

// run calls f when a slot is free.
func (s *slots) run(ctx context.Context, f func() error) error {
	s.mu.Lock()
	for s.used >= s.size {
		changed := s.changed
		s.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
		s.mu.Lock()
	}
	s.used++
	s.mu.Unlock()
	defer s.change(func() { s.used-- })
	return f()
}
