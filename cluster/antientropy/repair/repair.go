package repair

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Repair describes which data to repair and on which replicas.
type Repair struct {
	Table *schema.Table
	Range request.KeyRange
	// Among is a function that selects the replicas that take part. If it is nil, all replicas take part.
	Among func(replicas []*ring.Node) ([]*ring.Node, error)
	// Rows is how many live rows are compared at a time; 0 means the default.
	Rows int
	// Lane returns a name for a replica. Replicas with the same name are asked one at a time. If Lane is nil, all replicas are asked in
	// parallel.
	Lane func(*ring.Node) string
	// Rest is a function that throttles the repair. It gets the time that this node has worked on a step, and returns how long to pause
	// after that step. If it is nil, the repair never pauses.
	Rest func(worked time.Duration) time.Duration
	// Reached is an optional callback that reports progress. After each step of the repair, it gets the token up to which the range is now
	// repaired.
	Reached func(token.Token)
	// Preview finds the differences without repairing them.
	Preview bool
	// Pull makes the repair write only to this node. The other replicas serve as sources.
	Pull bool
	// Push makes the repair write only to the other nodes.
	Push bool
	// Only is a filter. It can limit the search for differences to either the repaired or the unrepaired data.
	Only request.RepairState
	// Since is a write timestamp. If it is positive, the repair covers only data with this timestamp or a higher one.
	Since int64
	// Tally receives the counts of what the repair does. It may be read while the repair runs.
	Tally *Tally

	// lacking lists replicas that are known to have lost rows. They take part in the repair with the rows that they still have, instead of
	// answering ErrLacking. If Pull is set, this node too takes part with the rows that it has, even if it is not listed.
	lacking []*ring.Node
	// surplus, unless nil, makes the repair include the tombstones that can be purged, and receives what only this node has.
	surplus *Surplus
	// source is an optional replica that has all the rows that this node needs. It is used only by a repair that writes to this node
	// alone. The source's rows are copied without a comparison, if they fit into one answer.
	source *ring.Node
	// shadowed, unless nil, makes the repair include the tombstones that can be purged, and write only to the partitions with these keys.
	shadowed map[string]bool
	// hasty makes the repair fail at the first timeout, without retrying.
	hasty bool
	// heard is an optional callback that gets the latency of each answer.
	heard func(from *ring.Node, took time.Duration)
}

// Tally counts what a repair has done. Its byte counts cover only the messages between nodes.
type Tally struct {
	Pieces, Differing atomic.Int64
	// Elements counts the items of data, such as rows, that at least one replica lacked.
	Elements atomic.Int64
	// Compared is the size of the requests and hashes in bytes. Fetched is the size of the rows that were fetched from other replicas.
	Compared, Fetched atomic.Int64
	// Sent is the size in bytes of the rows that were sent to the replicas that lacked them.
	Sent atomic.Int64
}

const (
	// pieceRows is the default number of live rows compared at a time. It is half the limit of an answer, to leave room
	// for concurrent writes.
	pieceRows = 5000
	// groupElements is the number of row hashes that share one checksum when many rows are compared at a time.
	groupElements = 8
	// repairTries is the number of attempts to repair one part of a range. repairPause is the delay between two attempts.
	repairTries = 4
	repairPause = 500 * time.Millisecond
	// lackingTries is the number of attempts if a replica answers ErrLacking. It is higher than repairTries, because that replica needs
	// time to fetch its lost rows. The replica may have noticed the loss only during this repair's read.
	lackingTries = 20
)

// errGrown means that the rows being compared have grown during the comparison, and no longer fit into one reply.
var errGrown = errors.New("a partition grows faster than it can be compared")

