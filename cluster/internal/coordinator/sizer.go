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
	// mostKeys are looked up one after the other, on a cold disk too, well within a time-out.
	mostKeys = 256
	// mostTested is about how many rows the replicas test against filters in one wave. That is far within a time-out.
	mostTested = 1_000_000
	// filterShare is the share of rows that filters are taken to pass, until a block tells.
	filterShare = 0.01
)

// sizer decides how much a wave of a scan asks for. Too little costs a further round trip. Too much wakes nodes whose rows
// are thrown away. Neither changes the result.
type sizer struct {
	rd *request.Read
	// most bounds the pieces of a wave after one has failed. keys is the number of partitions for the next wave.
	most, keys int

	rows, blocks int // what has arrived
	// expected is what the ring gives to this read, and held the number of rows that it has. Both are 0 before the first wave.
	expected yield
	held     float64
	begun    bool
}

// yield is the live rows and the bytes that a read would get from the whole ring.
type yield struct {
	read        uint32 // the hash of the read, without its position
	rows, bytes float64
}

// yields remembers the yield of recent reads for their next pages.
type yields [256]atomic.Pointer[yield]

// limit returns the RowLimit of the next wave. A reader that has got its limit and goes on has dropped rows, and may drop more.
func (z *sizer) limit() int {
	switch n := z.rd.RowLimit; {
	case n == 0:
		return 0
	case z.rows < n:
		return n - z.rows
	}
	return min(4*z.rows, answer.MaxRows)
}

// spans returns how many of the spans the next wave takes. rest is what is left of the read's range.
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
	want += want/20 + 3*math.Sqrt(want) // rows lie on the ring by chance
	sum, end := 0.0, endOf(p)
	for i := range spans[:most] {
		rg := clip(rest, &spans[i])
		sum += width(&rg.Start, &rg.End, end)
		if sum*z.expected.rows >= want || sum*z.expected.bytes >= answer.MaxBytes || sum*z.held >= mostTested {
			return i + 1
		}
	}
	return most
}

// guess estimates the yield by this node's own share of the table, or takes it from an earlier page. An index is
// expected to find little.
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
		held := c.held(rd.Table)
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

// got counts a block, which may be nil, and returns its live rows.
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

// liveRows counts a static row alone as one, as a reader does.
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

// learn counts a block of a range, and expects the rest of the ring to be like it.
func (z *sizer) learn(c *Coordinator, p *ring.Placement, block *answer.Answer, from, to request.KeyBound) {
	rows := z.got(block)
	if w := width(&from, &to, endOf(p)); z.begun && w > 0 {
		z.expected.rows, z.expected.bytes = float64(rows)/w, float64(block.Size)/w
		c.yields[byte(z.expected.read)].Store(new(z.expected))
	}
}

// needsMore reports whether the reader is likely to go on to the block after this one. One without a limit may stop anywhere,
// so it must have passed a block first.
func (z *sizer) needsMore(block *answer.Answer) bool {
	if z.rd.RowLimit == 0 {
		return z.blocks > 1
	}
	n := len(block.Partitions)
	return z.rows < z.rd.RowLimit && (n == 0 || block.Partitions[n-1].Whole)
}

// hasSmallPartitions reports whether a page is likely to go on after the partition in which it begins.
func (c *Coordinator) hasSmallPartitions(rd *request.Read) bool {
	held := c.held(rd.Table)
	return held.Partitions > 0 && held.Rows/held.Partitions < int64(rd.RowLimit/2)
}
