// Package insight tells operators what a cluster has been doing. It connects a node's statistics by statement and its history to the
// node, and collects them from all members for nodetool topqueries, the web console and helenus diagnose. The main type is Service.
package insight

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/admin/history"
	"github.com/helenusdb/helenus/cluster/admin/largest"
	"github.com/helenusdb/helenus/cluster/admin/report"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/errorcount"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/planner/impact"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options connect a Service to its node.
type Options struct {
	Node       *node.Node
	Statements *statements.Table
	Largest    *largest.Finder
	// Checker is session.Handler.Checker.
	Checker func(context.Context, statements.Viewer, time.Duration) *impact.Checker
	// Server returns the CQL server, or nil while that is off. Errors returns the numbers of errors that clients have got.
	Server func() *server.Server
	Errors func() errorcount.Counts
	// ForgetRoles empties the caches of roles and permissions.
	ForgetRoles func()
	// History turns the history on. FS and Dir give its folder, as in history.Options.
	History bool
	FS      vfs.FS
	Dir     string
	Version string
	Log     *slog.Logger
	// Now replaces the wall clock, unless it is nil.
	Now func() time.Time
}

// Service is safe for concurrent use. Before Open, it only takes log records.
type Service struct {
	o      Options
	opened atomic.Bool
	// recorder is nil while there is no history.
	recorder atomic.Pointer[history.Recorder]
	lines    logLines
	events   eventFeed
}

// Open starts the service. The node's Inspector must be open.
func (s *Service) Open(o Options) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if s.o = o; o.History {
		s.recorder.Store(history.Open(history.Options{
			FS: o.FS, Dir: o.Dir, Version: o.Version, Log: o.Log, Now: o.Now,
			Statements: o.Statements, Metrics: s.metrics, Settings: s.settings,
		}))
		s.events.open(s.recorder.Load(), o.Now)
	}
	o.Node.OnSchemaEvent(s.followSchema())
	s.opened.Store(true)
}

// Close ends the history. Only the first call says whether the stop was orderly.
func (s *Service) Close(orderly bool) {
	if r := s.recorder.Load(); r != nil {
		r.Close(orderly)
	}
}

// Note records an event, if the node has a history.
func (s *Service) Note(e history.Event) {
	if r := s.recorder.Load(); r != nil {
		r.Note(e)
	}
}

// metrics returns the node's figures for its history.
func (s *Service) metrics() history.Metrics {
	m := s.o.Node.Inspector.HistoryMetrics()
	if srv := s.o.Server(); srv != nil {
		m[history.Connections] = int64(srv.Stats().Connections)
	}
	m.SetErrors(s.o.Errors())
	// A node that has left, or has a new address, never comes up again at the old one. Each sample and each query passes here.
	if r := s.recorder.Load(); r != nil {
		r.EndStates(func(e *history.Event) bool { return e.Peer != "" && !s.o.Node.Inspector.HasMember(e.Peer) })
	}
	return m
}

// RoleDropped makes all nodes that answer in time close the connections of a role, and forget its statements.
func (s *Service) RoleDropped(ctx context.Context, name string) {
	ask[admin.Nothing](ctx, s, question{DroppedRole: name}, time.Second/4)
}

// RoleLocked makes all nodes that answer in time close the connections of a role.
func (s *Service) RoleLocked(ctx context.Context, name string) {
	ask[admin.Nothing](ctx, s, question{LockedRole: name}, time.Second/4)
}

// disconnect closes the connections of a role. It first empties the caches, because drivers reconnect at once.
func (s *Service) disconnect(role string) {
	s.o.ForgetRoles()
	if srv := s.o.Server(); srv != nil {
		srv.Disconnect(func(_ netip.AddrPort, user string) bool { return user == role })
	}
}

// Verbs returns the handlers of the service's admin verbs.
func (s *Service) Verbs() []admin.Handler {
	return []admin.Handler{
		admin.DiagnoseVerb.By(s.diagnose),
		admin.LargestPartitionsVerb.By(s.ownLargest),
		admin.TopQueriesVerb.By(func(ctx context.Context, a admin.QuerySelection) (admin.TopQueries, error) {
			return s.TopQueries(ctx, a, statements.Viewer{All: true})
		}),
	}
}

