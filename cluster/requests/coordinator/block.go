package coordinator

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// The first byte of a Read or ReadRange request says what to return. An encoded request.Read follows.
const (
	// AskData asks for the rows, encoded as an answer.
	AskData byte = iota
	// AskDigest asks only for the answer.Digest of the rows.
	AskDigest
	// AskMatches asks for the live rows that match the read's filters and index, encoded as an answer.
	AskMatches
	// AskAsIs asks for the rows that the replica has, even if the replica knows that it has lost some rows.
	AskAsIs
)

// A block is one read request, either for a partition or for a token range that has one set of replicas. One replica sends data, and the
// others send digests. If the digests do not match the data, read repair runs before the client sees the result.
//
// Source: org.apache.cassandra.service.reads.AbstractReadExecutor, DigestResolver.
type block struct {
	c   *Coordinator
	ctx context.Context
	rd  *request.Read
	// These are the live replicas that count for the consistency level, nearest first. The field "need" says how many of them must answer.
	replicas []*ring.Node
	need     int
	// This is the metadata epoch of the placement from which the field "replicas" was filled.
	epoch uint64
	begun time.Time
	// This flag is set if the replicas are known to differ. Then all of them are asked for data instead of digests.
	doubted bool
	// levels is true for a read of StartLevelling, and failed then names the first node that has failed.
	levels bool
	failed atomic.Pointer[ReplicaError]

	mu          sync.Mutex // guards the rest
	acks        Acks
	asked       []contact // asked[i] belongs to replicas[i]
	speculation speculation
	done        func(*answer.Answer, error)

	// The arrays "three" and "two" provide the storage for the slices "replicas" and "asked". They save allocations at the usual
	// replication factor.
	three [3]*ring.Node
	two   [2]contact
}

// contact is the state of the request to one replica.
type contact struct {
	// The flag "data" is true if the replica was asked for rows rather than a digest. The flag "ended" is set when the replica's reply or
	// error has arrived.
	data, ended bool
	err         error
	answer      []byte // nil when only the digest was sent
	digest      answer.Digest
}

// startBlock reads one block of rows from the given replicas, and passes the merged answer to the callback "done". The read must not use
// filters or an index.
func (c *Coordinator) startBlock(ctx context.Context, p *ring.Placement, rd *request.Read, replicas []*ring.Node, cl cql.Consistency, done func(*answer.Answer, error)) {
	(&block{c: c, ctx: ctx, rd: rd, done: done}).start(p, replicas, cl)
}

// startDoubted reads one block of rows from replicas that are known to differ, and passes the merged answer to the callback "done". It
// asks all the replicas for data at once. That saves the round trip in which their digests would be compared.
func (c *Coordinator) startDoubted(ctx context.Context, p *ring.Placement, rd *request.Read, replicas []*ring.Node, cl cql.Consistency, done func(*answer.Answer, error)) {
	(&block{c: c, ctx: ctx, rd: rd, doubted: true, done: done}).start(p, replicas, cl)
}

func (b *block) start(p *ring.Placement, replicas []*ring.Node, cl cql.Consistency) {
	// Only the first requests run on the caller's goroutine, so only they may wait for turns.
	c, done, paced := b.c, b.done, b.ctx
	b.ctx = fair.Unpaced(paced)
	b.epoch, b.begun = p.Epoch, c.clock.Now()
	b.replicas = c.appendCandidates(b.three[:0], replicas, cl)
	b.acks.open(p, cl, c.self.DC, b.replicas)
	if b.need = b.acks.Need; len(b.acks.quotas) > 1 {
		b.replicas = ofEach(b.replicas, b.acks.quotas)
	} else {
		c.tryOwnRack(b.replicas, b.need)
	}
	// Too few replicas are up, although the availability check has passed. Either they went down after that check, or the check only
	// required a Paxos majority. Such a majority can be smaller than what the consistency level needs.
	if b.need > len(b.replicas) {
		done(nil, cql.UnavailableError(cl, "", b.need, len(b.replicas)))
		return
	}
	b.mu.Lock()
	for b.asked = b.two[:0]; len(b.asked) < b.need; {
		b.asked = append(b.asked, contact{data: len(b.asked) == 0 || b.doubted})
	}
	b.speculateLocked()
	b.mu.Unlock()
	// The nearest replica is asked last. It may be this node, whose local read blocks. The other replicas can then work during that read.
	for i := b.need - 1; i >= 0; i-- {
		b.send(paced, i, i == 0 || b.doubted)
	}
}

// This method returns the live replicas whose answers count for the given consistency level, nearest first.
func (c *Coordinator) candidates(replicas []*ring.Node, cl cql.Consistency) []*ring.Node {
	return c.appendCandidates(make([]*ring.Node, 0, len(replicas)), replicas, cl)
}

