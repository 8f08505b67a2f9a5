package coordinator

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// scan is a row.Source that fetches partitions from replicas on demand, one block of rows at a time. A block ends where the shortest
// answer of any replica ends. Later rows cannot be returned yet, because that replica could hold a tombstone for them.
//
// Source: org.apache.cassandra.service.reads.range.RangeCommandIterator. Ending a block at the shortest answer replaces
// ShortReadRowsProtection.
type scan struct {
	c   *Coordinator
	ctx context.Context
	p   *ring.Placement
	rd  *request.Read
	cl  cql.Consistency
	// start is a function that requests a block of rows, either from one partition or from token ranges that have the same replicas. The
	// field is nil in a search by filters or an index. Such a search uses startGather for every block.
	start func(context.Context, *ring.Placement, *request.Read, []*ring.Node, cql.Consistency, func(*answer.Answer, error))

	// The fields from "resumed" to "ranged" describe what has not been fetched yet.
	//
	// The field "resumed" is set if a range read continues in the middle of a partition, and holds that position. The rest of that
	// partition is fetched first.
	resumed *request.Position
	keys    [][]byte
	// after is the position at which the read continues inside its first remaining partition, keys[0]. It may be nil.
	after *request.Position
	rest  request.KeyRange
	// ranged is true while a range read has something left to fetch. s.rest holds the remaining range.
	ranged bool

	// pause, unless nil, lets the scan end between two blocks, once it has passed many tombstones.
	pause *row.Pause
	size  sizer
	// narrow is set once the scan was refused memory for reading ahead. From then on it fetches one partition or token range at a time,
	// and only on demand.
	narrow bool
	// The field "next" holds the requests that fetch the next block of rows. next.reply is nil until the requests have been sent.
	next wave
	// block holds the partitions of the current block that have not been read yet.
	block *answer.Answer
	// failure, unless nil, is the error that the scan returns after the current block has been read.
	failure error
	part    row.Partition
	rows    scanRows
	err     error
}

// wave is the set of requests that fetch one block of rows. It covers either some partitions, or some adjacent token ranges.
type wave struct {
	rd     *request.Read
	pieces int  // the number of partitions or spans
	last   bool // set if the wave reaches the end of the scan's range
	reply  chan fetched
	// ahead is the memory account for requests that read ahead, or that cover several partitions or token ranges. If this account is
	// refused memory, the scan asks for less instead of failing.
	ahead ram.Account
}

// fetched is the result of the requests that fetch one block of rows.
type fetched struct {
	// The block and the error may both be set. The block is valid then, and the error concerns the data that follow it.
	block *answer.Answer
	err   error
	// keys is the number of partitions that the block covers. It is used by a read by partition keys, and only if block.More is set.
	keys int
	// rest is the bound at which the remaining range begins. It is used by a range read, and only if block.More is set.
	rest request.KeyBound
}

func (c *Coordinator) newScan(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency) *scan {
	s := &scan{c: c, ctx: ctx, p: p.ForRead(cl), rd: rd, cl: cl, start: c.startBlock, keys: rd.Keys, rest: rd.Range, ranged: rd.Keys == nil}
	s.size = sizer{rd: rd, most: mostPieces, keys: mostKeys}
	switch a := rd.After; {
	case a == nil:
	case s.ranged:
		if s.rest.Start = (request.KeyBound{Token: c.token(a.Key), Key: a.Key}); a.Clustering != nil {
			s.resumed = a
		}
	// This page resumes at a certain key. Earlier pages have finished the partitions before that key.
	default:
		i := slices.IndexFunc(s.keys, func(key []byte) bool { return bytes.Equal(key, a.Key) })
		if i < 0 {
			s.keys = nil
		} else if a.Clustering == nil {
			s.keys = s.keys[i+1:]
		} else {
			s.keys, s.after = s.keys[i:], a
		}
	}
	return s
}

// ask sends the requests for the next block of rows. It does nothing if nothing is left to read, or if such requests are already under
// way. The parameter "ahead" is true for a read-ahead, which means that the reader is not waiting for the block yet.
func (s *scan) ask(ahead bool) {
	if s.next.reply != nil || len(s.keys) == 0 && !s.ranged || ahead && s.narrow {
		return
	}
	s.renew()
	w := wave{rd: s.rd, pieces: 1}
	switch {
	case s.ranged:
		spans := spansIn(s.p, s.rest)
		if s.ranged = len(spans) > 0; !s.ranged {
			return
		}
		w.pieces = s.size.spans(s.c, s.p, spans, s.rest)
		w.rd, w.last = new(*s.rd), w.pieces == len(spans)
		w.rd.Range, w.rd.After, w.rd.RowLimit = request.KeyRange{Start: s.rest.Start, End: Clip(s.rest, &spans[w.pieces-1]).End}, nil, s.size.limit()
	case len(s.rd.Keys) > 1:
		w.pieces = min(len(s.keys), s.size.keys, s.size.most)
		w.rd = new(*s.rd)
		w.rd.Keys, w.rd.After, w.rd.RowLimit = s.keys[:w.pieces:w.pieces], s.after, s.size.limit()
	}
	s.next = w
	s.send(&s.next, ahead)
}

