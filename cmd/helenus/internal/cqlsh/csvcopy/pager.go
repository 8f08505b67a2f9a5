package csvcopy

const (
	// serverPageBytes is the size at which Helenus ends a page, and also the default limit of a write.
	serverPageBytes = 16 << 20
	// pageCopies is the memory of a page together with its text, as a multiple of the page's size.
	pageCopies = 4
)

// pager chooses the size of a reader's pages. The protocol limits a page only in rows, so the pager follows the size of the rows that it
// has seen. When rows suddenly grow, the connection discards the page, and the reader asks for fewer rows.
type pager struct {
	// rows is the number of rows to ask for, which is at most mostRows.
	rows, mostRows int
	// pageBytes limits the size of a page, and lastBytes is the size of the last one.
	pageBytes, lastBytes int
	// large is true if a single row is expected to exceed pageBytes. A reader fetches such a row only while it has put an element into
	// turns, which all readers share.
	large bool
	turns chan struct{}
}

// newPager returns the pager for readers that share the given bytes of memory. Each reader takes a copy.
func newPager(memory, readers, mostRows int) pager {
	turns := make(chan struct{}, max(memory/pageCopies/serverPageBytes, 1))
	return pager{rows: mostRows, mostRows: mostRows, pageBytes: memory / readers / pageCopies, turns: turns}
}

// awaitTurn waits until the reader may fetch its next page. It returns the function that ends the turn.
func (p *pager) awaitTurn() (release func()) {
	if !p.large {
		return func() {}
	}
	p.turns <- struct{}{}
	return func() { <-p.turns }
}

// shrink is called after a page was too large. It returns false if nothing is left to try.
func (p *pager) shrink() bool {
	if p.large {
		return false
	}
	p.rows, p.large = max(p.rows/16, 1), p.rows == 1
	return true
}

// adapt sizes the next page by the rows of the last one. It aims at half of the limit, because rows differ.
func (p *pager) adapt(rows [][][]byte) {
	const lengthBytes = 4
	p.lastBytes = 0
	for _, row := range rows {
		for _, v := range row {
			p.lastBytes += lengthBytes + len(v)
		}
	}
	if p.large = len(rows) == 1 && p.lastBytes > p.pageBytes; p.lastBytes > 0 {
		p.rows = max(min(p.pageBytes/2/(p.lastBytes/len(rows)), 2*len(rows), p.mostRows), 1)
	}
}
