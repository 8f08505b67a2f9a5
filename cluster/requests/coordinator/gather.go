package coordinator

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// A gather reads several partitions or token ranges in one round trip. Each partition or range is called a piece. Each chosen replica gets
// one request with all its pieces. All replicas send data instead of digests. Digests could not be compared, because different replicas
// are asked for different pieces.
type gather struct {
	c    *Coordinator
	ctx  context.Context
	p    *ring.Placement
	rd   *request.Read
	cl   cql.Consistency
	kind byte // AskData or AskMatches
	// This is the number of replicas that must answer for each partition or token range, to meet the consistency level.
	need  int
	spans []ring.Span
	begun time.Time
	// maxBytes limits the size of each replica's answer. 0 means the default limit.
	maxBytes int

	mu     sync.Mutex // guards the rest
	pieces []piece
	calls  []*call
	// This is the position in g.pieces of the first partition or token range that still lacks answers. All earlier ones have enough
	// answers. The read is over when this position reaches g.end.
	met int
	// This is the position in g.pieces of the first partition or token range that cannot get enough answers. g.err holds the error for
	// that position. If all of them can get enough answers, the position is len(g.pieces).
	end         int
	err         error
	speculation speculation
	done        func(fetched)
}

// A piece is one of several partitions or token ranges that are read in one round trip (see the type "gather").
type piece struct {
	// These are the live replicas that count for the consistency level, nearest first. They are asked in this order, and the field "next"
	// says how many have been asked.
	replicas []*ring.Node
	next     int
	calls    []*call
	good     int // the number of replicas that have answered
	// awaitedDebtors counts the requests to debtors that have not ended.
	awaitedDebtors int
}

// call is the request to one replica.
type call struct {
	to *ring.Node
	// This list says which partitions or token ranges the replica is asked for. It holds their positions in gather.pieces, in ascending
	// order.
	pieces []int
	// spare is true if the replica was asked because another was late or had failed.
	spare bool
	// debtor is true if the node is asked because it owes rows, and not as a replica.
	debtor bool
	ended  bool
	err    error
	reply  []byte

	// While the replies are merged, this cursor holds the current position in this replica's reply.
	cursor answer.Cursor
	// While the replies are merged, this list collects the mutations that the replica lacks.
	repairs []request.Mutation
}

func (x *call) good() bool { return x.ended && x.err == nil }

// These constants limit the size of the answers when several replicas are read in one round trip. The answers share a total of about
// waveBytes. However, the limit for a single answer is never below leastBytes.
const (
	waveBytes  = 4 * answer.MaxBytes
	leastBytes = 64 << 10
)

// startGather reads several partitions or token ranges in one round trip, and passes the merged block of rows to the callback "done". If
// the parameter "search" is true, the replicas send only the live rows that match the filters and the index. Otherwise they send all rows
// and tombstones.
func (c *Coordinator) startGather(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency, search bool, done func(fetched)) {
	g := &gather{c: c, ctx: fair.Unpaced(ctx), p: p, rd: rd, cl: cl, need: p.BlockFor(cl, c.self.DC), begun: c.clock.Now(), done: done}
	if search {
		g.kind = AskMatches
	}
	if rd.Keys == nil {
		g.spans = spansIn(p, rd.Range)
	}
	g.mu.Lock()
	g.chooseLocked()
	fresh := g.assignLocked(func(*piece) int { return g.need })
	fresh = append(fresh, g.assignDebtorsLocked()...)
	// A ranked search gets no byte limit, because it would have to begin again if an answer ended early.
	if len(fresh)*answer.MaxBytes > waveBytes && rd.Nearest == nil {
		g.maxBytes = max(waveBytes/len(fresh), leastBytes)
	}
	g.speculateLocked()
	g.proceedAndUnlock(ctx, fresh) // only these requests run on the caller's goroutine, so only they may wait for turns
}

