package cluster

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/sampler"
)

// samplings holds the schedules of nodetool profileload. No two of them share a table.
type samplings struct {
	mu   sync.Mutex
	list []scheduledSampling
}

type scheduledSampling struct {
	admin.Sampling
	stop context.CancelFunc
}

// Sample implements admin.Node.
func (n *Node) Sample(ctx context.Context, a admin.Sampling) (admin.Samples, error) {
	session := n.engine.Samplers().Start(a.Capacity, func(t *schema.Table) bool { return a.Covers(t.Keyspace, t.Name) })
	select {
	case <-time.After(time.Duration(a.Duration) * time.Millisecond):
	case <-ctx.Done():
	}
	n.engine.Samplers().Stop(session)
	out := admin.Samples{}
	for _, name := range a.Samplers {
		kind := sampler.Kind(slices.Index(admin.Samplers, name))
		out[name] = []admin.Sample{}
		for _, s := range session.Top(kind, a.Top) {
			if kind != sampler.ReadTime {
				s.Key = request.KeyText(s.Table, []byte(s.Key))
			}
			out[name] = append(out[name], admin.Sample{Table: s.Table.Keyspace + "." + s.Table.Name, Value: s.Key, Count: s.Value, Error: s.Error})
		}
	}
	return out, ctx.Err()
}

// ScheduleSampling implements admin.Node.
func (n *Node) ScheduleSampling(a admin.Sampling) error {
	s := &n.samplings
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.ContainsFunc(s.list, func(x scheduledSampling) bool { return x.Covers(a.Keyspace, a.Table) || a.Covers(x.Keyspace, x.Table) }) {
		return admin.Argument("a sampling of these tables is scheduled already: stop it first")
	}
	ctx, stop := context.WithCancel(n.life)
	s.list = append(s.list, scheduledSampling{a, stop})
	n.background.Go(func() {
		for tick := time.Tick(time.Duration(a.Interval) * time.Millisecond); ctx.Err() == nil; {
			all, _ := n.Sample(ctx, a) // what was sampled until the stop is logged too
			for _, name := range a.Samplers {
				for _, x := range all[name] {
					n.opts.Log.Info("Sampled", slog.String("sampler", name), slog.String("table", x.Table), slog.String("value", x.Value), slog.Int64("count", x.Count))
				}
			}
			select {
			case <-tick:
			case <-ctx.Done():
			}
		}
	})
	return nil
}

// StopSampling implements admin.Node.
func (n *Node) StopSampling(a admin.Sampling) error {
	s := &n.samplings
	s.mu.Lock()
	defer s.mu.Unlock()
	var rest []scheduledSampling
	for _, x := range s.list {
		if a.Covers(x.Keyspace, x.Table) {
			x.stop()
		} else {
			rest = append(rest, x)
		}
	}
	if len(rest) == len(s.list) && a.Keyspace != "" {
		return admin.Argument("no sampling of these tables is scheduled")
	}
	s.list = rest
	return nil
}

// ScheduledSamplings implements admin.Node.
func (n *Node) ScheduledSamplings() (out []admin.Sampling) {
	n.samplings.mu.Lock()
	defer n.samplings.mu.Unlock()
	for _, x := range n.samplings.list {
		out = append(out, x.Sampling)
	}
	return out
}
