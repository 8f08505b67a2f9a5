package ast

import "strconv"

// Transaction is a BEGIN TRANSACTION ... COMMIT TRANSACTION statement. At most one of the fields Select and Returns is set.
type Transaction struct {
	Timeout Expr
	Lets    []Let
	Select  *Placed[*Select]
	Returns []*Reference
	If      []Test
	// Writes holds *Insert, *Update and *Delete.
	Writes []Placed[Statement]
}

// Placed is a statement of a transaction, with the line and column of its first word. Lines and columns count from 1.
type Placed[S Statement] struct {
	Statement    S
	Line, Column int
}

// At returns the statement's line and column in the form that error messages use.
func (p Placed[S]) At() string {
	return "at [" + strconv.Itoa(p.Line) + ":" + strconv.Itoa(p.Column) + "]"
}

// Let is LET name = (SELECT ...).
type Let struct {
	Name string
	Placed[*Select]
}

// Reference refers to the row that a LET of a transaction has read. If Column is "", it means the whole row. Otherwise it means one value:
// row.column, row.column.field or row.column[key].
type Reference struct {
	Row, Column, Field string
	Key                Expr
}

// Test is a condition of a transaction. Value is nil for IsNull and IsNotNull.
type Test struct {
	Of    *Reference
	Op    Operator
	Value Expr
}

func (*Transaction) statement() {}
func (*Reference) expr()        {}

// Statements returns the statements inside the transaction, in the order of the text.
func (s *Transaction) Statements() (all []Statement) {
	for _, l := range s.Lets {
		all = append(all, l.Statement)
	}
	if s.Select != nil {
		all = append(all, s.Select.Statement)
	}
	for _, w := range s.Writes {
		all = append(all, w.Statement)
	}
	return all
}

// String returns the statement as CQL.
func (s *Transaction) String() string {
	return printed(func(p *printer) {
		p.WriteString("BEGIN TRANSACTION")
		p.using(Using{Timeout: s.Timeout})
		for _, l := range s.Lets {
			p.words(" LET ", l.Name, " = (", l.Statement.String(), ");")
		}
		if s.Select != nil {
			p.words(" ", s.Select.Statement.String(), ";")
		}
		p.when(len(s.Returns) > 0, " SELECT ")
		p.list(len(s.Returns), ", ", func(i int) { p.reference(s.Returns[i]) })
		p.when(len(s.Returns) > 0, ";")
		p.when(len(s.If) > 0, " IF ")
		p.list(len(s.If), " AND ", func(i int) {
			p.reference(s.If[i].Of)
			if p.words(" ", s.If[i].Op.String()); s.If[i].Value != nil {
				p.WriteByte(' ')
				p.expr(s.If[i].Value)
			}
		})
		p.when(len(s.If) > 0, " THEN")
		for _, w := range s.Writes {
			p.words(" ", w.Statement.String(), ";")
		}
		p.when(len(s.If) > 0, " END IF")
		p.WriteString(" COMMIT TRANSACTION")
	})
}

func (p *printer) reference(r *Reference) {
	if p.WriteString(r.Row); r.Column != "" {
		p.WriteByte('.')
		p.place(r.Column, r.Key, r.Field)
	}
}