// renew switches the scan to the newest placement, because a node may leave the ring during a long scan.
func (s *scan) renew() {
	if p := s.c.cluster.Placement(s.rd.Table); p != nil && p.Epoch != s.p.Epoch {
		s.p = p.ForRead(s.cl)
	}
}

// send sends the requests that fetch one block of rows.
func (s *scan) send(w *wave, ahead bool) {
	rd := w.rd
	if (ahead || w.pieces > 1) && rd.Memory != w.ahead {
		rd = new(*rd)
		rd.Memory = rd.Memory.Beside()
		w.ahead = rd.Memory
	}
	replies := make(chan fetched, 1)
	w.reply = replies
	replicas := s.replicasOf(rd)
	if replicas == nil || s.start == nil {
		s.c.startGather(s.ctx, s.p, rd, s.cl, s.start == nil, func(o fetched) { replies <- o })
		return
	}
	s.start(s.ctx, s.p, rd, replicas, s.cl, func(a *answer.Answer, err error) {
		o := fetched{block: a, err: err, keys: 1}
		if err != nil {
			o.block = nil
		} else if a.More {
			last := &a.Partitions[len(a.Partitions)-1]
			o.rest = request.KeyBound{Token: last.Token, Key: last.Key}
		}
		replies <- o
	})
}

// replicasOf returns the replicas for a read, if one set of replicas serves the whole read. That is the case for a single partition, and
// for token ranges that all have the same replicas. Otherwise it returns nil, and so it does if the read must also ask a debtor.
func (s *scan) replicasOf(rd *request.Read) []*ring.Node {
	switch {
	case len(rd.Keys) > 1:
		return nil
	case rd.Keys != nil:
		if tok := s.c.token(rd.Keys[0]); len(s.p.Debtors(tok)) == 0 {
			return s.p.Replicas(tok)
		}
		return nil
	}
	spans := spansIn(s.p, rd.Range)
	if slices.ContainsFunc(spans, func(x ring.Span) bool { return len(x.Debtors) > 0 || !sameNodes(x.Replicas, spans[0].Replicas) }) {
		return nil
	}
	return spans[0].Replicas
}

// await waits for the requests that fetch one block of rows, unless the client is gone.
func (s *scan) await(w *wave) fetched {
	s.rd.Task.Pause()
	defer s.rd.Task.Resume()
	select {
	case o := <-w.reply:
		return o
	case <-s.ctx.Done():
		return fetched{err: s.ctx.Err()}
	}
}

// fetch returns the next block of rows. It returns nil at the end of the scan, and after an error.
func (s *scan) fetch() *answer.Answer {
	if a := s.resumed; a != nil {
		if s.resumed = nil; s.c.hasSmallPartitions(s.rd) {
			s.ask(true)
		}
		block := s.partition(a.Key, a, 0)
		s.size.got(block)
		return block
	}
	for {
		if s.err = s.ctx.Err(); s.err == nil && s.failure != nil {
			s.err = s.failure
		}
		if s.err != nil {
			return nil
		}
		if s.ask(false); s.next.reply == nil {
			return nil
		}
		w := s.next
		o := s.await(&w)
		s.next = wave{}
		switch {
		case o.err == nil:
		case w.ahead.Err() != nil:
			s.narrow, s.size.most = true, 1
		// Try again with half as many partitions or token ranges. If just one of them cannot be read, a replica fails the whole request.
		// But the client's read may end before it reaches the unreadable data.
		case w.pieces > 1 && !isTimeout(o.err):
			s.size.most = w.pieces / 2
		// A read without a row limit, such as an aggregate, has timed out. Try again with one token range at a time. Such a read may take
		// any time in total, as long as each single range is read within the timeout.
		case w.pieces > 1 && s.start == nil && s.rd.RowLimit == 0:
			s.size.most = 1
		default:
			s.failure = o.err
		}
		if o.block != nil {
			s.passed(o.block)
			s.advance(&w, &o)
			return o.block
		}
	}
}

func isTimeout(err error) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && e.Code == cql.CodeReadTimeout
}

// advance moves the scan's position past a block that has arrived. It requests the next block at once if the reader is likely to need it.
func (s *scan) advance(w *wave, o *fetched) {
	if !s.ranged {
		covered := w.pieces
		if o.block.More {
			covered = o.keys
		}
		if covered > 0 {
			s.keys, s.after, s.size.keys = s.keys[covered:], nil, min(2*covered+1, mostKeys)
		}
		if len(s.keys) == 0 {
			return
		}
		s.size.got(o.block)
	} else {
		from := s.rest.Start
		if s.rest.Start = o.rest; !o.block.More {
			s.rest.Start, s.ranged = behind(w.rd.Range.End), !w.last
		}
		s.size.learn(s.c, s.p, o.block, from, s.rest.Start)
	}
	if s.failure == nil && s.size.needsMore(o.block) {
		s.ask(true)
	}
}

