package ast

import (
	"strings"
)

// Feed is a statement that creates, alters or drops a change feed. Action is CREATE, DROP, or the word behind the name in ALTER, where DROP
// becomes DROP TABLES. The flag If stands for IF NOT EXISTS in CREATE, and for IF EXISTS otherwise. Sink is nil if the statement has no INTO.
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
		p.when(s.Verb() == "ALTER", " "+strings.TrimSuffix(s.Action, " TABLES"))
		p.when(s.Action == "CREATE", " FOR")
		p.when(len(s.Tables) > 0 || s.Action == "SET", " ")
		p.list(len(s.Tables), ", ", func(i int) { p.WriteString(s.Tables[i].String()) })
		if s.Sink != nil {
			p.words(" INTO ", text(*s.Sink))
		}
		p.when(len(s.With) > 0 && s.Action != "SET", " WITH ")
		p.list(len(s.With), " AND ", func(i int) { p.property(&s.With[i]) })
	})
}
