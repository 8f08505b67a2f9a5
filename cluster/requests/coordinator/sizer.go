package coordinator

import (
	"hash/crc32"
	"math"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

const (
	mostPieces = math.MaxInt32
	// mostKeys is the largest number of partitions that a scan requests in one round trip. A replica can look up this many partitions in
	// sequence and stay well within the timeout, even on a cold disk.
	mostKeys = 256
	// mostTested roughly limits how many rows the replicas test against filters in one round trip of a scan. Testing that many rows takes
	// much less time than a timeout.
	mostTested = 1_000_000
	// filterShare is the share of rows that are assumed to pass the filters, until the first block shows the real share.
	filterShare = 0.01
)

// sizer decides how much a scan asks for in each round trip. Asking for too little costs another round trip. Asking for too much makes
// nodes read rows that are thrown away. Neither changes the result.
type sizer struct {
	rd *request.Read
	// The field "most" limits how many partitions or token ranges one round trip requests. It is lowered after a failure. The field "keys"
	// applies to a read by partition keys, and says how many partitions to request next.
	most, keys int

	// The fields "rows" and "blocks" count the live rows and the blocks that have arrived.
	rows, blocks int
	// stale counts the tombstones that have arrived in partitions on which the replicas differed.
	stale int
	// expected estimates what this read would return if it covered the whole ring. The estimate is 0 before the first request.
	expected yield
	// held estimates how many rows the filters would have to test if this read covered the whole ring. The estimate is 0 before the first
	// request.
	held float64
	// begun is true once the method "guess" has made the first estimate.
	begun bool
}

// yield is the size of a read's result if the read covered the whole ring. It is measured in live rows and in bytes.
type yield struct {
	read        uint32 // identifies the read: its hash, without the paging position
	rows, bytes float64
}

// yields caches the estimated result sizes of recent range reads, so that their next pages can use them.
type yields [256]atomic.Pointer[yield]

// limit returns the RowLimit for the scan's next requests. Normally that is the number of rows that are still missing. But the consumer of
// the scan may keep reading after it has received all the rows that it asked for. That shows that the consumer has discarded some rows,
// and may discard more. So the limit grows in that case. It also grows if the replicas differ in their tombstones, for the reason that
// answer.Widen gives.
func (z *sizer) limit() int {
	switch n := z.rd.RowLimit; {
	case n == 0:
		return 0
	case z.rows < n:
		return max(n-z.rows, min(4*z.stale, answer.MaxRows))
	}
	return min(4*max(z.rows, z.stale), answer.MaxRows)
}

// This method returns how many of the given token ranges the scan requests in its next round trip. The parameter "rest" is what is left of
// the read's range.
func (z *sizer) spans(c *Coordinator, p *ring.Placement, spans []ring.Span, rest request.KeyRange) int {
	most := min(len(spans), z.most)
	if most == 1 || z.rd.Nearest != nil {
		return most
	}
	if !z.begun {
		z.guess(c, p)
	}
	want := float64(answer.MaxRows)
	if n := z.limit(); n > 0 {
		want = min(want, float64(n))
	}
	// Add a margin, because rows are spread over the ring at random.
	want += want/20 + 3*math.Sqrt(want)
	sum, end := 0.0, endOf(p)
	for i := range spans[:most] {
		rg := Clip(rest, &spans[i])
		sum += width(&rg.Start, &rg.End, end)
		if sum*z.expected.rows >= want || sum*z.expected.bytes >= answer.MaxBytes || sum*z.held >= mostTested {
			return i + 1
		}
	}
	return most
}

// guess makes the first estimate of what the read would return from the whole ring. It extrapolates from this node's share of the table,
// or reuses the estimate of an earlier page. A search by an index is expected to find few rows.
func (z *sizer) guess(c *Coordinator, p *ring.Placement) {
	rd := *z.rd
	rd.Range, rd.After, rd.Now, rd.RowLimit = request.KeyRange{}, nil, 0, 0
	z.begun, z.expected.read = true, crc32.ChecksumIEEE(request.AppendRead(nil, &rd))
	share, end := 0.0, endOf(p)
	for _, x := range p.Spans() {
		if c.holds(x.Replicas) {
			share += width(&request.KeyBound{Open: x.OpenStart, Token: x.Start}, &request.KeyBound{Open: x.OpenEnd, Token: x.End}, end)
		}
	}
	plain := !rd.Searches() && len(rd.Filter) == 0
	if share > 0 && !rd.Searches() {
		held := c.store.Held(rd.Table)
		rows := held.Rows
		if len(rd.Table.Clustering) == 0 || rd.Distinct || rd.PartitionLimit > 0 || rd.Slices != nil {
			rows = held.Partitions
		}
		if z.expected.rows = float64(rows) / share; !plain {
			z.held, z.expected.rows = float64(held.Rows)/share, z.expected.rows*filterShare
		}
	}
	firstPage := z.rd.After == nil && z.rd.Range.Start.Open
	if y := c.yields[byte(z.expected.read)].Load(); y != nil && y.read == z.expected.read && (!plain || share == 0 || !firstPage) {
		z.expected = *y
	}
}

// got records that a block has arrived, and returns the number of its live rows. The block may be nil.
func (z *sizer) got(block *answer.Answer) (rows int) {
	if block == nil {
		return 0
	}
	for i := range block.Partitions {
		rows += liveRows(&block.Partitions[i], z.rd.Now)
	}
	z.rows, z.blocks = z.rows+rows, z.blocks+1
	return rows
}

// liveRows returns the number of live rows in a partition. A partition with only a static row counts as one row, as it does in a query's
// result.
func liveRows(p *answer.Partition, now int64) (n int) {
	for _, u := range p.Items {
		if u.Row != nil && u.Row.IsLive(now) {
			n++
		}
	}
	if n == 0 && p.Static != nil {
		return 1
	}
	return n
}

// learn updates the estimated size of the read's result, after a block of rows has arrived. The block covers the ring between the bounds
// "from" and "to". The estimate assumes that the rest of the ring is as dense as this block.
func (z *sizer) learn(c *Coordinator, p *ring.Placement, block *answer.Answer, from, to request.KeyBound) {
	rows := z.got(block)
	if w := width(&from, &to, endOf(p)); z.begun && w > 0 {
		z.expected.rows, z.expected.bytes = float64(rows)/w, float64(block.Size)/w
		c.yields[byte(z.expected.read)].Store(new(z.expected))
	}
}

// needsMore reports whether the consumer of the scan is likely to need the block after this one. Without a row limit, the consumer may
// stop anywhere. In that case needsMore returns true only from the second block on, when the consumer has already used up a whole block.
func (z *sizer) needsMore(block *answer.Answer) bool {
	if z.rd.RowLimit == 0 {
		return z.blocks > 1
	}
	n := len(block.Partitions)
	return z.rows < z.rd.RowLimit && (n == 0 || block.Partitions[n-1].Whole)
}

// hasSmallPartitions reports whether the table's partitions are so small that a page of results probably spans more than one.
func (c *Coordinator) hasSmallPartitions(rd *request.Read) bool {
	held := c.store.Held(rd.Table)
	return held.Partitions > 0 && held.Rows/held.Partitions < int64(rd.RowLimit/2)
}
