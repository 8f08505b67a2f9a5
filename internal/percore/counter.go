package percore

import "sync/atomic"

// Counter is a sum that is changed often and read seldom. It begins as one atomic word. When cores contend for that word, the Counter
// spreads: it allocates 2 KiB of further words, so that different cores can change different words. The zero value is 0. It is safe for
// concurrent use.
type Counter struct {
	first  atomic.Int64
	spread atomic.Pointer[[cells]cell] // nil until cores contend for the first word
}

type cell struct {
	atomic.Int64
	_ [cacheLine - 8]byte
}

// Add adds n to one of the Counter's words, and returns the new value of that word. Until the Counter spreads over several words, that
// value is the whole sum. A caller can use the value to pick events at regular intervals.
func (c *Counter) Add(n int64) int64 {
	_, value := c.add(n)
	return value
}

// Own returns the value of the word that Add would change now.
func (c *Counter) Own() int64 {
	if spread := c.spread.Load(); spread != nil {
		return spread[uint(Index())%cells].Load()
	}
	return c.first.Load()
}

// Enter adds 1 to one of the Counter's words, and returns that word. The caller must later leave by subtracting 1 from the same word. If
// all callers do so, no word is ever negative. Load then returns 0 only if all callers that entered before the Load have left.
func (c *Counter) Enter() *atomic.Int64 {
	word, _ := c.add(1)
	return word
}

// Sample counts an event, and reports whether the caller should record it in a statistic that all cores share. It returns true for each
// event until the Counter spreads, and then for one event in 16.
func (c *Counter) Sample() bool {
	word, value := c.add(1)
	return word == &c.first || value%16 == 0
}

func (c *Counter) add(n int64) (word *atomic.Int64, value int64) {
	if c.spread.Load() == nil {
		if value, ok := TryAdd(&c.first, n); ok {
			return &c.first, value
		}
		c.spread.CompareAndSwap(nil, new([cells]cell))
	}
	word = &c.spread.Load()[uint(Index())%cells].Int64
	return word, word.Add(n)
}

// Load returns the sum. It may miss changes that are made during the call.
func (c *Counter) Load() int64 {
	sum := c.first.Load()
	if spread := c.spread.Load(); spread != nil {
		for i := range spread {
			sum += spread[i].Load()
		}
	}
	return sum
}

// Gauge is a number of bytes that rises and falls, and is often compared with a limit. Like a Counter, it spreads over several words when
// cores contend. Each core keeps only a small difference in its own word, and moves the rest to the shared word. So a comparison needs to
// read only the shared word, unless the number is close to the limit. The zero value is 0. It is safe for concurrent use.
type Gauge struct{ sum Counter }

// slack is the largest difference, in bytes, that a core keeps in its own word of a Gauge.
const slack = 32 << 10

// Add adds n, which may be negative.
func (g *Gauge) Add(n int64) {
	if word, value := g.sum.add(n); word != &g.sum.first && (value > slack || value < -slack) {
		g.sum.first.Add(word.Swap(0))
	}
}

// Load returns the number. It may miss changes that are made during the call.
func (g *Gauge) Load() int64 { return g.sum.Load() }

// Reaches reports whether the number is at least the limit.
func (g *Gauge) Reaches(limit int64) bool {
	return g.sum.first.Load()+cells*slack >= limit && g.Load() >= limit
}
