package session

import (
	"io"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/planner"
)

// sink writes rows to the answer as they are read. It implements exec.Sink.
type sink struct {
	k    *call
	st   *statement
	skip bool // the client requested rows without metadata
	// This flag is true if the client has prepared the statement. The answer to PREPARE has then described the columns, as far as they
	// were known at that time.
	told bool
	// This is the id of the result metadata that the client already has. It is nil unless a client with protocol v5 executes a prepared
	// statement.
	have  []byte
	rows  wire.RowsWriter
	begun bool
	// small is true while the answer is expected to be small.
	small bool
	tab   ram.Tab
	// file is nil unless the rows go to a temporary file. lacksFile is true if the node could not create one.
	file      io.Writer
	lacksFile bool
	// extraTime is what the tombstones between the rows have added to the read's timeout (see shareTime).
	extraTime time.Duration
}

func (s *sink) reset(k *call) {
	s.tab.Close()
	*s = sink{k: k, tab: k.r.Account().Tab()}
}

// Begin implements exec.Sink. If the plan knows the result columns, Begin uses the statement's encoded description of them. Otherwise
// PREPARE could not describe the columns, so the metadata must always be sent, even if the client asked to skip it.
func (s *sink) Begin(columns []planner.Spec) error {
	md, o := s.st.result, wire.RowsOptions{SkipMetadata: s.skip}
	if md == nil {
		if _, err := chargeSpecs(&s.k.tab, columns); err != nil {
			return err
		}
		md = wire.NewMetadata(columnSpecs(columns))
		o.SkipMetadata = s.skip && !s.told
		if s.have != nil && !s.st.conditional() {
			id := wire.MetadataID(md)
			o.NewMetadataID = id[:]
		}
	} else if s.have != nil && string(s.have) != string(s.st.resultID[:]) {
		o.NewMetadataID = s.st.resultID[:]
	}
	if err := s.charge(s.st.specBytes); err != nil {
		return err
	}
	s.rows = wire.BeginRows(s.k.r.Begin(), s.k.r.Version, md, o)
	s.begun = true
	return nil
}

// maxResult is the maximum size of one page, or of a result without paging, in bytes. It is the largest frame that the protocol allows.
const maxResult = 256 << 20

// charge charges the request for the memory of an answer of the given size in bytes.
func (s *sink) charge(size int) error { return s.tab.Fit(s.cost(size)) }

// cost returns the memory of an answer of the given size in bytes. It adds a quarter to the size, because the answer's buffer grows by a
// quarter at a time. It doubles the amount for a large answer that will be compressed in memory.
func (s *sink) cost(size int) int {
	size += size / 4
	if size > largeBody && s.file == nil && s.k.r.Compressed() {
		size *= 2
	}
	return size
}

// errTooLong aborts a read that was expected to be small. Clients never see it, but its type keeps the coordinator from taking it for a
// failure of the replica.
var errTooLong = cql.Serverf("the read is not small")

// rowsPerStep is the number of rows that count as one step of a task.
const rowsPerStep = 64

// tooLarge returns the error for an answer that exceeds maxResult.
func (s *sink) tooLarge() error {
	if rows := s.k.opts.PageSize; rows > 0 {
		return cql.Invalidf("The page is larger than %d bytes; the page size is %d, but only %d rows fit", maxResult, rows, s.rows.Count())
	}
	return cql.Invalidf("The result is larger than %d bytes; use paging", maxResult)
}

// Row implements exec.Sink.
func (s *sink) Row(cells [][]byte) error {
	size := int64(s.rows.Size())
	for _, c := range cells {
		size += int64(4 + len(c))
	}
	if s.small && size > smallBytes {
		return errTooLong
	}
	more := int(min(size, maxResult)) - s.rows.Size()
	if size > smallBytes {
		if err := s.makeRoom(more); err != nil {
			return err
		}
	}
	held := s.rows.Held() + more
	if err := s.charge(held); err != nil {
		return err
	}
	if size > maxResult {
		return s.tooLarge()
	}
	if cap(s.rows.Buf)-len(s.rows.Buf) < more { // the answer moves to a new buffer, and the old one becomes garbage
		s.tab.Account().Expect(held)
	}
	s.rows.Grow(more)
	for _, c := range cells {
		s.rows.Cell(c)
	}
	s.rows.EndRow()
	if s.rows.Count()%rowsPerStep == 0 {
		return s.k.opts.Task.Step(s.k.r.Context())
	}
	return nil
}
