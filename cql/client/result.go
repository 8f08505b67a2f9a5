package client

import (
	"errors"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
)

// Result is an answer.
type Result struct {
	Warnings []string
	Columns  []string
	// Rows holds the encoded values, nil for null.
	Rows [][][]byte
	// PagingState is nil after the last page.
	PagingState []byte
	// Prepared is the id of a statement that was prepared.
	Prepared []byte

	op wire.Opcode
}

// Kinds of results, flags of their metadata, and ids of types with parameters.
const (
	kindRows, kindPrepared                                     = 2, 4
	oneTable, morePages, noMetadata                            = 1, 2, 4
	typeCustom, typeList, typeMap, typeSet, typeUDT, typeTuple = 0, 0x20, 0x21, 0x22, 0x30, 0x31

	maxTypeDepth = 100
)

func decode(op wire.Opcode, flags wire.Flags, body []byte) (Result, error) {
	res, r := Result{op: op}, wire.NewReader(body)
	if flags&wire.FlagWarning != 0 {
		res.Warnings = r.StringList()
	}
	var refusal error
	switch op {
	case wire.OpError:
		refusal = &cql.Error{Code: cql.ErrorCode(r.Int()), Message: r.String()}
	case wire.OpResult:
		switch r.Int() {
		case kindRows:
			res.readRows(&r)
		case kindPrepared:
			res.Prepared = r.ShortBytes()
		}
	}
	if err := r.Err(); err != nil {
		return Result{}, errors.New("malformed answer: " + err.Error())
	}
	return res, refusal
}

func (res *Result) readRows(r *wire.Reader) {
	flags, columns := r.Int(), int(r.Int())
	if flags&morePages != 0 {
		res.PagingState = r.Bytes()
	}
	for i := 0; i < columns && flags&noMetadata == 0 && r.Err() == nil; i++ {
		if i == 0 || flags&oneTable == 0 {
			r.StringBytes() // keyspace
			r.StringBytes() // table
		}
		res.Columns = append(res.Columns, r.String())
		skipType(r, 0)
	}
	for n := r.Int(); n > 0 && columns > 0 && r.Err() == nil; n-- {
		var cells [][]byte
		for len(cells) < columns && r.Err() == nil {
			cells = append(cells, r.Bytes())
		}
		res.Rows = append(res.Rows, cells)
	}
}

func skipType(r *wire.Reader, depth int) {
	if depth > maxTypeDepth {
		r.Fail(cql.Protocolf("a type is nested too deeply"))
		return
	}
	var parts uint16
	id := r.Short()
	switch id {
	case typeCustom:
		r.StringBytes()
	case typeList, typeSet:
		parts = 1
	case typeMap:
		parts = 2
	case typeUDT:
		r.StringBytes() // keyspace
		r.StringBytes() // name
		parts = r.Short()
	case typeTuple:
		parts = r.Short()
	}
	for ; parts > 0 && r.Err() == nil; parts-- {
		if id == typeUDT {
			r.StringBytes()
		}
		skipType(r, depth+1)
	}
}
