package ast

import "strings"

// Check is a CHECK constraint on a column, as in Cassandra 6.0. It has one of three forms: "Column Op Term", "Func() Op Term", or just
// "Func". Func is in upper case, and is "NOT_NULL" for the constraint NOT NULL. Term is the CQL text of a constant, or "" if there is no
// comparison.
type Check struct {
	Column, Func string
	Op           Operator
	Term         string
}

// CopyTable is a CREATE TABLE ... LIKE statement. Columns and options are always copied. The flags Indexes, Comments and Labels say what
// else is copied.
type CopyTable struct {
	Table, From               Name
	IfNotExists               bool
	Indexes, Comments, Labels bool
	With                      []Property
}

// Note is a COMMENT ON statement or, if Label is set, a SECURITY LABEL ON statement. The field On holds the kind of object: KEYSPACE,
// TABLE, COLUMN, TYPE or FIELD. If the object is a keyspace, its name is in Of.Keyspace. The field Part names the column or field. The
// field Text is nil if the statement says IS NULL.
type Note struct {
	Label    bool
	Provider string
	On       string
	Of       Name
	Part     string
	Text     *string
}

func (*CopyTable) statement() {}
func (*Note) statement()      {}

// checks writes CHECK and the constraints, if there are any.
func (p *printer) checks(list []Check) {
	p.when(len(list) > 0, " CHECK ")
	p.list(len(list), " AND ", func(i int) {
		switch x := list[i]; {
		case x.Func == "NOT_NULL" && x.Term == "":
			p.WriteString("NOT NULL")
		case x.Func == "":
			p.WriteString(ident(x.Column))
		default:
			p.words(ident(strings.ToLower(x.Func)), "()")
		}
		if x := list[i]; x.Term != "" {
			p.words(" ", x.Op.String(), " ", x.Term)
		}
	})
}

// indexes writes an index hint, unless it is empty.
func (c *clauses) indexes(hint string, names []Name) {
	if len(names) > 0 {
		c.next()
		c.words(hint, " = {")
		c.list(len(names), ", ", func(i int) { c.WriteString(names[i].String()) })
		c.WriteByte('}')
	}
}

// String returns the statement as CQL.
func (s *CopyTable) String() string {
	return printed(func(p *printer) {
		p.WriteString("CREATE TABLE ")
		p.when(s.IfNotExists, "IF NOT EXISTS ")
		p.words(s.Table.String(), " LIKE ", s.From.String())
		c := clauses{printer: p}
		for i, wanted := range []bool{s.Indexes, s.Comments, s.Labels} {
			if wanted {
				c.next()
				p.WriteString([]string{"INDEXES", "COMMENTS", "SECURITY LABELS"}[i])
			}
		}
		c.properties(s.With)
	})
}

// String returns the statement as CQL.
func (s *Note) String() string {
	return printed(func(p *printer) {
		p.WriteString(map[bool]string{false: "COMMENT", true: "SECURITY LABEL"}[s.Label])
		p.when(s.Provider != "", " FOR "+text(s.Provider))
		p.words(" ON ", s.On, " ")
		switch s.On {
		case "KEYSPACE":
			p.WriteString(ident(s.Of.Keyspace))
		case "COLUMN", "FIELD":
			p.words(s.Of.String(), ".", ident(s.Part))
		default:
			p.WriteString(s.Of.String())
		}
		if p.WriteString(" IS "); s.Text == nil {
			p.WriteString("NULL")
		} else {
			p.WriteString(text(*s.Text))
		}
	})
}
