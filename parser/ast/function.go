package ast

// CreateFunction is CREATE FUNCTION. Types[i] is the type of Args[i].
type CreateFunction struct {
	Name                   Name
	OrReplace, IfNotExists bool
	Args                   []string
	Types                  []*TypeName
	CalledOnNull           bool
	Returns                *TypeName
	Language, Body         string
}

// CreateAggregate is CREATE AGGREGATE. FinalFunc and Initial are optional.
type CreateAggregate struct {
	Name                   Name
	OrReplace, IfNotExists bool
	Types                  []*TypeName
	StateFunc, FinalFunc   string
	StateType              *TypeName
	Initial                Expr
}

// DropFunction is DROP FUNCTION or DROP AGGREGATE. HasTypes is true if the statement has a list of argument types in parentheses, even an
// empty one.
type DropFunction struct {
	Name                          Name
	Aggregate, IfExists, HasTypes bool
	Types                         []*TypeName
}

func (*CreateFunction) statement()  {}
func (*CreateAggregate) statement() {}
func (*DropFunction) statement()    {}

func (p *printer) create(what string, orReplace, ifNotExists bool, n Name) {
	p.WriteString("CREATE ")
	p.when(orReplace, "OR REPLACE ")
	p.WriteString(what)
	p.when(ifNotExists, "IF NOT EXISTS ")
	p.function(n)
}

func (p *printer) types(list []*TypeName) {
	p.WriteByte('(')
	p.list(len(list), ", ", func(i int) { p.WriteString(list[i].String()) })
	p.WriteByte(')')
}

// String returns the statement as CQL.
func (s *CreateFunction) String() string {
	return printed(func(p *printer) {
		p.create("FUNCTION ", s.OrReplace, s.IfNotExists, s.Name)
		p.WriteByte('(')
		p.list(len(s.Args), ", ", func(i int) { p.words(ident(s.Args[i]), " ", s.Types[i].String()) })
		p.when(s.CalledOnNull, ") CALLED")
		p.when(!s.CalledOnNull, ") RETURNS NULL")
		p.words(" ON NULL INPUT RETURNS ", s.Returns.String(), " LANGUAGE ", s.Language, " AS ", text(s.Body))
	})
}

// String returns the statement as CQL.
func (s *CreateAggregate) String() string {
	return printed(func(p *printer) {
		p.create("AGGREGATE ", s.OrReplace, s.IfNotExists, s.Name)
		p.types(s.Types)
		p.WriteString(" SFUNC ")
		p.function(Name{Name: s.StateFunc})
		p.words(" STYPE ", s.StateType.String())
		if s.FinalFunc != "" {
			p.WriteString(" FINALFUNC ")
			p.function(Name{Name: s.FinalFunc})
		}
		if s.Initial != nil {
			p.WriteString(" INITCOND ")
			p.term(s.Initial)
		}
	})
}

// String returns the statement as CQL.
func (s *DropFunction) String() string {
	return printed(func(p *printer) {
		p.when(s.Aggregate, "DROP AGGREGATE ")
		p.when(!s.Aggregate, "DROP FUNCTION ")
		p.when(s.IfExists, "IF EXISTS ")
		if p.function(s.Name); s.HasTypes {
			p.types(s.Types)
		}
	})
}