// Run repairs a range of a table in pieces of a few thousand rows. For each piece it compares the replicas' hashes, sends each replica
// what it lacks, and waits for the acknowledgements. Tombstones older than gc_grace_seconds are ignored, unless they delete a row that
// another replica has. During a move, pending replicas receive the repaired rows too.
//
// Source: org.apache.cassandra.repair.RepairJob. Unlike in Cassandra, the depth of the hash trees adapts to the data.
func (what *Repair) Run(ctx context.Context, by Coordinator) error {
	c := nodeOf(by)
	r := &repair{Repair: what, c: c, ctx: ctx, layout: row.NewLayout(what.Table), left: what.Range}
	usual := cmp.Or(what.Rows, pieceRows)
	r.rows = usual
	if r.Tally == nil {
		r.Tally = new(Tally)
	}
	for try := 1; ; try++ {
		r.begun, r.waited = c.Clock.Now(), 0
		more, err := r.next()
		switch {
		case err == nil && !more:
			if err := r.rest(); err != nil {
				return err
			}
			return r.unshadow()
		case err == nil:
			try, r.rows = 0, usual
			r.Tally.Pieces.Add(1)
			if r.Reached != nil && !r.left.Start.Open {
				r.Reached(r.left.Start.Token)
			}
			if err = r.rest(); err == nil && r.within == nil {
				err = r.unshadow()
			}
			if err != nil {
				return err
			}
		case ctx.Err() != nil:
			return ctx.Err()
		case r.hasty && errors.Is(err, messaging.ErrTimeout):
			return err
		case errors.Is(err, coordinator.ErrTruncating):
			try = 0
			if err := c.sleep(ctx, repairPause/10); err != nil {
				return err
			}
		case try >= lackingTries, try >= repairTries && !coordinator.IsLacking(err), r.Pull && coordinator.IsLacking(err), !coordinator.IsSilent(err) && !errors.Is(err, errGrown):
			return err
		case errors.Is(err, errGrown):
			r.rows = max(r.rows/8, 1)
		default:
			if err := c.sleep(ctx, repairPause); err != nil {
				return err
			}
		}
	}
}

// rest pauses after one step of the repair, for a time that depends on how long this node has worked. Time spent waiting for other nodes
// does not count as work.
func (r *repair) rest() error {
	if r.Rest == nil {
		return nil
	}
	return r.c.sleep(r.ctx, r.Rest(r.c.Clock.Now().Sub(r.begun)-r.waited))
}

// repair is the progress of one Repair.
type repair struct {
	*Repair
	c      *node
	ctx    context.Context //nolint:containedctx // of one call
	layout *row.Layout
	// left is the part of the range that has not been repaired yet.
	left request.KeyRange
	// within is set while the repair works through a partition that is too large to compare in one step, and is nil otherwise. It holds
	// the position at which to resume. The rest of that partition is repaired before the remaining range.
	within *request.Position
	// rows is the number of live rows to compare in the next step. It shrinks when the rows of a step did not fit into one reply.
	rows int
	// rechecked is the key of the last partition that the method "recheck" has compared in full.
	rechecked []byte
	// begun is the time at which the current step of the repair began.
	begun time.Time
	// waited is how long the current step has waited for other nodes.
	waited time.Duration
	// old lists the partitions in which the repair has copied rows that are older than gc_grace_seconds (see unshadow).
	old []request.KeyBound
	// copied is set once the repair has tried to copy the rows from Repair.source.
	copied bool

	// p is the placement of the rows that are being compared.
	p *ring.Placement
	// nodes lists the replicas of the rows that are being compared.
	nodes []*ring.Node
	// sums[i] is a checksum of the rows on nodes[i]. Rows are compared in groups. The checksum is the sum of the row hashes in the groups
	// that differ between the replicas.
	sums []uint64
}

// This method repairs the first rows of the remaining range, as many as fit into one comparison. It returns true if more of the range may
// be left.
func (r *repair) next() (more bool, err error) {
	if r.p = r.c.Cluster.Placement(r.Table); r.p == nil {
		return false, nil // there is no such keyspace any more
	}
	if r.source != nil && !r.copied {
		r.copied = true
		if err := r.copy(); err == nil || r.hasty && errors.Is(err, messaging.ErrTimeout) {
			return false, err
		}
	}
	rd := &request.Read{Table: r.Table, Now: r.c.Time.Trusted().Unix(), RowLimit: r.rows, ForRepair: true, Only: r.Only, Since: r.Since}
	if r.shadowed != nil || r.surplus != nil {
		rd.Now = beforeAnyPurge(r.Table)
	}
	// This flag becomes true if the range being compared reaches the end of the repair's range.
	last := false
	if r.within != nil {
		rd.Keys = [][]byte{r.within.Key}
		if r.within.Clustering != nil {
			rd.After = r.within
		}
		r.nodes = r.p.Replicas(r.c.token(r.within.Key))
	} else {
		rd.Range, r.nodes, last = r.span()
	}
	if r.Among != nil {
		if r.nodes, err = r.Among(r.nodes); err != nil {
			return false, err
		}
	}
	end := &outline{}
	if len(r.nodes) > 1 {
		if end, err = r.piece(rd); err != nil {
			return false, err
		}
	}
	return r.pass(rd, end, last), nil
}