// partition fetches one block of a single partition and waits for it. The parameter "earlier" is the number of blocks that the scan has
// already had of that partition. After an error, the method returns nil and sets s.err.
func (s *scan) partition(key []byte, after *request.Position, earlier int) *answer.Answer {
	if s.err = s.ctx.Err(); s.err != nil {
		return nil
	}
	one := *s.rd
	one.Keys, one.After, one.Distinct = [][]byte{key}, after, one.Distinct && earlier == 0
	answer.Widen(&one, earlier)
	w := wave{rd: &one, pieces: 1}
	s.renew()
	s.send(&w, false)
	o := s.await(&w)
	s.err = o.err
	s.passed(o.block)
	return o.block
}

// Next implements row.Source.
func (s *scan) Next() *row.Partition {
	for s.err == nil && !s.pause.Taken() {
		if s.block != nil && len(s.block.Partitions) > 0 {
			return s.give()
		}
		if s.block != nil {
			s.block.Paid.Close()
		}
		if s.block = nil; len(s.keys) == 0 && !s.ranged && s.resumed == nil {
			break
		}
		if last := s.rows.p; last != nil && s.pause.Due() && s.pause.Offer(last.Key, last.Token, nil) {
			break
		}
		s.block = s.fetch()
	}
	return nil
}

// give returns the next partition of the block.
func (s *scan) give() *row.Partition {
	p := &s.block.Partitions[0]
	s.block.Partitions = s.block.Partitions[1:]
	s.rows.paid.Close()
	s.rows = scanRows{s: s, p: p, left: p.Items, whole: p.Whole, doubted: p.Doubted, end: p.End}
	// A replica that searches sends the static row only with the partition's first match.
	for s.start == nil && isBlank(p) && !s.rows.whole && s.err == nil {
		if later := s.rows.more(); later != nil {
			*p = *later
		}
	}
	s.part = row.Partition{Key: p.Key, Token: p.Token, Deletion: p.Deletion, Static: p.Static, Rows: &s.rows}
	return &s.part
}

// Err implements row.Source.
func (s *scan) Err() error { return s.err }

// Close implements row.Source.
func (s *scan) Close() {
	s.rows.paid.Close()
	if s.block != nil {
		s.block.Paid.Close()
	}
}

// scanRows iterates over the rows of one partition of a scan. If the block ends inside the partition, it fetches further blocks.
type scanRows struct {
	s *scan
	p *answer.Partition
	// left holds the rows that were fetched but not returned yet.
	left []row.Unfiltered
	// whole is true once the partition has been fetched to its end.
	whole bool
	// doubted is true if, in a search by filters or an index, the replicas did not all return the same cells for this partition. It is a
	// copy of answer.Partition.Doubted in the current block of rows.
	doubted bool
	last    [][]byte // the clustering of the last row
	// end is set if the current block stops inside this partition. It is the last clustering that the block covers, and is copied from
	// answer.Partition.End.
	end [][]byte
	// paid is the memory that the current extra block costs the request. A partition needs extra blocks if it does not fit into one (see
	// scanRows.more).
	paid ram.Tab
	// extra counts those extra blocks.
	extra int
	err   error
}

// fill reports whether another row is available. It fetches the next block if necessary.
func (r *scanRows) fill() bool {
	for len(r.left) == 0 {
		if r.whole || r.err != nil {
			return false
		}
		r.more()
	}
	return true
}

// Next implements row.Unfiltereds.
func (r *scanRows) Next() *row.Unfiltered {
	if !r.fill() {
		return nil
	}
	u := &r.left[0]
	r.left = r.left[1:]
	if u.Row != nil {
		r.last = u.Row.Clustering
	}
	return u
}

// This method fetches the partition's next block, which begins after the last row that was read. It returns the partition as that
// block has it. The result is nil if nothing is left, after an error, and if the scan pauses instead.
func (r *scanRows) more() *answer.Partition {
	var after *request.Position
	if r.end != nil {
		r.last = r.end
	}
	if r.last != nil {
		if pause := r.s.pause; pause.Due() && pause.Offer(r.p.Key, r.p.Token, r.last) {
			r.whole = true
			return nil
		}
		after = &request.Position{Key: r.p.Key, Clustering: r.last}
	} else if a := r.s.rd.After; a != nil && a.Clustering != nil && bytes.Equal(a.Key, r.p.Key) {
		after = a
	}
	r.paid.Close()
	r.extra++
	a := r.s.partition(r.p.Key, after, r.extra)
	if a == nil {
		r.err = r.s.err
		return nil
	}
	if r.paid, r.whole = a.Paid, true; len(a.Partitions) == 0 {
		return nil
	}
	p := &a.Partitions[0]
	r.left, r.whole, r.doubted, r.end = p.Items, p.Whole, p.Doubted, p.End
	return p
}

// Err implements row.Unfiltereds.
func (r *scanRows) Err() error { return r.err }