// chooseLocked lists the replicas of each partition or token range that is to be read.
func (g *gather) chooseLocked() {
	g.end = len(g.rd.Keys) + len(g.spans)
	g.pieces = make([]piece, g.end)
	quotas := newAcks(g.p, g.cl, g.c.self.DC, nil).quotas
	var room, previous []*ring.Node
	var calls []*call
	for i := range g.pieces {
		var replicas []*ring.Node
		if g.spans != nil {
			replicas = g.spans[i].Replicas
		} else {
			replicas = g.p.Replicas(g.c.token(g.rd.Keys[i]))
		}
		if len(room) < len(replicas) {
			size := len(replicas) * (len(g.pieces) - i)
			room, calls = make([]*ring.Node, size), make([]*call, size)
		}
		n := len(replicas)
		x := piece{replicas: room[:0:n], calls: calls[:0:n]}
		room, calls = room[n:], calls[n:]
		// If neighboring token ranges have the same replicas, the replicas are put in the same order for both. One replica then gets both
		// ranges, so the requests have fewer and longer ranges.
		if i > 0 && sameNodes(replicas, previous) {
			x.replicas = append(x.replicas, g.pieces[i-1].replicas...)
		} else if x.replicas = g.c.appendCandidates(x.replicas, replicas, g.cl); len(quotas) > 1 {
			x.replicas = ofEach(x.replicas, quotas)
		}
		previous = replicas
		if g.pieces[i] = x; len(x.replicas) < g.need { // replicas went down after the check
			g.end, g.err = i, cql.UnavailableError(g.cl, "", g.need, len(x.replicas))
			return
		}
	}
}

// assignLocked chooses further replicas for each partition or token range that still lacks answers. The callback "more" says how many
// further replicas are wanted. Only replicas that were not asked yet are chosen. assignLocked returns the new requests, which the caller
// must send.
func (g *gather) assignLocked(more func(*piece) int) (fresh []*call) {
	of := map[*ring.Node]*call{}
	for i := g.met; i < g.end; i++ {
		x := &g.pieces[i]
		for n := more(x); n > 0 && x.next < len(x.replicas); n-- {
			to := x.replicas[x.next]
			if x.next++; of[to] == nil {
				of[to] = &call{to: to, spare: len(g.calls) > 0}
				fresh = append(fresh, of[to])
			}
			of[to].pieces, x.calls = append(of[to].pieces, i), append(x.calls, of[to])
		}
	}
	if g.rd.Nearest != nil && g.spans != nil && len(g.calls) == 0 {
		g.widenLocked(of)
	}
	g.calls = append(g.calls, fresh...)
	return fresh
}

// widenLocked extends the requests of a ranked search. Each replica that was chosen for some token range is asked for all token ranges
// that it holds. For a replica, searching all its rows is cheaper than skipping most of them.
func (g *gather) widenLocked(of map[*ring.Node]*call) {
	for _, x := range of {
		x.pieces = x.pieces[:0]
	}
	for i := range g.pieces[:g.end] {
		x := &g.pieces[i]
		x.calls = x.calls[:0]
		var others []*ring.Node
		for _, n := range x.replicas {
			if of[n] == nil {
				others = append(others, n)
				continue
			}
			x.replicas[len(x.calls)] = n
			of[n].pieces, x.calls = append(of[n].pieces, i), append(x.calls, of[n])
		}
		x.next = len(x.calls)
		copy(x.replicas[x.next:], others)
	}
}

// speculateLocked starts the timer for speculative retry. If the answers take longer than usual, each partition or token range that still
// lacks answers is requested from one more replica.
func (g *gather) speculateLocked() {
	if !slices.ContainsFunc(g.pieces[:g.end], func(x piece) bool { return x.next < len(x.replicas) }) {
		return
	}
	g.speculation = g.c.speculate(g.rd, g.pieces[0].replicas, func() {
		var fresh []*call
		if g.mu.Lock(); g.done != nil {
			fresh = g.assignLocked(func(x *piece) int { return min(g.need-x.good, 1) })
		}
		g.proceedAndUnlock(g.ctx, fresh)
	})
}

