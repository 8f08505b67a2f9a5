package coordinator

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// gather reads several partitions or spans of the ring in one round trip. Each chosen replica gets one request with all its
// pieces, and sends data. Digests would not do, because the answers of two replicas cover different pieces.
type gather struct {
	c     *Coordinator
	ctx   context.Context
	p     *ring.Placement
	rd    *request.Read
	cl    cql.Consistency
	kind  byte // AskData or AskMatches
	need  int  // the answers for each piece
	spans []ring.Span
	begun time.Time
	// maxBytes is that of each request.
	maxBytes int

	mu     sync.Mutex // guards the rest
	pieces []piece
	calls  []*call
	// met is the number of pieces, from the first on, that have their answers.
	met int
	// end is the first piece that cannot get them, or the number of pieces. err is its error.
	end  int
	err  error
	stop func() // stops the speculative retry timer; may be nil
	done func(fetched)
}

// piece is a partition or a span.
type piece struct {
	// replicas are the live replicas that count for the level, nearest first. Those before next were asked.
	replicas []*ring.Node
	next     int
	calls    []*call
	good     int // how many of calls have answered
}

// call is the request to one replica.
type call struct {
	to     *ring.Node
	pieces []int // in order
	ended  bool
	err    error
	reply  []byte

	// The join reads the reply, and collects what the replica lacks.
	cursor  answer.Cursor
	repairs []request.Mutation
}

func (x *call) good() bool { return x.ended && x.err == nil }

// The answers of one wave have about waveBytes together, but each may have leastBytes.
const (
	waveBytes  = 4 * answer.MaxBytes
	leastBytes = 64 << 10
)

// startGather reads the keys or the range of rd. With search set the replicas send the live rows that match, and otherwise all.
func (c *Coordinator) startGather(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency, search bool, done func(fetched)) {
	g := &gather{c: c, ctx: ctx, p: p, rd: rd, cl: cl, need: p.BlockFor(cl, c.self.DC), begun: c.clock.Now(), done: done}
	if search {
		g.kind = AskMatches
	}
	if rd.Keys == nil {
		g.spans = spansIn(p, rd.Range)
	}
	g.mu.Lock()
	g.chooseLocked()
	fresh := g.assignLocked(func(*piece) int { return g.need })
	if len(fresh)*answer.MaxBytes > waveBytes && rd.Nearest == nil { // a search of vectors that ends early begins anew
		g.maxBytes = max(waveBytes/len(fresh), leastBytes)
	}
	g.speculateLocked()
	g.proceedAndUnlock(fresh)
}

// chooseLocked lists the replicas of each piece.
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
		if i > 0 && sameNodes(replicas, previous) { // the same choice makes fewer and longer ranges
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

// assignLocked gives each piece as many further replicas as more says, if it has them. It returns the calls to be sent.
func (g *gather) assignLocked(more func(*piece) int) (fresh []*call) {
	of := map[*ring.Node]*call{}
	for i := g.met; i < g.end; i++ {
		x := &g.pieces[i]
		for n := more(x); n > 0 && x.next < len(x.replicas); n-- {
			to := x.replicas[x.next]
			if x.next++; of[to] == nil {
				of[to] = &call{to: to}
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

// widenLocked lets each chosen replica search the vectors of all its spans. That is cheaper than to pass over most of them.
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

// speculateLocked arranges to ask one more replica for each piece that is still open when the answers take longer than usual.
func (g *gather) speculateLocked() {
	if !slices.ContainsFunc(g.pieces[:g.end], func(x piece) bool { return x.next < len(x.replicas) }) {
		return
	}
	p, wait, ok := g.c.patience(g.rd)
	done := g.done
	g.done = func(o fetched) {
		p.add(g.c.clock.Now().Sub(g.begun), g.rd.Table.Options.SpeculativeRetry)
		done(o)
	}
	if !ok {
		return
	}
	g.stop = g.c.clock.AfterFunc(wait, func() {
		var fresh []*call
		if g.mu.Lock(); g.done != nil {
			fresh = g.assignLocked(func(x *piece) int { return min(g.need-x.good, 1) })
		}
		g.proceedAndUnlock(fresh)
	})
}

// proceedAndUnlock ends the gather if all pieces before its end have their answers. Otherwise it sends the fresh calls.
func (g *gather) proceedAndUnlock(fresh []*call) {
	for g.met < g.end && g.pieces[g.met].good >= g.need {
		g.met++
	}
	done := g.done
	if done == nil || g.met < g.end {
		g.mu.Unlock()
		g.send(fresh)
		return
	}
	if g.done = nil; g.stop != nil {
		g.stop()
	}
	g.mu.Unlock()
	g.finish(done)
}

// send asks this node last: a local read blocks, and the others can work meanwhile.
func (g *gather) send(calls []*call) {
	for _, local := range [...]bool{false, true} {
		for _, x := range calls {
			if g.c.isSelf(x.to) == local {
				g.c.askParts(g.ctx, g.p.Epoch, x.to, g.readOf(x), g.kind, func(reply []byte, err error) { g.take(x, reply, err) })
			}
		}
	}
}

// readOf returns the read of a call's pieces.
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
		if rg := clip(g.rd.Range, &g.spans[i]); j > 0 && x.pieces[j-1] == i-1 {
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
	var fresh []*call
	if err == nil {
		for _, i := range x.pieces {
			g.pieces[i].good++
		}
		g.proceedAndUnlock(nil)
		return
	}
	if isSilent(err) && isEarly(err) { // this replica is unavailable; try others
		fresh = g.assignLocked(g.lack)
	}
	if i := slices.IndexFunc(x.pieces, func(i int) bool { return i < g.end && g.lack(&g.pieces[i]) > 0 }); i >= 0 {
		g.end = x.pieces[i]
		g.err = g.errorOf(&g.pieces[g.end])
	}
	g.proceedAndUnlock(fresh)
}

// lack returns how many answers a piece will lack even if all its open calls are answered.
func (g *gather) lack(x *piece) int {
	n := g.need
	for _, c := range x.calls {
		if c.err == nil {
			n--
		}
	}
	return n
}

// errorOf returns the client's error for a piece that cannot meet the level.
func (g *gather) errorOf(x *piece) error {
	acks := newAcks(g.p, g.cl, g.c.self.DC, x.replicas)
	failed := false
	for _, c := range x.calls {
		if c.good() {
			acks.Ack(c.to)
		}
	}
	for _, c := range x.calls {
		if answer := answerOf(c.err); answer != nil {
			return answer
		}
		if c.err != nil && (!isSilent(c.err) || IsLacking(c.err)) {
			failed = true
			acks.Fail(c.to, failure(c.to, c.err))
		}
	}
	if failed {
		return acks.ReadFailure(x.good > 0)
	}
	return acks.ReadTimeout(x.good > 0)
}
