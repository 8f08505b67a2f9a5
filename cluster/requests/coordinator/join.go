package coordinator

import (
	"bytes"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// This method merges the replicas' replies into one block of rows, and passes the block to the callback "done". Read repair is blocking,
// as it is for a single partition. So the replicas get the rows that they lack before the client sees the result.
func (g *gather) finish(done func(fetched)) {
	if g.end == 0 {
		done(fetched{err: g.err})
		return
	}
	o, err := g.join()
	if err != nil {
		o.block.Paid.Close()
		done(fetched{err: err})
		return
	}
	g.repair(func(err error) {
		if err != nil {
			o.block.Paid.Close()
			o = fetched{err: err}
		}
		done(o)
	})
}

// This method merges the replicas' replies into one block of rows, one partition or token range after the other. It stops where a
// replica's reply was cut short, or when the block has as many rows as the read asks for.
func (g *gather) join() (o fetched, err error) {
	o.block = &answer.Answer{Paid: g.rd.Memory.Tab()}
	answered := slices.DeleteFunc(g.calls, func(x *call) bool { return !x.good() })
	if words := g.rd.Words(); words != nil {
		if err := g.takeStatistics(words, answered); err != nil {
			return o, err
		}
	}
	for _, x := range answered {
		x.cursor.Open(x.reply, g.rd.Table, &o.block.Paid)
	}
	g.calls = answered
	wanted, whole := answer.MaxRows, true
	if g.rd.RowLimit > 0 {
		wanted = min(wanted, g.rd.RowLimit)
	}
	for whole && o.keys < g.end && (wanted > 0 || g.rd.Nearest != nil) {
		before := len(o.block.Partitions)
		if whole, err = g.joinPiece(o.keys, &o); err != nil {
			return o, err
		}
		for i := before; i < len(o.block.Partitions); i++ {
			wanted -= liveRows(&o.block.Partitions[i], g.rd.Now)
		}
		if whole {
			o.keys++
		}
	}
	if o.block.More = o.keys < len(g.pieces); o.keys == g.end {
		o.err = g.err
	}
	for _, x := range answered {
		if err := x.cursor.Err(); err != nil {
			return o, err
		}
		if !o.block.More && !x.cursor.Ended() {
			return o, errReply
		}
	}
	return o, nil
}

// joinPiece adds the rows of the i-th requested partition or token range to the result. It returns false if those rows are incomplete,
// because a replica's reply was cut short.
func (g *gather) joinPiece(i int, o *fetched) (whole bool, err error) {
	calls := slices.DeleteFunc(g.pieces[i].calls, func(x *call) bool { return !x.good() })
	var rg request.KeyRange
	if g.spans != nil {
		rg = Clip(g.rd.Range, &g.spans[i])
		o.rest = rg.Start
	}
	for {
		var first *call
		for _, x := range calls {
			switch c := &x.cursor; {
			case c.Short():
				return false, nil
			case c.Ended(), g.spans == nil && !bytes.Equal(c.Key, g.rd.Keys[i]), g.spans != nil && rg.Behind(c.Token, c.Key):
			case first == nil || c.Before(&first.cursor):
				first = x
			}
		}
		if first == nil {
			o.rest = behind(rg.End)
			return true, nil
		}
		o.block.Partitions = append(o.block.Partitions, answer.Partition{})
		p := &o.block.Partitions[len(o.block.Partitions)-1]
		if err := g.joinPartition(o.block, p, first, calls); err != nil || g.spans == nil {
			return true, err
		}
		o.rest = request.KeyBound{Token: p.Token, Key: p.Key}
	}
}

// joinPartition merges one partition from several replies, and stores the result in p. It takes the next partition from the reply to the
// call "first", and looks for the same partition in the other replies. If the replies have different versions of the partition, a read
// repair is recorded for each stale replica. In a search by filters or an index, joinPartition sets p.Doubted instead, so that the
// partition is read again.
func (g *gather) joinPartition(block *answer.Answer, p *answer.Partition, first *call, calls []*call) error {
	encoded := first.cursor.Take(p)
	if err := first.cursor.Err(); err != nil {
		return err
	}
	block.Size += len(encoded)
	// parts[i] is the version of the partition in the reply to calls[i]. parts stays nil while all versions are equal.
	var parts []*answer.Partition
	for i, x := range calls {
		if x == first || x.cursor.Skip(encoded) {
			continue
		}
		if parts == nil {
			parts = slices.Repeat([]*answer.Partition{new(*p)}, len(calls))
		}
		if parts[i] = nil; !x.cursor.Ended() && bytes.Equal(x.cursor.Key, p.Key) {
			parts[i] = new(answer.Partition)
			if x.cursor.Take(parts[i]); x.cursor.Err() != nil {
				return x.cursor.Err()
			}
		}
	}
	// Nothing is merged if all versions are equal. A search at ONE also needs no merge, because the rows of any replica will do.
	if parts == nil || g.kind == AskMatches && g.need == 1 && !g.p.HasDebtors() && g.rd.Nearest == nil {
		return nil
	}
	if err := block.Paid.Take(2 * len(encoded) * len(parts)); err != nil {
		return err
	}
	layout := g.c.layoutOf(g.rd.Table)
	merged, err := answer.MergePartition(layout, parts, g.rd.Reversed)
	if err != nil {
		return err
	}
	*p = *merged
	for i, part := range parts {
		if g.kind == AskMatches {
			p.Doubted = p.Doubted || !answer.Shows(part, p)
			continue
		}
		if calls[i].debtor { // it is about to remove its rows
			continue
		}
		theirs := &answer.Answer{}
		if part != nil {
			theirs.Partitions = []answer.Partition{*part}
		}
		calls[i].repairs = append(calls[i].repairs, answer.Diff(layout, &answer.Answer{Partitions: []answer.Partition{*p}}, theirs, g.rd.Columns, g.rd.Reversed)...)
	}
	return nil
}

// errNotRepaired means that a replica has not taken a read repair. The scan then tries again with fewer partitions or token ranges. When the
// scan is down to a single one, the read repair can write to another replica instead.
var errNotRepaired = errors.New("a replica has refused a read repair")

// This method sends each replica the mutations that the replica lacks. It calls "done" when all replicas have applied them, or when one
// replica has failed.
func (g *gather) repair(done func(error)) {
	if !slices.ContainsFunc(g.calls, func(x *call) bool { return len(x.repairs) > 0 }) {
		done(nil)
		return
	}
	g.c.repairs.Add(1)
	defer g.c.Depart().Add(-1)
	if g.rd.Table.Options.ReadRepair == "NONE" || g.c.RefuseCopy(g.rd.Table.ID, g.begun) != nil {
		done(nil)
		return
	}
	var left atomic.Int64
	var sent, over atomic.Bool
	stop := func() {}
	end := func(err error) {
		if err == nil && left.Add(-1) > 0 || over.Swap(true) {
			return
		}
		switch stop(); {
		case err == nil:
			done(nil)
		case isEarly(err):
			done(errNotRepaired)
		default:
			done((&Acks{Consistency: g.cl, Need: g.need, received: g.need}).ReadTimeout(true))
		}
	}
	// If a replica is silent and others could take its place, the read starts again, and then prefers those others.
	unanswered := make([]atomic.Int32, len(g.calls))
	if replicas := g.pieces[0].replicas; len(replicas) > g.need {
		bytes := sliceutil.Sum(g.calls, func(x *call) int { return request.EncodedSize(x.repairs) })
		delay := g.c.spareDelay(replicas) + time.Duration(bytes)*byteTime
		stop = g.c.clock.AfterFunc(delay, func() {
			for i, x := range g.calls {
				if unanswered[i].Load() > 0 {
					g.c.speeds.add(x.to, delay, errNotRepaired)
				}
			}
			// The repairs must have been sent, because the memory of their rows is released when the read starts again.
			if sent.Load() && !over.Swap(true) {
				done(errNotRepaired)
			}
		})
	}
	left.Store(1)
	for i, x := range g.calls {
		for ms := x.repairs; len(ms) > 0; {
			n, size := 0, 0
			for ; n < len(ms) && size < answer.MaxBytes/4; n++ {
				size += len(ms[n].Data)
			}
			left.Add(1)
			unanswered[i].Add(1)
			g.c.writeRepair(x.to, g.p.Epoch, ms[:n], func(err error) {
				unanswered[i].Add(-1)
				end(err)
			})
			ms = ms[n:]
		}
	}
	sent.Store(true)
	end(nil)
}
