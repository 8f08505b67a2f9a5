package stream

import (
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/transfer"
)

const (
	// keptSessions is how many sessions are remembered.
	keptSessions = 256
	logEvery     = 30 * time.Second
)

// tracker keeps and logs the Progress of a session.
type tracker struct {
	opts *Options
	id   schema.UUID
	peer netip.AddrPort
	log  *slog.Logger

	mu       sync.Mutex // guards the rest
	progress operations.StreamProgress
	logged   time.Time
}

func (s *Service) trackLocked(id schema.UUID, plan Plan, peer netip.AddrPort, sending bool) *tracker {
	now := s.opts.Now()
	t := &tracker{
		opts: &s.opts, id: id, peer: peer, logged: now,
		log:      s.opts.Log.With(slog.String("operation", plan.Operation), slog.Any("peer", peer), slog.Bool("sending", sending)),
		progress: operations.StreamProgress{ID: id, Operation: plan.Operation, Peer: peer, Sending: sending, Begun: now, Updated: now},
	}
	if len(s.history) >= keptSessions {
		if i := slices.IndexFunc(s.history, func(t *tracker) bool { return t.get().Ended }); i >= 0 {
			s.history = slices.Delete(s.history, i, i+1)
		}
	}
	s.history = append(s.history, t)
	return t
}

// Sessions returns the running sessions and the latest ended ones, oldest first.
func (s *Service) Sessions() (out []operations.StreamProgress) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return sliceutil.Append(out, s.history, (*tracker).get)
}

func (t *tracker) get() operations.StreamProgress {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.progress
}

func (t *tracker) update(change func(*operations.StreamProgress)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.progress.Updated = t.opts.Now()
	change(&t.progress)
}

// prepared records which files the session will transfer, and returns their total size.
func (t *tracker) prepared(tables [][]transfer.Part) (bytes int64) {
	parts := slices.Concat(tables...)
	bytes = sliceutil.Sum(parts, func(p transfer.Part) int64 { return p.Bytes })
	t.update(func(p *operations.StreamProgress) { p.Files, p.Bytes = int64(len(parts)), bytes })
	return bytes
}

func (t *tracker) moved(bytes int) {
	t.update(func(p *operations.StreamProgress) {
		p.BytesDone += int64(bytes)
		p.Bytes = max(p.Bytes, p.BytesDone)
		if p.Updated.Sub(t.logged) >= logEvery {
			t.logged = p.Updated
			t.log.Info("Streaming", slog.Int64("bytes", p.BytesDone), slog.Int64("of", p.Bytes), slog.Int64("bytes_per_second", p.Speed()),
				slog.Int64("seconds_left", p.SecondsLeft()))
		}
	})
}

func (t *tracker) ended(err error) {
	t.update(func(p *operations.StreamProgress) {
		if p.Ended = true; err != nil {
			p.Failure = err.Error()
			// The receiver logs a busy sender itself, and tries again.
			if !errors.Is(err, errBusy) {
				t.log.Warn("A stream failed", slog.Any("reason", err))
			}
		} else if p.Bytes = p.BytesDone; p.Files > 0 {
			t.log.Info("A stream is complete", slog.Int64("files", p.Files), slog.Int64("bytes", p.Bytes), slog.Int64("bytes_per_second", p.Speed()))
		}
	})
}
