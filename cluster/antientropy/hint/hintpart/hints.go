// Package hintpart runs a node's hinted handoff, and carries out the nodetool commands about hints. Package hint stores the hints.
package hintpart

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging/loop"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options name what a Service needs.
type Options struct {
	Self     *ring.Node
	Cluster  *ringview.View
	Net      internode.Network
	Peers    *internode.Peers `nil:"on a standalone node"`
	Clock    *clock.Clock
	Settings *tuning.Store
	Folder   *format.Folder `nil:"in memory"`
	// LastRan is the time at which the node last ran before this start.
	LastRan time.Time

	// Sender implements replica.HintEnv.Node. It returns nil until the node has read its records of truncations and drops.
	Sender func() (*replica.Replica, *coordinator.Coordinator)

	// These values come from node.Options, which describes them.
	FS         vfs.FS
	HintsDir   string
	Keeper     hint.Options
	Log        *slog.Logger
	NoHintsFor []string
}

// New returns a Service that keeps no hints until OpenHints is called.
func New(o Options) *Service {
	return &Service{opts: needs.All(o)}
}

// Service runs the node's hint.Keeper, and carries out the nodetool commands about hints.
type Service struct {
	opts    Options
	keeper  atomic.Pointer[hintKeeper] // nil without peers, and until the engine opens
	without sync.Map                   // its keys are the data centers that get no hints
	// paused is set by nodetool pausehandoff. It has no effect on a node without peers, but operators' scripts read it back.
	paused atomic.Bool
}

// hintKeeper is a hint.Keeper and the goroutine that it runs on.
type hintKeeper struct {
	*hint.Keeper
	loop *loop.Loop
}

// keptHints adapts a hint.Keeper to coordinator.Hints. It stores no hints for the data centers for which hints are disabled.
type keptHints struct {
	*hint.Keeper
	without *sync.Map
}

// Keep implements coordinator.Hints.
func (k keptHints) Keep(n *ring.Node, mutations []byte, made time.Time) bool {
	_, without := k.without.Load(n.DC)
	return !without && k.KeepSince(n.ID, mutations, made)
}

// Counts returns how many hints were stored and delivered. It does not wait for the hint goroutine, which may hang on a sick disk.
func (hs *Service) Counts() (kept, sent int64) {
	if k := hs.keeper.Load(); k != nil {
		return k.Counts()
	}
	return 0, 0
}

// OnHints runs f on the hint goroutine and waits for it. It returns false if this node keeps no hints.
func (hs *Service) OnHints(f func(k *hint.Keeper)) bool {
	k, done := hs.keeper.Load(), make(chan struct{})
	if k == nil || !k.loop.Post(func() { f(k.Keeper); close(done) }) {
		return false
	}
	<-done
	return true
}

// DeliverHints starts the delivery of stored hints. It is called when a peer has come up.
func (hs *Service) DeliverHints() {
	if k := hs.keeper.Load(); k != nil {
		k.loop.Post(k.Deliver)
	}
}

// BindSettings connects the settings of hinted handoff to the keeper.
func (hs *Service) BindSettings() {
	bind := func(s *tuning.Setting, set func(k *hint.Keeper, value int64)) {
		hs.opts.Settings.Bind(s, tuning.Owner{Set: func(value int64) error { return hs.changeHints(func(k *hint.Keeper) { set(k, value) }) }})
	}
	bind(tuning.HintedHandoff, func(k *hint.Keeper, on int64) { k.Enable(on == 1) })
	bind(tuning.HintWindow, func(k *hint.Keeper, d int64) { k.SetWindow(time.Duration(d)) })
	bind(tuning.HintThrottle, func(k *hint.Keeper, bytes int64) { k.SetThrottle(cmp.Or(bytes, -1)) })
	hs.opts.Settings.BindText(tuning.NoHintsFor, tuning.TextOwner{
		Get: func() string { return "[" + strings.Join(hs.disabledDCs(), ", ") + "]" },
		Set: func(text string) (err error) {
			list := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(", []", r) })
			for _, dc := range append(hs.disabledDCs(), list...) {
				err = errors.Join(err, hs.KeepHintsFor(dc, !slices.Contains(list, dc)))
			}
			return err
		},
	})
}

// changeHints runs f on the hint goroutine. A node without peers stores no hints, so it has nothing to change.
func (hs *Service) changeHints(f func(k *hint.Keeper)) error {
	if hs.opts.Peers != nil && !hs.OnHints(f) {
		return operations.Failed("hints are not ready yet, or closed")
	}
	return nil
}

// Handoff implements admin.HintKeeper.
func (hs *Service) Handoff() operations.Handoff {
	h := operations.Handoff{
		Running: hs.opts.Settings.Get(tuning.HintedHandoff) == 1, WindowMS: int64(hs.opts.Settings.Get(tuning.HintWindow)),
		Paused: hs.paused.Load(), DisabledDCs: hs.disabledDCs(),
	}
	if k := hs.keeper.Load(); k != nil {
		h.Running, h.Paused, h.WindowMS = k.Enabled(), k.Paused(), k.Window().Milliseconds()
	}
	return h
}