// appendCandidates selects the live replicas whose answers count for the given consistency level. It appends them to the slice "out",
// which must be empty, and sorts them nearest first.
func (c *Coordinator) appendCandidates(out, replicas []*ring.Node, cl cql.Consistency) []*ring.Node {
	for _, n := range replicas {
		if c.alive(n) && (!cl.IsLocal() || n.DC == c.self.DC) {
			out = append(out, n)
		}
	}
	if len(out) > 1 {
		c.order(out)
	}
	return out
}

// ofEach picks as many replicas from each data center as that data center's quota requires. It prefers the replicas that come earlier in
// the list.
func ofEach(replicas []*ring.Node, quotas []quota) []*ring.Node {
	var out []*ring.Node
	taken := map[string]int{}
	for _, r := range replicas {
		for i := range quotas {
			if q := &quotas[i]; q.dc == r.DC && taken[q.dc] < q.need {
				taken[q.dc]++
				out = append(out, r)
			}
		}
	}
	return out
}

// nextLocked picks one more replica to ask. It returns a function that sends the request, and the caller must call that function after
// releasing the lock. The request asks for a digest only if some replica has already sent data. Otherwise the request asks for data,
// because the replica that should have sent the data may have hung or failed.
func (b *block) nextLocked() func() {
	i := len(b.asked)
	data := !slices.ContainsFunc(b.asked, func(x contact) bool { return x.answer != nil })
	b.asked = append(b.asked, contact{data: data})
	return func() { b.send(b.ctx, i, data) }
}

// This method sends the read to the i-th replica. If the parameter "data" is true, it asks for rows rather than a digest.
func (b *block) send(ctx context.Context, i int, data bool) {
	kind := AskDigest
	if data {
		kind = AskData
	}
	b.c.ask(ctx, b.epoch, b.replicas[i], b.rd, kind, func(reply []byte, err error) { b.take(i, reply, err) })
}

// This method sends a read to one replica. A local read usually runs synchronously. The parameter "epoch" is the metadata epoch of the placement
// from which the replica was chosen.
func (c *Coordinator) ask(ctx context.Context, epoch uint64, n *ring.Node, rd *request.Read, kind byte, done func(reply []byte, err error)) {
	if c.inline(n) {
		var reply []byte
		err := c.Fenced(epoch, func() (err error) {
			reply, err = Reply(ctx, c.local, nil, rd, kind)
			return err
		})
		done(reply, err)
		return
	}
	body := request.AppendRead(append(make([]byte, 0, 64), kind), rd)
	m := messaging.Message{Verb: messaging.Read, Body: body, Timeout: c.timeouts.Load().Read, Epoch: epoch, Tag: rd.Task.Tag(), Cost: rd.Cost}
	if rd.Keys == nil {
		m.Verb, m.Timeout = messaging.ReadRange, c.timeouts.Load().Range
	}
	if rd.HasParts() {
		m.Verb = messaging.ReadParts
	}
	// A read of several partitions or ranges takes longer the larger it is. So its latency does not show how fast the node is.
	begun, large := c.clock.Now(), rd.HasParts() || len(rd.Keys) > 1
	c.Call(n, m, func(reply []byte, err error) {
		if !large || IsSilent(err) {
			c.speeds.add(n, c.clock.Now().Sub(begun), err)
		}
		done(reply, err)
	})
}

// Reply runs a read on a replica and appends the reply to dst. The parameter "kind" says what the reply contains, and is a constant such
// as AskData or AskDigest.
func Reply(ctx context.Context, r Replica, dst []byte, rd *request.Read, kind byte) ([]byte, error) {
	if rd.Within != nil && (kind != AskMatches || !rd.Searches()) {
		return replyRanges(ctx, r, dst, rd, kind)
	}
	switch kind {
	case AskMatches:
		return replyMatches(ctx, r, dst, rd)
	case AskDigest:
		b, err := r.Answer(ctx, nil, rd)
		d := answer.DigestOf(b)
		return append(dst, d[:]...), err
	case AskAsIs:
		asIs := *rd
		asIs.AsIs = true
		rd = &asIs
	}
	b, err := r.Answer(ctx, dst, rd)
	if errors.Is(err, answer.ErrLarge) || err == nil && rd.RefuseAbove > 0 && len(b)-len(dst) > rd.RefuseAbove {
		return dst, ErrLargeAnswer
	}
	return b, err
}

// errReply reports a reply that this release never sends.
var errReply = errors.New("malformed reply")

// take handles a replica's reply.
func (b *block) take(i int, reply []byte, err error) {
	b.mu.Lock()
	if b.done == nil {
		b.mu.Unlock()
		return
	}
	x, n := &b.asked[i], b.replicas[i]
	switch {
	case err != nil:
	case x.data:
		x.answer, x.digest = reply, answer.DigestOf(reply)
	case len(reply) == len(x.digest):
		copy(x.digest[:], reply)
	default:
		err = errReply
	}
	x.ended, x.err = true, err
	b.blame(n, err)
	var next func()
	switch {
	case err == nil:
		if b.acks.Ack(n) == Met {
			b.speculation.learn(b.c.clock.Now().Sub(b.begun), i >= b.need, b.rd)
		}
	case IsSilent(err):
		if isEarly(err) && len(b.asked) < len(b.replicas) {
			next = b.nextLocked() // this replica is unavailable; try another
		}
	default:
		b.acks.Fail(n, failure(n, err))
	}
	if next == nil {
		next = b.judgeLocked()
	}
	b.mu.Unlock()
	if next != nil {
		next()
	}
}

