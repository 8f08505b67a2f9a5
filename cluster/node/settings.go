package node

import (
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/admin/report"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/topology/stream"
	"github.com/helenusdb/helenus/cql/tuning"
)

// settingsService carries out the nodetool commands that read and change settings while the node runs.
type settingsService struct {
	peers    *internode.Peers
	store    *localdata.Store
	coord    *coordinator.Coordinator
	settings *tuning.Store
	facts    func() *report.Facts
}

// Tuning implements admin.Tuner.
func (ss *settingsService) Tuning() *tuning.Store { return ss.settings }

// Timeouts returns how long the coordinator waits for replicas.
func (ss *settingsService) Timeouts() Timeouts { return ss.coord.Timeouts() }

// bind connects settings to the parts that obey them. The engine, the view builder and the hints bind their own settings.
func (ss *settingsService) bind(streams *stream.Service) {
	bindTimeouts(ss.settings, tuning.TimeoutFields, ss.coord.Timeouts, ss.coord.SetTimeouts)
	if ss.peers != nil {
		bindTimeouts(ss.settings, func(p *messaging.Patience) map[*tuning.Setting]*time.Duration {
			return map[*tuning.Setting]*time.Duration{tuning.ConnectTimeout: &p.Connect, tuning.UserTimeout: &p.User}
		}, ss.peers.Patience, ss.peers.SetPatience)
	} else {
		ss.settings.Bind(tuning.ConnectTimeout, tuning.Owner{Set: func(int64) error { return admin.UnknownTimeout("internodeconnect") }})
		ss.settings.Bind(tuning.UserTimeout, tuning.Owner{Set: func(int64) error { return admin.UnknownTimeout("internodeuser") }})
	}
	for i, s := range tuning.StreamRates {
		which := stream.Throttle(i)
		ss.settings.Bind(s, ownerOf(func() int64 { return streams.Throughput(which) }, func(v int64) { streams.SetThroughput(which, v) }))
	}
	if m, err := ss.store.Compactions(); err == nil {
		ss.settings.Bind(tuning.CompactionThroughput, ownerOf(m.Throughput, m.SetThroughput))
		ss.settings.Bind(tuning.Compactors, ownerOf(m.Concurrent, m.SetConcurrent))
	} else {
		absent := tuning.Owner{Get: func() (int64, error) { return 0, err }, Set: func(int64) error { return err }}
		ss.settings.Bind(tuning.CompactionThroughput, absent)
		ss.settings.Bind(tuning.Compactors, absent)
	}
}

// bindTimeouts binds settings that are the fields of one struct, which their owner reads and replaces as a whole.
func bindTimeouts[T any](store *tuning.Store, fields func(*T) map[*tuning.Setting]*time.Duration, get func() T, set func(T)) {
	var changing sync.Mutex
	for s := range fields(new(T)) {
		store.Bind(s, ownerOf(func() time.Duration { return *fields(new(get()))[s] }, func(d time.Duration) {
			changing.Lock()
			defer changing.Unlock()
			all := get()
			*fields(&all)[s] = d
			set(all)
		}))
	}
}

// ownerOf returns the owner of a setting whose getter and setter cannot fail.
func ownerOf[T ~int | ~int64](get func() T, set func(T)) tuning.Owner {
	return tuning.Owner{
		Get: func() (int64, error) { return int64(get()), nil },
		Set: func(value int64) error {
			set(T(value))
			return nil
		},
	}
}

// LogLevels implements admin.Switches.
func (ss *settingsService) LogLevels() map[string]string {
	if f := ss.facts().LogLevels; f != nil {
		return f()
	}
	return nil
}

// SetLogLevel implements admin.Switches.
func (ss *settingsService) SetLogLevel(logger, level string) error {
	f := ss.facts().SetLogLevel
	if f == nil {
		return operations.Unsupported("the log of this node has no levels")
	}
	return f(logger, level)
}

// ReloadCertificates reads the certificates for connections between nodes again.
func (ss *settingsService) ReloadCertificates() error {
	if ss.peers != nil {
		return ss.peers.ReloadCertificates()
	}
	return nil
}
