// Package event marks the log records that also belong in a node's history. The mark travels in the record's context. So the parts of a node
// need not know of the history, and a message can be reworded freely:
//
//	log.WarnContext(event.Begins(event.Writes, err), "Writes are refused")
package event

import (
	"context"
	"log/slog"
	"net/netip"
	"time"
)

// Kind says what has happened. Histories store these words.
type Kind string

// These are the kinds of events. Operation stands for any other change by nodetool, and Ring for a change of the membership.
const (
	Start     Kind = "start"
	Stop      Kind = "stop"
	Crash     Kind = "crash"
	Down      Kind = "down"
	Up        Kind = "up"
	Sick      Kind = "sick"
	Well      Kind = "well"
	Ring      Kind = "ring"
	Schema    Kind = "schema"
	Setting   Kind = "setting"
	Repair    Kind = "repair"
	Backup    Kind = "backup"
	Operation Kind = "operation"
)

// OfHealth reports whether the kind tells of the state of nodes. Such events need no login, and a flood of other events leaves room for them.
func (k Kind) OfHealth() bool {
	return k != Schema && k != Setting && k != Repair && k != Backup && k != Operation
}

// Ends returns the kind of state that an event of this kind ends, or "".
func (k Kind) Ends() Kind { return map[Kind]Kind{Up: Down, Well: Sick}[k] }

// These are the subjects of the events about a node's health.
const (
	Process     = "process"
	Service     = "service"
	Health      = "health"
	Readiness   = "readiness"
	Clock       = "clock"
	Disk        = "disk"
	Files       = "files"
	Writes      = "writes"
	Flushes     = "flushes"
	CommitLog   = "commit log"
	MetadataLog = "metadata log"
	Folder      = "data folder"
	SSTables    = "sstables"
	Indexes     = "indexes"
	Rows        = "rows"
)

// Event describes what has happened. An event of the kind Sick or Down begins a state. That state lasts until an event of the kind Well or
// Up has the same Subject and Peer, or until the node stops.
type Event struct {
	Kind Kind
	// Subject is the affected part of the node, or the name of a table, role, setting or command.
	Subject string
	// Peer is set if the event has happened to another node.
	Peer netip.Addr
	// Cause says why it has happened, and Role who has ordered it. Both may be empty.
	Cause, Role string
	// Text replaces the message of the log record, unless it is empty.
	Text string
	// Over is true for a fault that begins no state, because it has passed already.
	Over bool
	// Ago is the time since the event, if the node has noticed it late. For an event that begins or ends no state, that is its duration.
	Ago time.Duration
	// Routine is true for work that runs in many small pieces. The history keeps only one such event an hour.
	Routine bool
}

type markKey struct{}

// Mark returns the context for a log record that tells of the event.
func (e Event) Mark() context.Context { return context.WithValue(context.Background(), markKey{}, e) }

// Note records an event that needs no line in the usual log. The event must have a Text.
func (e Event) Note(log *slog.Logger) { log.DebugContext(e.Mark(), e.Text) }

// Begins marks the beginning of a fault. The cause may be nil.
func Begins(subject string, cause error) context.Context {
	return Event{Kind: Sick, Subject: subject, Cause: textOf(cause)}.Mark()
}

// Ends marks the end of a fault. The history ignores the mark if the subject has no fault.
func Ends(subject string) context.Context { return Event{Kind: Well, Subject: subject}.Mark() }

// Strikes marks a fault that does not last. The cause may be nil.
func Strikes(subject string, cause error) context.Context {
	return Event{Kind: Sick, Subject: subject, Cause: textOf(cause), Over: true}.Mark()
}

func textOf(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// Of returns the event in a log record's context. Its kind is "" if the record tells of no event.
func Of(ctx context.Context) Event {
	e, _ := ctx.Value(markKey{}).(Event)
	return e
}