// span returns the longest prefix of the remaining range whose keys all have the same replicas. The result "last" is true if that prefix
// reaches the end of the repair's range.
func (r *repair) span() (rg request.KeyRange, replicas []*ring.Node, last bool) {
	spans := r.p.Spans()
	for i := range spans {
		x := &spans[i]
		if s := r.left.Start; !x.OpenEnd && !s.Open {
			if c := x.End.Compare(s.Token); c < 0 || c == 0 && s.Key == nil && !s.Inclusive {
				continue
			}
		}
		rg = coordinator.Clip(r.left, x)
		if rg.Start.Open || rg.End.Open || rg.Start.Token.Compare(rg.End.Token) <= 0 {
			return rg, x.Replicas, x.OpenEnd || !r.left.End.Open && !x.End.Less(r.left.End.Token)
		}
		break
	}
	return r.left, nil, true
}

// This method advances the repair's position past the rows that were just compared, and reports whether more of the range may be left. The
// parameter "last" is true if rd reaches the end of the repair's range.
func (r *repair) pass(rd *request.Read, end *outline, last bool) (more bool) {
	switch {
	case end.after != nil:
		r.within = &request.Position{Key: end.key, Clustering: end.after}
	case r.within != nil:
		r.left.Start = request.KeyBound{Token: r.c.token(r.within.Key), Key: r.within.Key}
		r.within = nil
	case end.key != nil:
		r.left.Start = request.KeyBound{Token: r.c.token(end.key), Key: end.key, Inclusive: end.before}
	default:
		r.left.Start = request.KeyBound{Token: rd.Range.End.Token}
		return !last
	}
	return true
}

// This method repairs the first rows that rd selects, as many as fit into one comparison. It returns the position at which it stopped.
func (r *repair) piece(rd *request.Read) (*outline, error) {
	outlines, err := r.outlines(rd)
	if err != nil {
		return nil, err
	}
	end, count := outlines[0], 0
	for _, o := range outlines {
		count = max(count, o.count)
		if r.compare(o, end) < 0 {
			end = o
		}
	}
	if !slices.ContainsFunc(outlines, func(o *outline) bool { return o.digest != end.digest }) {
		return end, nil
	}
	if r.Only != request.AllData {
		return end, r.recheck(r.until(rd, end), count)
	}
	r.Tally.Differing.Add(1)
	return end, r.reconcile(r.until(rd, end), count)
}

// outlines asks each replica for the outline of its answer to rd.
func (r *repair) outlines(rd *request.Read) ([]*outline, error) {
	outlines := make([]*outline, len(r.nodes))
	return outlines, r.all(askOutline, nil, rd, func(i int, b []byte) (err error) {
		outlines[i], err = decodeOutline(b, r.Table)
		return err
	})
}

// compare orders two replicas' answers by the position at which they end. The result is negative if answer "a" ends before answer "b".
func (r *repair) compare(a, b *outline) int {
	switch {
	case a.key == nil || b.key == nil:
		return row.CompareBools(a.key == nil, b.key == nil) // nil is the end of the range
	case !bytes.Equal(a.key, b.key):
		return cmp.Or(r.c.token(a.key).Compare(r.c.token(b.key)), bytes.Compare(a.key, b.key))
	case a.after == nil || b.after == nil:
		return cmp.Compare(len(b.after), len(a.after))
	}
	return row.CompareClustering(r.Table, a.after, b.after)
}

