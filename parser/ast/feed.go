package ast

// Feed is a statement that creates, alters or drops a change feed. Action is CREATE, DROP, PAUSE, RESUME or RESCAN. The flag If stands for IF
// NOT EXISTS in CREATE, and for IF EXISTS otherwise. Sink is nil if the statement has no INTO.
type Feed struct {
	Action, Name string
	If           bool
	Tables       []Name
	Sink         *string
	With         []Property
}

func (*Feed) statement() {}

// Verb returns the statement's first word.
func (s *Feed) Verb() string {
	if s.Action == "CREATE" || s.Action == "DROP" {
		return s.Action
	}
	return "ALTER"
}

// String returns the statement as CQL.
func (s *Feed) String() string {
	return printed(func(p *printer) {
		p.words(s.Verb(), " CHANGEFEED ")
		p.when(s.If && s.Action == "CREATE", "IF NOT EXISTS ")
		p.when(s.If && s.Action != "CREATE", "IF EXISTS ")
		p.WriteString(ident(s.Name))
		p.when(s.Verb() == "ALTER", " "+s.Action)
		p.when(s.Action == "CREATE", " FOR ")
		p.list(len(s.Tables), ", ", func(i int) { p.WriteString(s.Tables[i].String()) })
		if s.Sink != nil {
			p.words(" INTO ", text(*s.Sink))
		}
		(&clauses{printer: p}).properties(s.With)
	})
}
