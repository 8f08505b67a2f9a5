package feed

import (
	"hash/crc32"
	"math/rand/v2"
	"time"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
)

// pace is what a node has learned about how much a feed's sink takes. It outlasts the node's terms as the runner. The zero value sets no limits.
type pace struct {
	// bytes limits the size of a request, unless it is 0. full counts the requests that the sink has taken at that limit.
	bytes, full int
	// failures counts the calls of the sink that have failed since it last took anything, and failing is the time of the first of them.
	failures int
	failing  time.Time
	// stalls counts how often the node has given up on the sink since then.
	stalls int
	// A round takes on its usual work divided by two to the power of "halvings".
	halvings int
}

const (
	// The size of requests doubles after growAfter full ones. After probeAfter failures in a row, some requests are probes.
	growAfter, probeAfter = 8, 6
	// A runner gives up on its sink after stallTime. That time doubles with each stall, up to longestStall.
	stallTime, longestStall = 20 * time.Second, 5 * time.Minute
	// After mostHalvings, a round takes one notice of each node.
	mostHalvings = 18
)

// share returns how much a round may take on of something that it usually takes so much of.
func (p *pace) share(usual int) int { return max(usual>>p.halvings, 1) }

// next returns the first messages of a batch that may go in one request, and their size.
//
// A sink may have stored a request that it has not confirmed. So a request never has two messages about the same row: sending it again would
// set that row back.
func (p *pace) next(batch []envelope.Message) (messages []envelope.Message, bytes int) {
	seen := map[uint32]struct{}{} // a collision of checksums only ends a request early
	for i := range batch {
		m := &batch[i]
		partition := crc32.Update(crc32.ChecksumIEEE([]byte(m.Topic)), crc32.IEEETable, m.Partition)
		key := crc32.Update(partition, crc32.IEEETable, m.Key)
		if m.Op == envelope.Range {
			key = partition
		}
		size := len(m.Key) + len(m.Value)
		if _, twice := seen[key]; twice || i > 0 && p.bytes > 0 && bytes+size > p.bytes {
			return batch[:i], bytes
		}
		if bytes += size; m.Op != envelope.Range {
			seen[key], seen[partition] = struct{}{}, struct{}{}
		}
	}
	return batch, bytes
}

// probe returns the messages, or now and then only their first part if the sink keeps failing. Such a sink may fail at large requests. But it
// may also limit the number of requests, and then small ones would waste what it allows.
func (p *pace) probe(messages []envelope.Message, random *rand.Rand) []envelope.Message {
	if p.failures < probeAfter || random.IntN(3) > 0 {
		return messages
	}
	return messages[:max(len(messages)>>(p.failures/2-1), 1)]
}

// taken notes that the sink has confirmed a request that was no probe. The flag "more" says that further messages were ready.
func (p *pace) taken(more bool) {
	if p.failures >= probeAfter { // the size was not the cause
		p.full = growAfter
	} else if more {
		p.full++
	}
	if p.full >= growAfter {
		p.bytes, p.full = min(2*p.bytes, margin*usualBatch), 0
	}
}

// shrink halves the size of requests after the sink has not taken one with so many bytes.
func (p *pace) shrink(bytes int) { p.bytes, p.full = max(bytes/2, 1), 0 }

// failed notes a failure of the sink, and reports whether the runner should give up.
func (p *pace) failed(now time.Time) bool {
	if p.failures++; p.failing.IsZero() || p.failures == 1 {
		p.failing = now
	}
	if now.Sub(p.failing) < min(stallTime<<min(p.stalls, 8), longestStall) {
		return false
	}
	p.stalls, p.failing = p.stalls+1, time.Time{}
	return true
}
