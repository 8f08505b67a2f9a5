package migration

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/origin"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Active implements session.Migration.
func (s *Service) Active() bool { return s.record().Phase != metadata.NotMigrating }

// Moves implements session.Migration.
func (s *Service) Moves(keyspace string) bool { return s.record().Moves(keyspace) }

// Mirror implements session.Migration.
func (s *Service) Mirror(ctx context.Context, write func(exec.Mirror) error) error {
	p, err := s.enter(ctx, toChange)
	if err != nil {
		return err
	}
	if p == nil {
		return write(nil)
	}
	defer s.gate.leave()
	return write(p)
}

// Read implements exec.Reader with the side that decides. A paging state is a position, so it outlasts a switch.
func (s *Service) Read(ctx context.Context, rd *request.Read, cl cql.Consistency) (row.Iterator, error) {
	why := toRead
	if cl.IsSerial() {
		why = toChange
	}
	p, err := s.enter(ctx, why)
	if err != nil {
		return nil, err
	}
	if p == nil {
		return s.node.Read(ctx, rd, cl)
	}
	if !cl.IsSerial() {
		s.gate.leave() // both sides have all acknowledged writes after a switch
		return p.decider().Read(ctx, rd, cl)
	}
	end := func() {
		for _, key := range rd.Keys {
			p.notePaxos(rd.Table, key, cl)
		}
		s.gate.leave()
	}
	it, err := p.decider().Read(ctx, rd, cl)
	if err != nil {
		end()
		return nil, err
	}
	return serialRows{it, end}, nil
}

// serialRows are the rows of a SERIAL read, which may finish a conditional write until it is closed.
type serialRows struct {
	row.Iterator
	end func()
}

// Close implements row.Iterator.
func (s serialRows) Close() {
	s.Iterator.Close()
	s.end()
}

// passage is the way of a request or of a mend, for which one side decides.
type passage struct {
	*run
	originDecides bool
}

// OriginDecides implements exec.Mirror.
func (p *passage) OriginDecides() bool { return p.originDecides }

func (p *passage) decider() exec.Reader {
	if p.originDecides {
		return p.origin
	}
	return p.node
}

// Write implements exec.Mirror.
func (p *passage) Write(ctx context.Context, w *exec.Mirrored, here func() error) error {
	w.Level = stored(w.Level)
	first, second := here, func() error { return p.origin.Write(context.WithoutCancel(ctx), w) }
	if p.originDecides {
		first, second = second, first
	}
	// An increment would count twice here, once more with the origin's total. A deletion leaves a tombstone that CQL does not show.
	oneSided := p.originDecides && w.Kind == cql.WriteCounter && !lists.All(w.Statements, func(s exec.Statement) bool { return s.Verb == planner.Delete })
	err := first()
	if origin.Rejected(err) && w.Kind != cql.WriteCAS && w.Kind != cql.WriteCounter {
		return err
	}
	applied := err == nil
	if applied && !oneSided {
		err = second()
	}
	p.note(w, oneSided || w.Earlier != nil, err)
	if applied && err != nil {
		return origin.Unknown(err, w.Level, w.Kind)
	}
	return err
}

// Decide implements exec.Mirror.
func (p *passage) Decide(ctx context.Context, w *exec.Mirrored, here func() error) ([]string, [][][]byte, error) {
	w.Level = stored(w.Level)
	columns, rows, err := p.origin.Decide(context.WithoutCancel(ctx), w)
	var missed error
	if err == nil && here != nil && len(rows) > 0 && len(rows[0]) > 0 && bytes.Equal(rows[0][0], []byte{1}) {
		missed = here() // the client's write has succeeded either way, and the comparison brings its cells
	}
	p.note(w, true, cmp.Or(err, missed)) // Cassandra may say that a write was not applied which an earlier round has applied
	return columns, rows, err
}

// stored returns a level at which a replica has the write, so that a read at ALL finds it. ANY is content with a hint.
func stored(cl cql.Consistency) cql.Consistency {
	if cl == cql.Any {
		return cql.One
	}
	return cl
}

// lateAfter is the age from which a write's timestamp counts as one of the past. Such a write may meet a tombstone or a row marker that
// only one side has, so its row is compared.
const lateAfter = time.Second

// note opens the keys in which the sides may differ after a write.
func (p *passage) note(w *exec.Mirrored, oneSided bool, err error) {
	if !compares(p.record()) {
		return
	}
	var why reason
	if err != nil {
		why = reason{serial: w.Serial, inFlight: inFlightTime}
		if w.Kind == cql.WriteBatch && !origin.Rejected(err) {
			why.inFlight += 2*p.node.Timeouts().Write + replayTime
		}
	}
	present := p.clock.Wall().Add(-lateAfter).UnixMicro()
	for _, list := range [][]exec.Statement{w.Statements, w.Earlier} {
		for i := range list {
			if s := &list[i]; err != nil || oneSided || s.Timestamp < present || mayDiverge(s) {
				for _, sc := range scopesOf(s) {
					p.reopen(sc, why)
				}
			}
		}
	}
	if w.Kind == cql.WriteCAS {
		p.notePaxos(w.Table, w.Key, w.Serial)
	}
}

// notePaxos opens a whole partition at its first round in a pass. That round may have finished a proposal that nobody
// here knows of.
func (p *passage) notePaxos(t *schema.Table, key []byte, serial cql.Consistency) {
	if m := p.record(); compares(m) {
		if sc := partitionScope(t, bytes.Clone(key)); p.open.isFirst(sc, m.Pass) {
			p.reopen(sc, reason{serial: serial})
		}
	}
}

// mayDiverge reports whether a statement can leave the sides different although both have applied it. Each side makes
// its own ids of list elements and timestamps of counters. And a row that loses its last cell shows whether its marker
// was guessed right. An increment that has reached one side can also make two totals look equal that are not.
func mayDiverge(s *exec.Statement) bool {
	if s.Table.Counter {
		return true
	}
	if s.Verb == planner.Delete {
		return len(s.Assignments) > 0
	}
	keepsRow := s.Verb == planner.Insert
	for _, a := range s.Assignments {
		if isList(a.Column) && !a.Value.Unset {
			return true
		}
		keepsRow = keepsRow || a.Kind == planner.OpSet && a.Value.Bytes != nil && a.Column.Kind == schema.Regular
	}
	return !keepsRow && slices.ContainsFunc(s.Assignments, func(a exec.Assignment) bool {
		return !a.Value.Unset && (a.Value.Bytes == nil || a.Kind == planner.OpOverwrite || a.Kind == planner.OpDiscard)
	})
}

func isList(c *schema.Column) bool { return c.Type.Kind == types.List && c.Type.IsMultiCell() }
