package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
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
	"github.com/helenusdb/helenus/cql/tuning"
)

// hintService runs the node's hint.Keeper, and carries out the nodetool commands about hints.
type hintService struct {
	*core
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

// bindSettings connects the settings of hinted handoff to the keeper.
func (hs *hintService) bindSettings() {
	bind := func(s *tuning.Setting, set func(k *hint.Keeper, value int64)) {
		hs.settings.Bind(s, tuning.Owner{Set: func(value int64) error { return hs.changeHints(func(k *hint.Keeper) { set(k, value) }) }})
	}
	bind(tuning.HintedHandoff, func(k *hint.Keeper, on int64) { k.Enable(on == 1) })
	bind(tuning.HintWindow, func(k *hint.Keeper, d int64) { k.SetWindow(time.Duration(d)) })
	bind(tuning.HintThrottle, func(k *hint.Keeper, bytes int64) { k.SetThrottle(cmp.Or(bytes, -1)) })
	hs.settings.BindText(tuning.NoHintsFor, tuning.TextOwner{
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
func (hs *hintService) changeHints(f func(k *hint.Keeper)) error {
	if hs.opts.Peers != nil && !hs.onHints(f) {
		return admin.Failed("hints are not ready yet, or closed")
	}
	return nil
}

// Handoff implements admin.HintKeeper.
func (hs *hintService) Handoff() admin.Handoff {
	h := admin.Handoff{
		Running: hs.settings.Get(tuning.HintedHandoff) == 1, WindowMS: int64(hs.settings.Get(tuning.HintWindow)),
		Paused: hs.paused.Load(), DisabledDCs: hs.disabledDCs(),
	}
	if k := hs.keeper.Load(); k != nil {
		h.Running, h.Paused, h.WindowMS = k.Enabled(), k.Paused(), k.Window().Milliseconds()
	}
	return h
}

// disabledDCs returns the data centers that get no hints, in order.
func (hs *hintService) disabledDCs() (list []string) {
	for dc := range hs.without.Range {
		list = append(list, dc.(string))
	}
	slices.Sort(list)
	return list
}

// KeepHintsFor implements admin.HintKeeper.
func (hs *hintService) KeepHintsFor(dc string, on bool) error {
	if on {
		hs.without.Delete(dc)
	} else {
		hs.without.Store(dc, true)
	}
	return nil
}

// PauseHints implements admin.HintKeeper.
func (hs *hintService) PauseHints(on bool) error {
	hs.paused.Store(on)
	return hs.changeHints(func(k *hint.Keeper) {
		k.Pause(on)
		k.Deliver()
	})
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
	return hs.changeHints(func(k *hint.Keeper) { k.Truncate(id) })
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