// proceedAndUnlock finishes the read if all partitions or token ranges before position g.end have enough answers. Otherwise it sends the
// given new requests. It releases g.mu in both cases.
func (g *gather) proceedAndUnlock(ctx context.Context, fresh []*call) {
	for g.met < g.end && g.pieces[g.met].good >= g.need && g.pieces[g.met].awaitedDebtors == 0 {
		g.met++
	}
	done := g.done
	if done == nil || g.met < g.end {
		g.mu.Unlock()
		g.send(ctx, fresh)
		return
	}
	g.done = nil
	if g.speculation.cancel(); g.err == nil {
		bySpare := slices.ContainsFunc(g.calls, func(x *call) bool { return !x.spare && !x.good() })
		g.speculation.learn(g.c.clock.Now().Sub(g.begun), bySpare, g.rd)
	}
	g.mu.Unlock()
	g.finish(done)
}

// This method sends the given requests to their replicas. This node is asked last, because a local read blocks, and the other replicas can
// work meanwhile.
func (g *gather) send(ctx context.Context, calls []*call) {
	for _, local := range [...]bool{false, true} {
		for _, x := range calls {
			if g.c.isSelf(x.to) == local {
				g.c.ask(ctx, g.p.Epoch, x.to, g.readOf(x), g.kind, func(reply []byte, err error) { g.take(x, reply, err) })
			}
		}
	}
}

// readOf builds the read for one replica. The read covers all partitions or token ranges that were assigned to the request x.
func (g *gather) readOf(x *call) *request.Read {
	rd := *g.rd
	if rd.MaxBytes = g.maxBytes; rd.Keys != nil {
		rd.Keys = make([][]byte, len(x.pieces))
		for j, i := range x.pieces {
			rd.Keys[j] = g.rd.Keys[i]
		}
		if x.pieces[0] != 0 {
			rd.After = nil
		}
		return &rd
	}
	for j, i := range x.pieces {
		if rg := Clip(g.rd.Range, &g.spans[i]); j > 0 && x.pieces[j-1] == i-1 {
			rd.Within[len(rd.Within)-1].End = rg.End
		} else {
			rd.Within = append(rd.Within, rg)
		}
	}
	if rd.Range = (request.KeyRange{Start: rd.Within[0].Start, End: rd.Within[len(rd.Within)-1].End}); len(rd.Within) == 1 {
		rd.Within = nil
	}
	return &rd
}

// take handles a replica's reply.
func (g *gather) take(x *call, reply []byte, err error) {
	if g.mu.Lock(); g.done == nil {
		g.mu.Unlock()
		return
	}
	x.ended, x.reply, x.err = true, reply, err
	if x.debtor {
		g.takeDebtorLocked(x)
		g.proceedAndUnlock(g.ctx, nil)
		return
	}
	var fresh []*call
	if err == nil {
		for _, i := range x.pieces {
			g.pieces[i].good++
		}
		g.proceedAndUnlock(g.ctx, nil)
		return
	}
	if IsSilent(err) && isEarly(err) { // this replica is unavailable; try others
		fresh = g.assignLocked(g.lack)
	}
	if i := slices.IndexFunc(x.pieces, func(i int) bool { return i < g.end && g.lack(&g.pieces[i]) > 0 }); i >= 0 {
		g.end = x.pieces[i]
		g.err = g.errorOf(&g.pieces[g.end])
	}
	g.proceedAndUnlock(g.ctx, fresh)
}

// This method returns how many more answers the partition or token range x needs, assuming that all pending requests for x succeed.
func (g *gather) lack(x *piece) int {
	n := g.need
	for _, c := range x.calls {
		if c.err == nil && !c.debtor {
			n--
		}
	}
	return n
}

// errorOf returns the client's error for a partition or token range that cannot meet the consistency level.
func (g *gather) errorOf(x *piece) error {
	acks := newAcks(g.p, g.cl, g.c.self.DC, x.replicas)
	failed := false
	calls := sliceutil.Filter(x.calls, func(c *call) bool { return !c.debtor })
	for _, c := range calls {
		if c.good() {
			acks.Ack(c.to)
		}
	}
	for _, c := range calls {
		if answer := answerOf(c.err); answer != nil {
			return answer
		}
		if c.err != nil && (!IsSilent(c.err) || IsLacking(c.err)) {
			failed = true
			acks.Fail(c.to, failure(c.to, c.err))
		}
	}
	if failed {
		return acks.ReadFailure(x.good > 0)
	}
	return acks.ReadTimeout(x.good > 0)
}
