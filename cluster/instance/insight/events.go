package insight

import (
	"context"
	"log/slog"

	"github.com/helenusdb/helenus/cluster/history"
	"github.com/helenusdb/helenus/internal/event"
)

// scheduledRepairPause is the least number of seconds between two events about scheduled repairs, which run in many small pieces.
const scheduledRepairPause = 3600

// noteRecord records the event that a log record tells of, if any.
func (s *Service) noteRecord(ctx context.Context, r *slog.Record) {
	kind, peer := event.Of(ctx)
	recorder, e := s.recorder.Load(), history.Event{Kind: kind, Text: r.Message}
	if recorder == nil || kind == "" {
		return
	}
	attrs := map[string]string{}
	for a := range r.Attrs {
		attrs[a.Key] = a.Value.String()
	}
	switch e.Kind {
	case event.Up, event.Down:
		e.Peer = peer.String()
		e.Text = "Node " + e.Peer + " is " + string(e.Kind)
	case event.Repair:
		if e.Text = "Repaired the keyspace " + attrs["keyspace"]; attrs["preview"] == "true" {
			return
		}
		if attrs["scheduled"] == "true" {
			if r.Time.Unix()-s.scheduledRepair.Load() < scheduledRepairPause {
				return
			}
			s.scheduledRepair.Store(r.Time.Unix())
			e.Text = "Scheduled repairs are running, now in the keyspace " + attrs["keyspace"]
		}
	case event.Operation:
		if recorder.NoteSettings() {
			return
		}
		outcome := " ended after "
		if attrs["error"] != "" {
			outcome = " failed after "
		}
		e.Text = "nodetool " + attrs["verb"] + outcome + attrs["took_ms"] + " ms"
	case event.Stop: // a drain promises that the files change no more
		recorder.Close(true)
	}
	recorder.Note(e)
}
