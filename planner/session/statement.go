package session

import (
	"crypto/md5"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/audit"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner"
)

// statement is a plan with its encoded protocol metadata. All connections share it. Only its atomic fields change.
type statement struct {
	plan *planner.Plan
	// The field "result" describes the result columns. It is nil if the statement returns no rows, or if the columns are known only at
	// execution. The field "variables" describes the bind markers.
	result, variables *wire.Metadata
	resultID          [16]byte
	// specBytes is the total encoded size of the metadata for the result columns and the bind markers.
	specBytes int
	// A prepared statement keeps its text and keyspace, so that it can be planned again after a schema change. The keyspace is "" if the
	// statement names its table's keyspace itself, or if no keyspace was in use.
	text, keyspace string
	id             [16]byte
	// Only a prepared statement has a signature and a history.
	signature signature
	history   *typeHistory
	// literals holds the texts of the statement's own literals, in the order in which the statement has them.
	literals []string
	// qualified is true if the statement's text names its keyspace.
	qualified bool
	// selectsAll is true if the result has all columns of a table, however many those are.
	selectsAll bool
	// shared is true if the plan is valid for all statements that differ from this one only in their literals.
	shared bool
	// large holds the connections on which the last execution was not small, and "long" those on which it has done much work.
	large, long connSet
	// broad holds the connections on which the last attempt at a small search has found too many rows.
	broad connSet
	// memory is the peak memory use, in bytes, of the statement's last execution as a long read. It is the estimate for the next
	// execution.
	memory atomic.Int64
	// event describes the statement for the audit log. audited caches the encoded form of that event.
	event   audit.Event
	audited atomic.Pointer[audit.Part]
	// outline caches the result of call.outlineID, and "entry" that of call.findEntry.
	outline atomic.Uint64
	entry   atomic.Pointer[statements.Entry]
}

// newStatement creates the statement of a plan.
func newStatement(p *planner.Plan) *statement {
	s := &statement{plan: p, variables: wire.NewMetadata(columnSpecs(p.Markers))}
	if p.Result != nil {
		s.result = wire.NewMetadata(columnSpecs(p.Result))
	}
	s.resultID = wire.MetadataID(s.result)
	return s
}

// The memory used by the parts of a plan, in bytes, in addition to entryBytes. The values were measured, see TestWeigh.
const (
	// columnBytes is the memory for a result column or bind marker, including its description in decoded and encoded form.
	columnBytes  = 320
	literalBytes = 192
	// statementBytes is the memory for one statement of a batch.
	statementBytes = 1024
)

// ambiguous reports whether Cassandra considers a prepared statement to depend on USE. That includes statements about
// roles.
func (s *statement) ambiguous() bool {
	if _, ok := s.plan.Body.(*planner.AccessPlan); ok {
		return true
	}
	return s.keyspace != "" && s.plan.Table != nil
}

// weigh estimates the memory of s in bytes. The parameter "text" is the length of the statement's text, and "literals" is the number of
// literals in that text.
func (s *statement) weigh(text, literals int) int {
	n := 2*text + s.specBytes + columnBytes*(len(s.plan.Result)+len(s.plan.Markers)) + literalBytes*literals
	switch b := s.plan.Body.(type) {
	case *planner.BatchPlan:
		n += statementBytes * len(b.Statements)
	case *planner.TransactionPlan:
		n += statementBytes*(2*len(b.Lets)+len(b.Writes)+1) + columnBytes*(len(b.Sources)+len(b.If))
	}
	return n
}

// columnSpecs converts the planner's description of columns to the protocol's.
func columnSpecs(specs []planner.Spec) []wire.ColumnSpec {
	return sliceutil.Map(specs, func(s planner.Spec) wire.ColumnSpec {
		return wire.ColumnSpec{Keyspace: s.Keyspace, Table: s.Table, Name: s.Name, Type: s.Type, Reversed: s.Desc}
	})
}

// preparedID returns the id of a prepared statement. It depends on the text and, unless the table is qualified, on the
// keyspace in use. So it is the same on all nodes and after a restart. Source: QueryProcessor.computeId.
func preparedID(keyspace, text string, qualified bool) [16]byte {
	if qualified || keyspace == "" {
		return md5.Sum([]byte(text))
	}
	return md5.Sum([]byte(keyspace + text))
}

// isQualified reports whether a statement names the keyspace of each of its tables.
func isQualified(st ast.Statement) bool {
	switch st := st.(type) {
	case *ast.Select:
		return st.Table.Keyspace != ""
	case *ast.Insert:
		return st.Table.Keyspace != ""
	case *ast.Update:
		return st.Table.Keyspace != ""
	case *ast.Delete:
		return st.Table.Keyspace != ""
	case *ast.CreateTable:
		return st.Table.Keyspace != ""
	case *ast.AlterTable:
		return st.Table.Keyspace != ""
	case *ast.DropTable:
		return st.Table.Keyspace != ""
	case *ast.Truncate:
		return st.Table.Keyspace != ""
	case *ast.Transaction:
		return sliceutil.All(st.Statements(), isQualified)
	case *ast.Batch:
		return len(st.Statements) > 0 && sliceutil.All(st.Statements, isQualified)
	}
	return false
}
