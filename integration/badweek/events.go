package main

import (
	"context"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	past "github.com/helenusdb/helenus/cluster/history"
	"github.com/helenusdb/helenus/cluster/instance/insight"
	"github.com/helenusdb/helenus/internal/event"
)

// This file compares the events in the nodes' histories with the faults that the week has injected.

const (
	// endSlack is how far the end of an event may lie from the end of its fault. A node suspects a link for ten seconds after the last sign.
	endSlack = 15 * time.Second
	// longestHold is how long a node may go on to avoid a disk that has stalled again and again.
	longestHold = 3 * time.Minute
)

// faultSubjects lists the kinds of injected faults, with the subjects of the events that tell of them.
var faultSubjects = map[string][]string{
	"outage":       {event.Process},
	"pause":        {event.Process},
	"wrong clock":  {event.Clock},
	"slow disk":    {event.Disk},
	"full disk":    {event.Writes, event.Flushes, event.Folder, event.MetadataLog, event.Disk},
	"failing disk": {event.Writes, event.Flushes, event.Folder, event.MetadataLog, event.Disk, event.CommitLog, event.Service},
	"sick link":    {event.Health, event.Readiness, event.Process},
	"damage":       {event.SSTables, event.Indexes, event.Rows, event.Folder, event.CommitLog},
}

// injury is a fault of one node for which no event has been found yet. Its end is zero while it lasts.
type injury struct {
	kind, address string
	began, ended  time.Time
}

// injure records the beginning of a fault, unless the node has one of that kind already.
func (n *node) injure(kind string) {
	if !n.old && !n.suffers(kind) {
		n.injuries = append(n.injuries, &injury{kind: kind, address: n.address, began: time.Now()})
	}
}

func (n *node) suffers(kind string) bool {
	return slices.ContainsFunc(n.injuries, func(i *injury) bool { return i.kind == kind && i.ended.IsZero() })
}

// cure records the end of a fault.
func (n *node) cure(kind string) {
	for _, i := range n.injuries {
		if i.kind == kind && i.ended.IsZero() {
			i.ended = time.Now()
		}
	}
}

// noteDamage records that files of the node were spoiled, removed or replaced by older ones.
func (n *node) noteDamage() {
	n.injure("damage")
	n.cure("damage")
}

// toldEvent is an event from the history of a node, with its times on the true clock.
type toldEvent struct {
	past.Event
	by *node
}

// tellsOf reports whether the event names the node of a fault that has ended, and has ended with that fault.
func (e *toldEvent) tellsOf(n *node, i *injury) bool {
	if e.Peer != i.address && (e.Peer != "" || e.by != n) || !slices.Contains(faultSubjects[i.kind], e.Subject) || e.End == 0 || i.ended.IsZero() {
		return false
	}
	if (i.kind == "pause") != (e.Kind == event.Sick && e.Subject == event.Process) {
		return false
	}
	at, end := time.UnixMilli(e.At), time.UnixMilli(e.End)
	if i.kind == "damage" { // it lasts until a node happens to read the file
		return at.After(i.began)
	}
	return at.Before(i.ended.Add(2*time.Second)) && end.After(i.began) && end.Sub(i.ended).Abs() <= endSlack
}

// toldEvents asks each node for its own events, because a range of time means something else on each wrong clock.
func (w *week) toldEvents() (all []toldEvent) {
	for _, n := range w.those(func(n *node) bool { return n.up() && !n.old }) {
		var p insight.Past
		await("the history is read", func() error {
			return post(context.Background(), n.address, "console/past", admin.QuerySelection{From: -time.Hour.Milliseconds()}, &p)
		})
		for _, x := range p.Nodes {
			for i := 0; x.HostID == n.id && x.Report != nil && i < len(x.Events); i++ {
				e, ahead := x.Events[i], n.machine.Clock.Milliseconds()
				if e.At -= ahead; e.End != 0 {
					e.End -= ahead
				}
				all = append(all, toldEvent{e, n})
			}
		}
	}
	return all
}

// matchEvents ticks off the faults that have their events by now, and returns the events of the states that last.
func (w *week) matchEvents() (lasting []toldEvent) {
	events := w.toldEvents()
	for _, n := range w.made {
		if !slices.Contains(w.members, n) {
			n.cure("outage")
		}
		n.injuries = slices.DeleteFunc(n.injuries, func(i *injury) bool {
			told := slices.ContainsFunc(events, func(e toldEvent) bool { return e.tellsOf(n, i) })
			if told {
				w.audit[i.kind+": faults with an event"]++
			}
			return told
		})
	}
	return slices.DeleteFunc(events, func(e toldEvent) bool { return !e.Lasts })
}

// closeEvents ends the week if a state outlasts all faults. It only counts the faults without an event, because a node cannot tell of a
// fault that it has never met, such as a failing file that it has not written.
func (w *week) closeEvents() (untold int) {
	w.correctClocks()
	w.acceptClocks()
	awaitFor(longestHold+patience, "all states end", func() error {
		if lasting := w.matchEvents(); len(lasting) > 0 {
			return faultf(wrong, "%v shows a state that has ended: %+v", lasting[0].by, lasting[0].Event)
		}
		return nil
	})
	for _, n := range w.made {
		for _, i := range n.injuries {
			w.note("  no event tells of the %s of %v from %s to %s", i.kind, n, i.began.UTC().Format(clock), i.ended.UTC().Format(clock))
			w.audit[i.kind+": faults without an event"]++
			untold++
		}
	}
	return untold
}