// disabledDCs returns the data centers that get no hints, in order.
func (hs *Service) disabledDCs() (list []string) {
	for dc := range hs.without.Range {
		list = append(list, dc.(string))
	}
	slices.Sort(list)
	return list
}

// KeepHintsFor implements admin.HintKeeper.
func (hs *Service) KeepHintsFor(dc string, on bool) error {
	if on {
		hs.without.Delete(dc)
	} else {
		hs.without.Store(dc, true)
	}
	return nil
}

// PauseHints implements admin.HintKeeper.
func (hs *Service) PauseHints(on bool) error {
	hs.paused.Store(on)
	return hs.changeHints(func(k *hint.Keeper) {
		k.Pause(on)
		k.Deliver()
	})
}

// TruncateHints implements admin.HintKeeper.
func (hs *Service) TruncateHints(address string) error {
	var id schema.UUID
	if address != "" {
		x := hs.opts.Cluster.ByAddress(address)
		if x == nil {
			if ip, err := netip.ParseAddr(address); err == nil {
				address = netip.AddrPortFrom(ip, hs.opts.Self.Internode.Port()).String()
			}
			return operations.Argument("Can't delete hints for unknown address /%s", address)
		}
		id = x.ID
	}
	return hs.changeHints(func(k *hint.Keeper) { k.Truncate(id) })
}

// PendingHints implements admin.HintKeeper.
func (hs *Service) PendingHints() []operations.PendingHints {
	kept := hs.PendingByHost()
	out := make([]operations.PendingHints, 0, len(kept))
	for _, h := range kept {
		x := operations.PendingHints{
			HostID: h.Host.String(), Rack: h.Rack, DataCenter: h.DataCenter, Status: h.Status, Files: int(h.Files), Newest: h.Newest, Oldest: h.Oldest,
		}
		if h.Address.IsValid() {
			x.Address, x.Port = h.Address.Addr().String(), int(h.Address.Port())
		}
		out = append(out, x)
	}
	return out
}

// OpenHints opens the hint store.
func (hs *Service) OpenHints() (coordinator.Hints, error) {
	o := hs.opts.Keeper
	o.Dir, o.FS, o.Folder, o.Log = hs.opts.HintsDir, hs.opts.FS, hs.opts.Folder, hs.opts.Log
	o.Find = func(id schema.UUID) (netip.AddrPort, bool, bool) {
		for _, x := range hs.opts.Cluster.State().Topology.Nodes() {
			if x.ID == id {
				return x.Internode, hs.opts.Net.Alive(x), true
			}
		}
		return netip.AddrPort{}, false, false
	}
	l := loop.New(hs.opts.Peers, nil)
	k, err := hint.New(replica.HintEnv{Env: l, Count: hs.opts.Clock.Count, Node: hs.opts.Sender}, o)
	if err != nil {
		return nil, fmt.Errorf("hints: %w", err)
	}
	// If the clock's saved state was lost, advance the clock past the time of the newest stored hint.
	if hs.opts.LastRan.UnixMicro() == 0 {
		hs.opts.Clock.Pass(k.Newest().Add(time.Millisecond).UnixMicro())
	}
	go l.Run()
	l.Post(k.Start)
	hs.keeper.Store(&hintKeeper{k, l})
	for _, dc := range hs.opts.NoHintsFor {
		hs.without.Store(dc, true)
	}
	return keptHints{k, &hs.without}, nil
}

// CloseHints writes buffered hints to disk.
func (hs *Service) CloseHints() {
	if k := hs.keeper.Load(); k != nil {
		k.loop.Post(func() { k.Flush() })
		k.loop.Close()
	}
}

// PendingByHost describes the stored hints of each node.
func (hs *Service) PendingByHost() (out []system.PendingHints) {
	var kept []hint.Pending
	hs.OnHints(func(k *hint.Keeper) { kept = k.Pending() })
	for _, p := range kept {
		h := system.PendingHints{Host: p.Host, Status: "DOWN", Files: int32(p.Files), Newest: p.Newest.UnixMilli(), Oldest: p.Oldest.UnixMilli()}
		if x := hs.opts.Cluster.ByID(p.Host); x != nil {
			h.Address, h.DataCenter, h.Rack = x.Internode, x.DC, x.Rack
			if hs.opts.Cluster.Alive(x) {
				h.Status = "UP"
			}
		}
		out = append(out, h)
	}
	return out
}

// AddMetrics implements report.Metered.
func (hs *Service) AddMetrics(m *metrics.Node) {
	hints, _ := hs.Counts()
	m.Counter("storage_hints_total", "storage_totalhints_count", "Hints written.", hints)
}

// PendingBytes returns the size of the stored hints. It writes them to the disk.
func (hs *Service) PendingBytes() (bytes int64) {
	hs.OnHints(func(k *hint.Keeper) {
		bytes = sliceutil.Sum(k.Pending(), func(p hint.Pending) int64 { return p.Bytes })
	})
	return bytes
}
