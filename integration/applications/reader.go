package applications

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
)

// shelf is a partition that is filled before the applications begin, and is then only read. Its clustering keys count from 0.
type shelf struct {
	key int
	// live lists the clustering keys of the rows, and "deleted" those of the tombstones.
	live, deleted []int
	// rowBytes is the size of each row's value.
	rowBytes int
}

// drawShelves returns a queue whose rows lie between runs of tombstones, and a file that is stored in large rows. The parameter "scale"
// divides their sizes.
func drawShelves(r *rand.Rand, scale int) []shelf {
	queue := shelf{key: 0, rowBytes: 10}
	for range 2 {
		queue.deleted = queue.extend(queue.deleted, pick(r, 100, 30_000, 60_000, 120_000)/scale)
		queue.live = queue.extend(queue.live, pick(r, 1, 10, 300, 6000)/scale+1)
	}
	file := shelf{key: 1, rowBytes: pick(r, 5000, 200<<10, 1<<20)}
	file.live = file.extend(nil, pick(r, 4<<20, 20<<20, 24<<20)/scale/file.rowBytes+1)
	return []shelf{queue, file}
}

// extend appends the next n unused clustering keys to a list.
func (s *shelf) extend(list []int, n int) []int {
	next := len(s.live) + len(s.deleted)
	for c := range n {
		list = append(list, next+c)
	}
	return list
}

// reader draws an application that sends one read of a shelf several times at once.
func (a *author) reader() application {
	s := pick(a.random, a.shelves...)
	c := call{
		Text: "SELECT toJson(c), v FROM app.shelves WHERE k = ?", Values: []int{s.key}, Padded: true,
		Take: pick(a.random, firstRow, firstPage, allRows), PageSize: pick(a.random, 0, 0, 100, 1000),
	}
	want := slices.Clone(s.live)
	if a.random.IntN(4) == 0 {
		c.Text += " ORDER BY c DESC"
		slices.Reverse(want)
	}
	if limit := pick(a.random, 0, 0, 1, 100); limit > 0 {
		c.Text += fmt.Sprint(" LIMIT ", limit)
		want = want[:min(len(want), limit)]
	}
	const burstBytes = 32 << 20 // what the answers of a burst may take in the driver's memory
	burst := min(pick(a.random, 1, 8, 32, 128), max(1, burstBytes/(len(want)*(s.rowBytes+200))))
	switch c.Take {
	case firstRow:
		want = want[:1]
	case firstPage:
		want = want[:min(len(want), cmp.Or(c.PageSize, defaultPageSize))]
	}
	return application{
		kind: "reader", steps: []step{{Calls: slices.Repeat([]call{c}, burst), Pipelined: true}},
		judge: func(seen []outcome) error { return judgeRows(seen, want) },
	}
}

// judgeRows checks that each read has failed or has seen exactly the given clustering keys.
func judgeRows(seen []outcome, want []int) error {
	for i, o := range seen {
		if !o.failed() && !slices.EqualFunc(o.Rows, want, func(got string, c int) bool { return got == strconv.Itoa(c) }) {
			return fmt.Errorf("read %d sees %d rows, which are not the %d from %d to %d", i, len(o.Rows), len(want), want[0], want[len(want)-1])
		}
	}
	return nil
}
