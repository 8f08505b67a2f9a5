package cluster

import (
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/hint"
	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/loop"
	"github.com/helenusdb/helenus/cluster/internal/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/system"
	"github.com/helenusdb/helenus/cql/schema"
)

// hintService runs the node's hint.Keeper, and carries out the nodetool commands about hints.
type hintService struct {
	*core
	keeper  atomic.Pointer[hintKeeper] // nil without peers, and until the engine opens
	without sync.Map                   // its keys are the data centers that get no hints

	// This field holds the hinted handoff settings of a node without peers. They have no effect on such a node, but operators' scripts set
	// them and read them back.
	reported   admin.Handoff
	reportedMu sync.Mutex // guards reported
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

// counts returns how many hints were stored and delivered. It does not wait for the hint goroutine, which may hang on a sick disk.
func (hs *hintService) counts() (kept, sent int64) {
	if k := hs.keeper.Load(); k != nil {
		return k.Counts()
	}
	return 0, 0
}

// onHints runs f on the hint goroutine and waits for it. It returns false if this node keeps no hints.
func (hs *hintService) onHints(f func(k *hint.Keeper)) bool {
	k, done := hs.keeper.Load(), make(chan struct{})
	if k == nil || !k.loop.Post(func() { f(k.Keeper); close(done) }) {
		return false
	}
	<-done
	return true
}

// deliverHints starts the delivery of stored hints. It is called when a peer has come up.
func (hs *hintService) deliverHints() {
	if k := hs.keeper.Load(); k != nil {
		k.loop.Post(k.Deliver)
	}
}

// showHandoff publishes the current hinted handoff settings in system_views.settings.
func (hs *hintService) showHandoff() {
	h, window := hs.Handoff(), ""
	if h.WindowMS != hs.opts.Handoff.WindowMS {
		window = fmt.Sprint(h.WindowMS, "ms")
	}
	hs.settings.Show("hinted_handoff_enabled", strconv.FormatBool(h.Running))
	hs.settings.Show("hinted_handoff_disabled_datacenters", "["+strings.Join(h.DisabledDCs, ", ")+"]")
	hs.settings.Show("max_hint_window", window)
}

// changeHints changes a setting of hinted handoff. On a node with peers, it runs the callback f on the hint goroutine. A node without
// peers stores no hints, so there the callback "reported" runs instead. That callback only updates the settings that nodetool shows.
func (hs *hintService) changeHints(f func(k *hint.Keeper), reported func(h *admin.Handoff)) error {
	switch {
	case hs.opts.Peers == nil:
		hs.reportedMu.Lock()
		reported(&hs.reported)
		hs.reportedMu.Unlock()
	case !hs.onHints(f):
		return admin.Failed("hints are not ready yet, or closed")
	}
	hs.showHandoff()
	return nil
}

// Handoff implements admin.HintKeeper.
func (hs *hintService) Handoff() (h admin.Handoff) {
	hs.reportedMu.Lock()
	h = hs.reported
	hs.reportedMu.Unlock()
	hs.onHints(func(k *hint.Keeper) {
		h = admin.Handoff{Running: k.Enabled(), Paused: k.Paused(), WindowMS: k.Window().Milliseconds()}
	})
	hs.without.Range(func(dc, _ any) bool {
		h.DisabledDCs = append(h.DisabledDCs, dc.(string))
		return true
	})
	slices.Sort(h.DisabledDCs)
	return h
}

// KeepHintsFor implements admin.HintKeeper.
func (hs *hintService) KeepHintsFor(dc string, on bool) error {
	if on {
		hs.without.Delete(dc)
	} else {
		hs.without.Store(dc, true)
	}
	hs.showHandoff()
	return nil
}

// SetHintWindow implements admin.HintKeeper.
func (hs *hintService) SetHintWindow(ms int64) error {
	return hs.changeHints(func(k *hint.Keeper) { k.SetWindow(time.Duration(ms) * time.Millisecond) }, func(h *admin.Handoff) { h.WindowMS = ms })
}

// KeepHints implements admin.HintKeeper.
func (hs *hintService) KeepHints(on bool) error {
	return hs.changeHints(func(k *hint.Keeper) { k.Enable(on) }, func(h *admin.Handoff) { h.Running = on })
}

// PauseHints implements admin.HintKeeper.
func (hs *hintService) PauseHints(on bool) error {
	return hs.changeHints(func(k *hint.Keeper) {
		k.Pause(on)
		k.Deliver()
	}, func(h *admin.Handoff) { h.Paused = on })
}

// ThrottleHints implements admin.HintKeeper.
func (hs *hintService) ThrottleHints(kib int64) error {
	hs.settings.Show("hinted_handoff_throttle", fmt.Sprint(kib, "KiB"))
	if kib == 0 {
		kib = -1
	}
	return hs.changeHints(func(k *hint.Keeper) { k.SetThrottle(kib << 10) }, func(*admin.Handoff) {})
}

// TruncateHints implements admin.HintKeeper.
func (hs *hintService) TruncateHints(address string) error {
	var id schema.UUID
	if address != "" {
		x := hs.byAddress(address)
		if x == nil {
			if ip, err := netip.ParseAddr(address); err == nil {
				address = netip.AddrPortFrom(ip, hs.self.Internode.Port()).String()
			}
			return admin.Argument("Can't delete hints for unknown address /%s", address)
		}
		id = x.ID
	}
	return hs.changeHints(func(k *hint.Keeper) { k.Truncate(id) }, func(*admin.Handoff) {})
}

// PendingHints implements admin.HintKeeper.
func (hs *hintService) PendingHints() []admin.PendingHints {
	kept := hs.pendingByHost()
	out := make([]admin.PendingHints, 0, len(kept))
	for _, h := range kept {
		x := admin.PendingHints{
			HostID: uuidText(h.Host), Rack: h.Rack, DataCenter: h.DataCenter, Status: h.Status, Files: int(h.Files), Newest: h.Newest, Oldest: h.Oldest,
		}
		if h.Address.IsValid() {
			x.Address, x.Port = h.Address.Addr().String(), int(h.Address.Port())
		}
		out = append(out, x)
	}
	return out
}

// hintsDir returns the folder of the hints.
func (o *Options) hintsDir() string {
	if o.Peers != nil && o.Peers.Hints.Dir != "" {
		return o.Peers.Hints.Dir
	}
	return path.Join(o.Dir, "hints")
}

// openHints opens the hint store.
func (hs *hintService) openHints() (coordinator.Hints, error) {
	o := hs.opts.Peers.Hints
	o.Dir, o.FS, o.Folder, o.Log = hs.opts.hintsDir(), hs.opts.FS, hs.folder, hs.opts.Log
	o.Find = func(id schema.UUID) (netip.AddrPort, bool, bool) {
		for _, x := range hs.state.Load().topology.Nodes() {
			if x.ID == id {
				return x.Internode, hs.net.Alive(x), true
			}
		}
		return netip.AddrPort{}, false, false
	}
	l := loop.New(hs.peers, nil)
	k, err := hint.New(replica.HintEnv{Env: l, Count: hs.clock.Count, Node: func() (*replica.Replica, *coordinator.Coordinator) {
		if !hs.loaded.Load() {
			return nil, nil
		}
		return hs.replica, hs.coord
	}}, o)
	if err != nil {
		return nil, fmt.Errorf("hints: %w", err)
	}
	// If the clock's saved state was lost, advance the clock past the time of the newest stored hint.
	if hs.lastRan.UnixMicro() == 0 {
		hs.clock.Pass(k.Newest().Add(time.Millisecond).UnixMicro())
	}
	go l.Run()
	l.Post(k.Start)
	hs.keeper.Store(&hintKeeper{k, l})
	for _, dc := range hs.opts.Peers.NoHintsFor {
		hs.without.Store(dc, true)
	}
	return keptHints{k, &hs.without}, nil
}

// closeHints writes buffered hints to disk.
func (hs *hintService) closeHints() {
	if k := hs.keeper.Load(); k != nil {
		k.loop.Post(func() { k.Flush() })
		k.loop.Close()
	}
}

func (hs *hintService) pendingByHost() (out []system.PendingHints) {
	var kept []hint.Pending
	hs.onHints(func(k *hint.Keeper) { kept = k.Pending() })
	for _, p := range kept {
		h := system.PendingHints{Host: p.Host, Status: "DOWN", Files: int32(p.Files), Newest: p.Newest.UnixMilli(), Oldest: p.Oldest.UnixMilli()}
		if x := hs.byID(p.Host); x != nil {
			h.Address, h.DataCenter, h.Rack = x.Internode, x.DC, x.Rack
			if hs.alive(x) {
				h.Status = "UP"
			}
		}
		out = append(out, h)
	}
	return out
}
