package session

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
)

// A page must be full, and its length must be known before it is sent. So a page that would take too much of the node's memory is
// collected in a temporary file. Without a file, it stays in memory as long as it fits there.

// spillStep is how many bytes of rows are collected in memory before they go to the file.
const spillStep = 256 << 10

// shrinksPages reports whether the client is Helenus's own shell or console. Those often share the node's memory, and they ask for fewer
// rows if a page does not fit.
func (c *conn) shrinksPages() bool {
	return strings.HasPrefix(c.c.Options()[wire.OptionDriverName], "Helenus ")
}

// makeRoom moves the rows so far to a file, if that is due before a row of the given size is added.
func (s *sink) makeRoom(more int) error {
	if s.file != nil {
		if s.rows.Held()+more <= spillStep {
			return nil
		}
		return s.moveRows()
	}
	if s.lacksFile || !s.k.r.ShouldSpill(s.cost(s.rows.Held()+more)) || !s.st.onlyReads() || s.k.c.shrinksPages() {
		return nil
	}
	file, err := s.k.r.Spill()
	if err != nil {
		s.lacksFile = true
		return nil //nolint:nilerr // the page may still fit into memory
	}
	s.file = file
	err = s.moveRows()
	s.rows.Buf = slices.Clone(s.rows.Buf) // this frees the large buffer
	return err
}

// moveRows moves the rows in memory to the file. The error makes drivers try another node.
func (s *sink) moveRows() error {
	if err := s.rows.MoveTo(s.file); err != nil {
		return &cql.Error{Code: cql.CodeOverloaded, Message: "The page is too large for memory_limit, and cannot be held on the disk: " + err.Error() +
			". Use a smaller page size"}
	}
	return nil
}
