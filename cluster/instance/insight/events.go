package insight

import (
	"log/slog"
	"net/netip"
	"strings"

	"github.com/helenusdb/helenus/cluster/history"
)

// eventLines lists the beginnings of the log messages that become events. The history takes its events from the log, so that the parts of
// a node need not know of it. TestEventLinesAreLogged finds each of these texts in the source.
var eventLines = []struct {
	prefix string
	kind   history.EventKind
}{
	{"This node is sick: ", history.Sick},
	{"This node sends its clients to other nodes", history.Sick},
	{"This node is not ready, because it is sick", history.Sick},
	{"Requests avoid node ", history.Sick},
	{"Writes are refused", history.Sick},
	{"The commit log has failed", history.Sick},
	{"Stopping gossip and the native transport", history.Sick},
	{"Compaction is behind", history.Sick},
	{"An SSTable is damaged", history.Sick},
	{"The disk of this node is quick again", history.Well},
	{"This node is ready again", history.Well},
	{"Writes are accepted again", history.Well},
	{"Writes to a table are no longer slowed", history.Well},
	{"This node has its share of the data", history.Ring},
	{"DECOMMISSIONED: ", history.Ring},
	{"Node /", history.Ring},
	{"Node ", history.Well},
	{"InetAddress /", history.Up},
	{"Repaired", history.Repair},
	{"Admin verb", history.Operation},
	{"DRAINING: ", history.Stop},
}

// scheduledRepairPause is the least number of seconds between two events about scheduled repairs, which run in many small pieces.
const scheduledRepairPause = 3600

// noteRecord records the event that a log record tells of, if any.
func (s *Service) noteRecord(r *slog.Record) {
	recorder, e := s.recorder.Load(), history.Event{Text: r.Message}
	for i := 0; i < len(eventLines) && e.Kind == ""; i++ {
		if strings.HasPrefix(r.Message, eventLines[i].prefix) {
			e.Kind = eventLines[i].kind
		}
	}
	// Each start logs the state NORMAL of all members.
	if recorder == nil || e.Kind == "" || strings.HasSuffix(r.Message, "state jump to NORMAL") {
		return
	}
	attrs := map[string]string{}
	for a := range r.Attrs {
		attrs[a.Key] = a.Value.String()
	}
	switch e.Kind {
	case history.Up:
		address, state, _ := strings.Cut(strings.TrimPrefix(r.Message, "InetAddress /"), " is now ")
		peer, _ := netip.ParseAddrPort(address)
		if e.Peer = peer.Addr().String(); state == "DOWN" {
			e.Kind = history.Down
		}
		e.Text = "Node " + e.Peer + " is " + string(e.Kind)
	case history.Repair:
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
	case history.Operation:
		if recorder.NoteSettings() {
			return
		}
		outcome := " ended after "
		if attrs["error"] != "" {
			outcome = " failed after "
		}
		e.Text = "nodetool " + attrs["verb"] + outcome + attrs["took_ms"] + " ms"
	case history.Stop: // a drain promises that the files change no more
		recorder.Close(true)
	}
	recorder.Note(e)
}
