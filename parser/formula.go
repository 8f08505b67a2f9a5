package parser

import (
	"fmt"

	"github.com/helenusdb/helenus/parser/ast"
)

// maxFormula is the largest number of relations in a WHERE clause that has an OR. Each costs a lookup in each SSTable, or a test of each row.
const maxFormula = 1024

// formula parses the WHERE clause of the dialect 6.0. It drops needless brackets, and never multiplies the expression out. The lexer limits
// the depth of brackets.
//
//	disjunction = conjunction { OR conjunction }
//	conjunction = operand { AND operand }
//	operand     = "(" disjunction ")" | BM25 "(" column "," term ")" ">" term | relation
type formula struct {
	cursor
	relations int
	hasOr     bool
}

// disjunction returns relations that are joined by AND. If it finds an OR, that is the only relation.
func (f *formula) disjunction() ([]ast.Relation, error) {
	var either [][]ast.Relation
	for {
		branch, err := f.conjunction()
		switch {
		case err != nil || either == nil && f.kind() != wordOr:
			return branch, err
		case len(branch) == 1 && branch[0].Op == ast.Or:
			either = append(either, branch[0].Either...)
		default:
			either = append(either, branch)
		}
		if f.hasOr = true; !f.accept(wordOr) {
			return []ast.Relation{{Op: ast.Or, Either: either}}, nil
		}
	}
}

func (f *formula) conjunction() (list []ast.Relation, err error) {
	for more := true; more; more = err == nil && f.accept(wordAnd) {
		list, err = f.appendOperand(list)
	}
	return list, err
}

func (f *formula) appendOperand(list []ast.Relation) ([]ast.Relation, error) {
	if f.kind() == kindLParen && !f.columnsFollow() && f.ahead(1) != kindExpr {
		f.Next()
		inner, err := f.disjunction()
		if err != nil {
			return nil, err
		}
		return append(list, inner...), f.expect(kindRParen)
	}
	if f.relations++; f.hasOr && f.relations > maxFormula {
		return nil, f.refuse(fmt.Sprintf("A WHERE clause with OR may have at most %d restrictions", maxFormula))
	}
	list = append(list, ast.Relation{})
	if f.acceptCall("BM25") {
		return list, f.scores(&list[len(list)-1])
	}
	return list, f.relation(&list[len(list)-1])
}

// refuseOr is called after a condition of IF, with the error of that condition.
func (c *cursor) refuseOr(err *error) {
	if *err == nil && c.six() && c.kind() == wordOr {
		*err = c.refuse("OR is not supported in the conditions of IF")
	}
}
