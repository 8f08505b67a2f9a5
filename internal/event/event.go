// Package event marks the log records that also belong in a node's history. The mark travels in the record's context. So the parts of a node
// need not know of the history, and a message can be reworded freely:
//
//	log.WarnContext(event.Sick.Mark(), "Writes are refused")
package event

import (
	"context"
	"net/netip"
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

type markKey struct{}

type mark struct {
	kind Kind
	peer netip.Addr
}

// Mark returns the context for a log record that tells of an event of this kind.
func (k Kind) Mark() context.Context { return k.MarkPeer(netip.Addr{}) }

// MarkPeer is like Mark, for an event that has happened to another node.
func (k Kind) MarkPeer(peer netip.Addr) context.Context {
	return context.WithValue(context.Background(), markKey{}, mark{k, peer})
}

// Of returns the mark in a log record's context. The kind is "" if the record tells of no event.
func Of(ctx context.Context) (kind Kind, peer netip.Addr) {
	m, _ := ctx.Value(markKey{}).(mark)
	return m.kind, m.peer
}
