package exec

import (
	"context"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/function"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// This method reads rows up to the end of the page, and returns the paging state for the next page.
func (s *selecting) rows(it row.Iterator) ([]byte, error) {
	if s.limit == 0 {
		return nil, nil
	}
	s.beginRows()
	if state, err := s.consume(it); err != nil || s.ended() {
		return state, err
	}
	return nil, s.endRows()
}

// beginRows prepares s for the first call of consume. If the statement aggregates all rows into one, beginRows opens that group.
func (s *selecting) beginRows() {
	grow(&s.in.Values, len(s.plan.Fetch))
	if s.oneGroup() {
		s.openGroup()
	}
}

// endRows emits the rows that can only be computed after all data are read: the row of an aggregate over everything, and sorted rows.
func (s *selecting) endRows() error {
	if s.oneGroup() {
		if _, _, err := s.closeGroup(); err != nil {
			return err
		}
	}
	return s.emitSorted()
}

func (s *selecting) readAndConsume(ctx context.Context, x Reader, rd *request.Read, cl cql.Consistency) ([]byte, error) {
	it, err := x.Read(ctx, rd, cl)
	if err != nil {
		return nil, err
	}
	defer it.Close()
	return s.consume(it)
}

// consume emits the rows of an iterator until the iterator ends or the page is full. If the page is full or the read has paused, it returns
// the paging state for the next page.
func (s *selecting) consume(it row.Iterator) ([]byte, error) {
	if s.plan.Group != nil {
		return s.groupedRows(it)
	}
	for it.NextPartition() {
		key, static := it.Key(), it.Static()
		s.openPartition(key, static)
		for s.inPartition > 0 {
			r := it.NextRow()
			if r == nil {
				break
			}
			s.bare = false
			if err := s.fetch(key, static, r); err != nil {
				return nil, err
			}
			if err := s.emit(&s.in); err != nil {
				return nil, err
			}
			if s.inPartition != noLimit {
				s.inPartition--
			}
			if s.full() {
				return s.next(key, r), nil
			}
			if s.plan.Distinct {
				s.inPartition = 0
			}
		}
		if s.pause.Taken() {
			break
		}
		if s.within = false; s.bare {
			if err := s.fetch(key, static, nil); err != nil {
				return nil, err
			}
			if err := s.emit(&s.in); err != nil {
				return nil, err
			}
			if s.full() {
				return s.next(key, nil), nil
			}
		}
	}
	if err := it.Err(); err != nil || !s.pause.Taken() {
		return nil, err
	}
	return s.pausedState(), nil
}

// openPartition begins a partition, and sets the number of rows that it may return. If the previous page ended inside this partition, the
// count continues from the paging state.
//
// A partition without rows yields one result row with its static columns, if the statement does not restrict the rows, and no earlier page has
// returned rows of the partition.
func (s *selecting) openPartition(key []byte, static *row.Row) {
	s.inPartition, s.within, s.bare = s.partitionLimit, true, static != nil && s.plan.StaticRow
	if r := s.resumed; r != nil && r.clustering != nil && string(r.key) == string(key) {
		if s.bare = s.bare && r.bare; r.inPartition >= 0 {
			s.inPartition = min(s.inPartition, r.inPartition)
		}
	}
}

// full reports whether the page or the statement is complete.
func (s *selecting) full() bool { return s.fullAt(s.emitted, s.bytes) }

func (s *selecting) fullAt(rows, bytes int) bool {
	if s.plan.Sort != nil {
		return false
	}
	return rows >= s.pageSize || rows >= s.limit || bytes >= shortPageBytes && s.pageSize != noLimit && s.takesShortPages()
}

// This method returns the paging state for the position after row r, or nil if there are no more pages. A nil r means the static row.
func (s *selecting) next(key []byte, r *row.Row) []byte {
	if r == nil || s.plan.Distinct {
		return s.stateAt(page{key: key})
	}
	return s.stateAt(page{key: key, clustering: r.Clustering})
}

// stateAt adds the remaining counts to a position, and returns it as a paging state. It returns nil if there are no more pages. If the
// statement lists its partition keys, there are no more pages once the partition of the last key is complete. A range scan gets a next page
// unless it has reached its LIMIT, because only another read could show that nothing is left.
func (s *selecting) stateAt(p page) []byte {
	if s.limit != noLimit && s.emitted >= s.limit {
		return nil
	}
	done := len(p.clustering) == 0 || s.inPartition == 0
	if done && s.read.Keys != nil && string(s.read.Keys[len(s.read.Keys)-1]) == string(p.key) {
		return nil
	}
	p.remaining, p.inPartition = -1, -1
	if s.limit != noLimit {
		p.remaining = s.limit - s.emitted
	}
	if done {
		p.clustering = nil
	} else if s.inPartition != noLimit {
		p.inPartition = s.inPartition
	}
	if s.read.Keys != nil && len(s.keys) == 1 {
		p.key = nil
	}
	// Cassandra cannot use an encrypted state anyway, so such a state always has Helenus's own form.
	return p.encode(s.keyMask != nil)
}

// emit computes a result row from the input values. It sends the row to the client, or keeps it if the result has to be sorted.
func (s *selecting) emit(in *planner.Input) error {
	p := s.plan
	s.emitted++
	cells := s.cells[:0]
	if p.Items == nil {
		for _, i := range p.Direct {
			cells = append(cells, in.Values[i])
		}
	} else {
		defer s.env.Memory.Rewind(s.env.Memory.Mark())
		for _, item := range p.Items {
			v, err := item.Eval(in, s.env)
			if err != nil {
				return err
			}
			cells = append(cells, v)
		}
	}
	s.cells = cells
	if p.Sort != nil {
		return s.keep(cells)
	}
	return s.send(cells)
}

// send passes a row to the sink.
func (s *selecting) send(cells [][]byte) error {
	cells = cells[:s.plan.Visible]
	if s.plan.JSON {
		defer s.env.Memory.Rewind(s.env.Memory.Mark())
		for i, c := range cells {
			if err := s.env.Memory.Take(function.PrintedSize(s.plan.Named[i].Type, c) + 2*len(s.plan.Named[i].Name)); err != nil {
				return err
			}
		}
		s.json = s.appendJSON(s.json[:0], cells)
		cells = append(cells[:0], s.json)
	}
	return s.deliver(cells)
}

// deliver adds a finished row to the size of the page, checks the size limits, and passes the row to the sink.
func (s *selecting) deliver(cells [][]byte) error {
	for _, c := range cells {
		s.bytes += len(c) + 4
	}
	if s.opts.ReadLimits != nil {
		if err := s.countSize(cells); err != nil {
			return err
		}
	}
	return s.sink.Row(cells)
}

// appendJSON appends a row as a JSON object. Source: org.apache.cassandra.cql3.selection.ResultSetBuilder, Selection.rowToJson.
func (s *selecting) appendJSON(dst []byte, cells [][]byte) []byte {
	dst = append(dst, '{')
	for i, c := range cells {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		column := &s.plan.Named[i]
		dst = types.AppendJSONName(dst, column.Name)
		dst = append(dst, ": "...)
		dst = column.Type.AppendJSON(dst, c)
	}
	return append(dst, '}')
}