// question is what one node asks the others, as JSON.
type question struct {
	// Totals asks for the statistics since the start, and History for a part of the history. The answer is a history.Report, or null if
	// there is no history.
	Totals  *statements.Viewer `json:"totals,omitempty"`
	History *history.Query     `json:"history,omitempty"`
	// Files and Profile ask for an admin.Diagnosis.
	Files       bool           `json:"files,omitempty"`
	Profile     *admin.Profile `json:"profile,omitempty"`
	DroppedRole string         `json:"dropped_role,omitempty"`
	LockedRole  string         `json:"locked_role,omitempty"`
	// Largest asks for an admin.LargestPartitions.
	Largest bool `json:"largest,omitempty"`
	// Known asks for a history.Report with the statements that have run lately in this keyspace.
	Known string `json:"known,omitempty"`
	// These fields ask for a statements.Failure, for a list of RunningStatement, and for a cancellation, all on behalf of Viewer.
	Failure statements.ID     `json:"failure,omitempty"`
	Running bool              `json:"running,omitempty"`
	Cancel  fair.ID           `json:"cancel,omitempty"`
	Viewer  statements.Viewer `json:"viewer,omitzero"`
}

// answerTime is how long a node may take to answer.
const answerTime = 10 * time.Second

// Answer answers the question of a member, which may be this node.
func (s *Service) Answer(ctx context.Context, text string) (any, error) {
	var q question
	switch err := json.Unmarshal([]byte(text), &q); {
	case !s.opened.Load():
		return nil, errors.New("the node is starting")
	case err != nil:
	case q.Known != "":
		return s.ownKnown(q.Known), nil
	case q.Failure != 0:
		return s.o.Statements.LastFailure(q.Failure, q.Viewer), nil
	case q.Largest:
		return s.ownLargest(ctx, admin.StatsArguments{})
	case q.Running:
		return s.ownRunning(q.Viewer), nil
	case q.Cancel != 0:
		return s.cancelOwn(q.Cancel, q.Viewer), nil
	case q.Totals != nil:
		return history.Report{Statements: q.Totals.Visible(s.o.Statements.Totals())}, nil
	case q.History != nil:
		return s.ownHistory(ctx, *q.History)
	case q.Files:
		return s.ownFiles(ctx), nil
	case q.Profile != nil:
		return ownProfile(ctx, *q.Profile), nil
	case q.LockedRole != "":
		s.disconnect(q.LockedRole)
		return admin.Nothing{}, nil
	case q.DroppedRole != "":
		s.disconnect(q.DroppedRole)
		s.o.Statements.Forget(func(in *statements.Info) bool { return in.Role == q.DroppedRole })
		s.Note(history.Event{Kind: event.Schema, Subject: q.DroppedRole, Text: "The role " + q.DroppedRole + " was dropped", DroppedRole: q.DroppedRole})
		return admin.Nothing{}, nil
	}
	return nil, report.ErrUnknownQuestion
}

// ownHistory returns nil if the history is off. It gives the disk half of the time that is left for the answer.
func (s *Service) ownHistory(ctx context.Context, q history.Query) (*history.Report, error) {
	r, left := s.recorder.Load(), answerTime
	if r == nil {
		return nil, nil
	}
	if deadline, ok := ctx.Deadline(); ok {
		left = min(left, time.Until(deadline))
	}
	ctx, cancel := context.WithTimeout(ctx, left/2)
	defer cancel()
	return r.Read(ctx, q)
}

// told is a member's answer, which is nil if the member is silent.
type told[T any] struct {
	admin.Asked
	answer *T
}

func ask[T any](ctx context.Context, s *Service, q question, patience time.Duration) (all []told[T]) {
	text, _ := json.Marshal(q) // plain data cannot fail
	// A schema change waits for the known statements, and a sick node must not hold it up.
	for _, a := range s.o.Node.Inspector.AskAll(ctx, string(text), patience, q.Known != "") {
		t := told[T]{Asked: a.Asked}
		if a.Silence == "" && json.Unmarshal(a.Body, &t.answer) != nil {
			t.Silence, t.answer = operations.NoAnswer, nil
		}
		all = append(all, t)
	}
	return all
}
