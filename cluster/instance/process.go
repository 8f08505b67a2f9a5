package instance

import (
	"context"
	"fmt"
	"math"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/seeds"
)

// This struct handles the admin operations that concern the server process, its clients and its seeds.
type process struct {
	options *Options
	native  *nativeTransport
	self    netip.AddrPort
	seeds   atomic.Pointer[[]string]
	source  *seeds.List // nil without peers

	// mu guards the fields "at" and "gc". They hold the time of the last call of gcstats, and the runtime's statistics at that time.
	mu sync.Mutex
	at time.Time
	gc runtime.MemStats
}

func newProcess(cfg *config.Config, f *Options, native *nativeTransport, node *node.Options) *process {
	p := &process{options: f, native: native, self: node.Internode, at: time.Now()}
	if node.Peers != nil {
		p.source, _ = node.Peers.SeedSource.(*seeds.List)
	}
	p.seeds.Store(&cfg.Seeds)
	return p
}

func (p *process) settings() map[string]string {
	all := map[string]string{}
	if seeds := *p.seeds.Load(); len(seeds) > 0 {
		all["seed_provider"] = strings.Join(seeds, ",")
	}
	return all
}

func (p *process) verbs() []admin.Handler {
	return []admin.Handler{
		admin.ClientStatsVerb.By(p.clientStats),
		admin.Do(admin.ClearClientHistoryVerb, func(context.Context, admin.Nothing) error {
			p.native.history.Clear()
			return nil
		}),
		admin.GetSeedsVerb.By(p.remote),
		admin.ReloadSeedsVerb.By(p.reloadSeeds),
		admin.GCStatsVerb.By(p.gcStats),
		admin.Do(admin.StopDaemonVerb, p.stop),
	}
}

func (p *process) clientStats(context.Context, admin.Nothing) (s admin.ClientStats, _ error) {
	for _, c := range clientFacts(p.native.clients()) {
		s.Clients = append(s.Clients, admin.Client{
			Address: c.Address.String(), Cipher: c.SSLCipher, Protocol: c.SSLProtocol, Version: c.ProtocolVersion, User: c.Username,
			Keyspace: c.Keyspace, Requests: c.Requests, Options: c.Options,
		})
	}
	for _, c := range p.native.history.Seen() {
		s.Seen = append(s.Seen, admin.SeenClient{Version: c.Version.String(), Address: c.Address.String(), At: c.At})
	}
	return s, nil
}

// queries returns the rows of system_views.queries.
func (t *nativeTransport) queries() (out []system.Query) {
	if s := t.server.Load(); s != nil {
		for i, r := range s.Running() {
			out = append(out, system.Query{ID: fmt.Sprint("Native-Transport-Requests-", i+1), Task: r.Task, Micros: time.Since(r.Arrived).Microseconds()})
		}
	}
	return out
}

// This method returns the addresses of the seeds. It leaves out this node, and any seed whose name does not resolve.
func (p *process) remote(ctx context.Context, _ admin.Nothing) (out admin.Seeds, _ error) {
	if p.source == nil {
		return out, nil
	}
	for _, a := range p.source.Resolve(ctx) {
		if a.IsValid() && a != p.self && !slices.Contains(out.Seeds, a.String()) {
			out.Seeds = append(out.Seeds, a.String())
		}
	}
	return out, nil
}

func (p *process) reloadSeeds(ctx context.Context, _ admin.Nothing) (admin.Seeds, error) {
	if p.options.Reconfigure != nil {
		cfg, err := p.options.Reconfigure()
		switch {
		case err != nil:
			return admin.Seeds{}, err
		case len(cfg.Seeds) == 0:
			return admin.Seeds{}, nil
		case p.source == nil:
			return admin.Seeds{}, operations.Refused("the node was started without seeds: it needs a restart to speak with other nodes")
		}
		if err := p.source.Set(cfg.Seeds); err != nil {
			return admin.Seeds{}, err
		}
		p.seeds.Store(&cfg.Seeds)
	}
	return p.remote(ctx, admin.Nothing{})
}

func (p *process) stop(context.Context, admin.Nothing) error {
	if p.options.Stop == nil {
		return operations.Unsupported("this node is part of another program, which has to stop it")
	}
	p.options.Stop()
	return nil
}

// gcStats returns the statistics of garbage collections since the previous call. The maximum and the standard deviation cover at most the
// last 256 pauses, because the runtime records no more.
func (p *process) gcStats(context.Context, admin.Nothing) (admin.GCStats, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	old, m := p.gc, &p.gc
	runtime.ReadMemStats(m)
	s := admin.GCStats{
		Interval: float64(time.Since(p.at).Milliseconds()), Total: float64(m.PauseTotalNs-old.PauseTotalNs) / 1e6,
		Collections: m.NumGC - old.NumGC, Reclaimed: m.TotalAlloc - m.Alloc - (old.TotalAlloc - old.Alloc),
	}
	p.at = time.Now()
	const kept = uint32(len(m.PauseNs))
	n, variance := min(s.Collections, kept), 0.0
	for i := range n {
		ms := float64(m.PauseNs[(m.NumGC-1-i)%kept]) / 1e6
		off := ms - s.Total/float64(s.Collections)
		s.Max, variance = max(s.Max, ms), variance+off*off/float64(n)
	}
	s.Deviation = math.Sqrt(variance)
	return s, nil
}