// This method returns a copy of rd that stops where a replica's answer has ended. The parameter "end" holds that position.
//
// If the answer ends inside a partition, the copy normally stops before that partition, and "end" is moved back to match. But if rd begins
// with that partition, such a copy would read nothing. The copy then reads the partition's rows up to the end of the answer.
func (r *repair) until(rd *request.Read, end *outline) *request.Read {
	out := *rd
	out.RowLimit = 0
	if end.key == nil {
		return &out
	}
	if end.after == nil {
		if out.Keys == nil {
			out.Range.End = request.KeyBound{Token: r.c.token(end.key), Key: end.key, Inclusive: true}
		}
		return &out
	}
	if first := &rd.Range.Start; rd.Keys == nil && !(first.Inclusive && bytes.Equal(first.Key, end.key)) {
		out.Range.End = request.KeyBound{Token: r.c.token(end.key), Key: end.key}
		end.after, end.before = nil, true
		return &out
	}
	out.Keys, out.Range = [][]byte{end.key}, request.KeyRange{}
	out.Slices = []row.Slice{{Start: row.All.Start, End: row.Bound{Values: end.after, Inclusive: true}}}
	return &out
}

// reconcile finds the rows that each replica lacks, and sends them to that replica. The parameter "count" is the approximate number of row
// hashes that rd yields.
func (r *repair) reconcile(rd *request.Read, count int) error {
	differing, err := r.groups(rd, count)
	if err != nil || len(differing) < 2 {
		return err
	}
	has, parts, err := r.differences(rd, differing)
	if err != nil || len(parts) == 0 {
		return err
	}
	merged, err := answer.Merge(r.layout, parts, false)
	if err == nil && r.surplus != nil {
		err = r.noteSurplus(merged, has, parts)
	}
	if err != nil {
		return err
	}
	lacks := make([][]request.Mutation, len(r.nodes))
	for i, n := range r.nodes {
		if self := r.c.isSelf(n); r.Pull && !self || r.Push && self {
			continue
		}
		theirs, err := r.mergeOf(parts, func(e answer.Element) bool { return has[i][e] })
		if err != nil {
			return err
		}
		lacks[i] = r.watchOld(rd, answer.Diff(r.layout, merged, theirs, nil, false))
	}
	defer r.c.Depart().Add(-1)
	if err := r.c.RefuseCopy(r.Table.ID, r.begun); err != nil {
		return err
	}
	return r.send(lacks)
}

// mergeOf merges the selected elements of some answers.
func (r *repair) mergeOf(parts []*answer.Answer, selected func(answer.Element) bool) (*answer.Answer, error) {
	return answer.Merge(r.layout, sliceutil.Map(parts, func(a *answer.Answer) *answer.Answer { return a.Pick(selected) }), false)
}

// send writes to each replica the mutations that it lacks. lacks[i] holds the mutations for r.nodes[i]. During a move, all mutations for a
// partition also go to the partition's pending replicas, unless Repair.Pull is set.
func (r *repair) send(lacks [][]request.Mutation) error {
	nodes := slices.Clone(r.nodes)
	for _, ms := range lacks[:len(r.nodes)] {
		for _, m := range ms {
			for _, n := range r.p.Pending(m.Token) {
				if r.Pull {
					break
				}
				i := slices.IndexFunc(nodes, func(x *ring.Node) bool { return x.ID == n.ID })
				if i < 0 {
					i, nodes, lacks = len(nodes), append(nodes, n), append(lacks, nil)
				}
				lacks[i] = append(lacks[i], m)
			}
		}
	}
	return r.each(nodes, func(i int, done func([]byte, error)) {
		ms := lacks[i]
		switch {
		case len(ms) == 0:
			done(nil, nil)
		case r.c.isSelf(nodes[i]):
			if !r.Preview {
				var s unsynced.Sync
				err := r.c.Fenced(r.p.Epoch, func() (err error) {
					s, err = r.c.Replica.ApplyDecided(stuck.BatchOrRepair, ms)
					return err
				})
				unsynced.Then(s, err, func(err error) { done(nil, err) })
				return
			}
			done(nil, nil)
		default:
			m := messaging.Message{Verb: messaging.ReadRepair, Body: request.EncodeMutations(nil, ms), Timeout: r.c.Timeouts().Write, Epoch: r.p.Epoch}
			r.Tally.Sent.Add(int64(len(m.Body)))
			if r.Preview {
				done(nil, nil)
				return
			}
			r.call(nodes[i], m, done)
		}
	}, func(int, []byte) error { return nil })
}