// IsSilent reports whether err is a timeout or a temporary refusal. A write that fails in this way gets a hint.
func IsSilent(err error) bool {
	if f, ok := errors.AsType[*messaging.Failure](err); ok {
		return f.Reason == cql.ReasonTimeout
	}
	return errors.Is(err, messaging.ErrTimeout) || errors.Is(err, messaging.ErrUnreachable)
}

// isEarly reports whether a request failed before its timeout, so that there is time to ask another replica.
func isEarly(err error) bool {
	return !errors.Is(err, messaging.ErrTimeout) || errors.Is(err, messaging.ErrLost)
}

// judgeLocked decides how the read goes on after a reply. It returns a function that the caller must call after releasing the lock, or nil
// if more replies are needed.
func (b *block) judgeLocked() func() {
	good, open := 0, 0
	var data *contact
	for i := range b.asked {
		x := &b.asked[i]
		if !x.ended {
			open++
		} else if x.err == nil {
			if good++; x.answer != nil {
				data = x
			}
		}
	}
	switch {
	case good >= b.need && data != nil:
		return b.compareLocked(data)
	case open > 0 && b.acks.Status() != Failed:
		return nil
	}
	return b.endLocked(nil, b.errorLocked(data != nil))
}

// compareLocked ends the read if all replies agree, and otherwise starts read repair.
func (b *block) compareLocked(data *contact) func() {
	differs := func(x contact) bool { return x.ended && x.err == nil && x.digest != data.digest }
	if !slices.ContainsFunc(b.asked, differs) {
		return b.endLocked(answer.DecodeFor(b.rd.Memory, data.answer, b.rd.Table))
	}
	m := &readRepair{block: b, layout: b.c.layoutOf(b.rd.Table), answers: make([][]byte, len(b.replicas))}
	for i := range b.asked {
		if x := &b.asked[i]; x.ended && x.err == nil {
			m.nodes, m.answers[i] = append(m.nodes, b.replicas[i]), x.answer
		}
	}
	m.done = b.done
	b.endLocked(nil, nil)
	return m.start
}

// errorLocked returns the client's error when the level was not met.
func (b *block) errorLocked(data bool) error {
	for i := range b.asked {
		if answer := answerOf(b.asked[i].err); answer != nil {
			return answer
		}
		if err := b.asked[i].err; IsLacking(err) {
			b.acks.Fail(b.replicas[i], failure(b.replicas[i], err))
		}
	}
	// If any replica has failed, a range read reports a failure instead of a timeout. The failure makes the scan try again with a smaller
	// part of the ring.
	if b.acks.Status() == Failed || b.rd.Keys == nil && len(b.acks.failures) > 0 {
		return b.acks.ReadFailure(data)
	}
	return b.acks.ReadTimeout(data)
}

// endLocked ends the read and returns a function that notifies the caller.
func (b *block) endLocked(a *answer.Answer, err error) func() {
	done := b.done
	b.done = nil
	b.speculation.cancel()
	return func() { done(a, err) }
}

// StartReadAmong reads the first block of a partition's rows at QUORUM. It is meant for a caller that expects the replicas to differ. The
// caller lists the nodes that have just answered its own requests. If enough of those nodes are live replicas, only they are asked, and
// each sends data instead of a digest. Otherwise StartReadAmong falls back to StartRead.
func (c *Coordinator) StartReadAmong(ctx context.Context, p *ring.Placement, rd *request.Read, responsive []*ring.Node, done func(*answer.Answer, error)) {
	replicas := p.Replicas(c.token(rd.Keys[0]))
	responds := func(n *ring.Node) bool { return c.alive(n) && ring.Has(responsive, n.ID) }
	if p.Sufficient(cql.Quorum, "", replicas, responds) != nil {
		c.StartRead(ctx, p, rd, cql.Quorum, done)
		return
	}
	c.startDoubted(ctx, p, rd, sliceutil.Filter(replicas, responds), cql.Quorum, done)
}

// StartRead reads the first block of one partition asynchronously, and passes the merged answer to the callback.
func (c *Coordinator) StartRead(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency, done func(*answer.Answer, error)) {
	replicas := p.Replicas(c.token(rd.Keys[0]))
	if cl.IsSerial() {
		c.startSerial(ctx, p, rd, replicas, cl, done)
		return
	}
	if err := p.Sufficient(cl, c.self.DC, replicas, c.alive); err != nil {
		done(nil, err)
		return
	}
	c.startBlock(ctx, p, rd, replicas, cl, done)
}
