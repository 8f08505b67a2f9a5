package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
)

// pageSize is small, so that scans have several pages.
const pageSize = 40

// errNotSent means that a statement surely had no effect.
var errNotSent = errors.New("no connection")

// session sends statements to the node that the caller names, and never twice. A driver would hide which node gave an
// answer. It is for one goroutine.
type session map[string]*connection

// connection leads to one process of a node.
type connection struct {
	*client.Conn
	receipts *receipts
}

func (s session) connect(address string) error {
	if s[address] != nil {
		return nil
	}
	c, err := client.Dial(context.Background(), address+":9042", client.Options{Timeout: patience})
	r := receiptsOf(address)
	if r.note(err); err != nil {
		return fmt.Errorf("%w: %w", errNotSent, err)
	}
	s[address] = &connection{c, r}
	return nil
}

// query returns the rows of all pages. Their columns must be numbers, booleans or lists of int, which give a number
// for each element. Null is absent.
func (s session) query(address string, level cql.Consistency, text string) (rows [][]int, err error) {
	if err := s.connect(address); err != nil {
		return nil, err
	}
	const withPageSize, withPagingState = 0x04, 0x08
	var state []byte
	for {
		body := wire.AppendShort(wire.AppendLongString(nil, text), uint16(level))
		if state == nil {
			body = wire.AppendInt(append(body, withPageSize), pageSize)
		} else {
			body = wire.AppendLongString(wire.AppendInt(append(body, withPageSize|withPagingState), pageSize), string(state))
		}
		res, err := s[address].Do(wire.OpQuery, body)
		if s[address].receipts.note(err); err != nil {
			if _, answered := errors.AsType[*cql.Error](err); !answered {
				s.forget(address)
			}
			return nil, fmt.Errorf("%s at %v through %s: %w", text, level, address, err)
		}
		for _, r := range res.Rows {
			var row []int
			for _, v := range r {
				row = appendNumbers(row, v)
			}
			rows = append(rows, row)
		}
		if state = res.PagingState; state == nil {
			return rows, nil
		}
	}
}

func appendNumbers(row []int, value []byte) []int {
	if len(value) <= 8 {
		return append(row, int(binary.BigEndian.Uint64(append(make([]byte, 8-len(value), 8), value...))))
	}
	for element := range slices.Chunk(value[4:], 8) { // a count, then a length before each element
		row = appendNumbers(row, element[4:])
	}
	return row
}

func (s session) forget(address string) {
	if c := s[address]; c != nil {
		c.Close()
		delete(s, address)
	}
}

func (s session) close() {
	for address := range s {
		s.forget(address)
	}
}

// invalid reports whether a node has rejected a statement, as it does when it lacks the table.
func invalid(err error) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && e.Code >= cql.CodeSyntax
}

// hasCode reports whether a node has answered with one of some errors.
func hasCode(err error, codes ...cql.ErrorCode) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && slices.Contains(codes, e.Code)
}