// This method runs one step of the comparison on all replicas, and passes each reply to the callback "take".
func (r *repair) all(step byte, numbers []uint64, rd *request.Read, take func(i int, b []byte) error) error {
	return r.each(r.nodes, func(i int, done func([]byte, error)) { r.ask(r.nodes[i], step, numbers, rd, done) }, take)
}

// ask runs one step of the comparison on one replica.
func (r *repair) ask(n *ring.Node, step byte, numbers []uint64, rd *request.Read, done func([]byte, error)) {
	if r.Pull && r.c.isSelf(n) || ring.Has(r.lacking, n.ID) {
		own := *rd
		own.AsIs = true
		rd = &own
	}
	if r.c.isSelf(n) {
		var b []byte
		err := r.c.Fenced(r.p.Epoch, func() (err error) {
			b, err = compare(r.ctx, r.c.Replica, step, numbers, rd)
			return err
		})
		done(b, err)
		return
	}
	m := messaging.Message{Verb: messaging.Compare, Body: appendCompare(nil, step, numbers, rd), Timeout: r.c.Timeouts().Range, Epoch: r.p.Epoch}
	r.Tally.Compared.Add(int64(len(m.Body)))
	r.call(n, m, func(b []byte, err error) {
		if step >= askParts {
			r.Tally.Fetched.Add(int64(len(b)))
		} else {
			r.Tally.Compared.Add(int64(len(b)))
		}
		done(b, err)
	})
}

// call sends a request to another node, and reports the latency of the answer to the callback r.heard.
func (r *repair) call(n *ring.Node, m messaging.Message, done func([]byte, error)) {
	begun := r.c.Clock.Now()
	r.c.Call(n, m, func(b []byte, err error) {
		if err == nil && r.heard != nil {
			r.heard(n, r.c.Clock.Now().Sub(begun))
		}
		done(b, err)
	})
}

// This method calls "begin" to send a request to each node, and passes each reply to "take". It returns the first error. Nodes to which
// Repair.Lane gives the same name are asked one at a time. The local node is asked last, because that call blocks. The other nodes can
// then work in the meantime.
func (r *repair) each(nodes []*ring.Node, begin func(i int, done func([]byte, error)), take func(i int, b []byte) error) error {
	type reply struct {
		i   int
		b   []byte
		err error
	}
	replies := make(chan reply, len(nodes))
	ask := func(i int) { begin(i, func(b []byte, err error) { replies <- reply{i, b, err} }) }
	lane := r.Lane
	if lane == nil {
		lane = func(n *ring.Node) string { return string(n.ID[:]) }
	}
	// This map holds the nodes that have not been asked yet. They are grouped by the name that Repair.Lane gives them.
	waiting := map[string][]int{}
	self := -1
	enter := func(i int) {
		l := lane(nodes[i])
		if list, busy := waiting[l]; busy {
			waiting[l] = append(list, i)
			return
		}
		waiting[l] = nil
		ask(i)
	}
	for i, n := range nodes {
		if r.c.isSelf(n) {
			self = i
			continue
		}
		enter(i)
	}
	if self >= 0 {
		enter(self)
	}
	for range nodes {
		idle := r.c.Clock.Now()
		select {
		case x := <-replies:
			if r.waited += r.c.Clock.Now().Sub(idle); x.err == nil {
				x.err = take(x.i, x.b)
			}
			if x.err != nil {
				return &coordinator.ReplicaError{Node: nodes[x.i], Err: x.err}
			}
			if l := lane(nodes[x.i]); len(waiting[l]) > 0 {
				next := waiting[l][0]
				waiting[l] = waiting[l][1:]
				ask(next)
			}
		case <-r.ctx.Done():
			return r.ctx.Err()
		}
	}
	return nil
}
