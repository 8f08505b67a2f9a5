// Package sampling runs the samplers of nodetool profileload, once or by a schedule.
package sampling

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/redact"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/sampler"
)

// Service samples the requests of one engine. It is safe for concurrent use.
type Service struct {
	// Samplers returns the storage engine's samplers.
	Samplers func() *sampler.Set
	// Go runs a scheduled sampling in the background. The context that it passes ends when the node stops.
	Go  func(func(context.Context))
	Log *slog.Logger

	mu sync.Mutex // guards list
	// list holds the scheduled samplings. No two of them cover the same table.
	list []scheduledSampling
}

type scheduledSampling struct {
	admin.Sampling
	stop context.CancelFunc
}

// Sample implements admin.Sampler.
func (s *Service) Sample(ctx context.Context, a admin.Sampling) (admin.Samples, error) {
	session := s.Samplers().Start(a.Capacity, func(t *schema.Table) bool { return a.Covers(t.Keyspace, t.Name) })
	_ = backoff.Sleep(ctx, time.Duration(a.Duration)*time.Millisecond)
	s.Samplers().Stop(session)
	out := admin.Samples{}
	for _, name := range a.Samplers {
		kind := sampler.Kind(slices.Index(admin.Samplers, name))
		out[name] = []admin.Sample{}
		for _, x := range session.Top(kind, a.Top) {
			if kind != sampler.ReadTime {
				x.Key = request.KeyText(x.Table, []byte(x.Key))
			}
			out[name] = append(out[name], admin.Sample{Table: x.Table.Keyspace + "." + x.Table.Name, Value: x.Key, Count: x.Value, Error: x.Error})
		}
	}
	return out, ctx.Err()
}

// ScheduleSampling implements admin.Sampler.
func (s *Service) ScheduleSampling(a admin.Sampling) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.ContainsFunc(s.list, func(x scheduledSampling) bool { return x.Covers(a.Keyspace, a.Table) || a.Covers(x.Keyspace, x.Table) }) {
		return operations.Argument("a sampling of these tables is scheduled already: stop it first")
	}
	ctx, stop := context.WithCancel(context.Background())
	s.list = append(s.list, scheduledSampling{a, stop})
	s.Go(func(life context.Context) {
		defer context.AfterFunc(life, stop)()
		for tick := time.Tick(time.Duration(a.Interval) * time.Millisecond); ctx.Err() == nil; {
			// The error is ignored, so that a sampling that was stopped early is still logged.
			all, _ := s.Sample(ctx, a)
			for _, name := range a.Samplers {
				for _, x := range all[name] {
					s.Log.InfoContext(redact.Quoting("Sampled"), "Sampled", slog.String("sampler", name), slog.String("table", x.Table),
						slog.String("value", x.Value), slog.Int64("count", x.Count))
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

// StopSampling implements admin.Sampler.
func (s *Service) StopSampling(a admin.Sampling) error {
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
		return operations.Argument("no sampling of these tables is scheduled")
	}
	s.list = rest
	return nil
}

// ScheduledSamplings implements admin.Sampler.
func (s *Service) ScheduledSamplings() (out []admin.Sampling) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return sliceutil.Append(out, s.list, func(x scheduledSampling) admin.Sampling { return x.Sampling })
}
