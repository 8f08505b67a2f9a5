package ast

// These actions exist only for service levels.
const (
	Attach Verb = "ATTACH"
	Detach Verb = "DETACH"
)

// Level is a statement that creates, alters, drops, attaches or detaches a service level.
type Level struct {
	Verb Verb
	// Name is the level's name, which DETACH lacks. Role is set for ATTACH and DETACH.
	Name, Role string
	// The flag If stands for IF NOT EXISTS in CREATE, and for IF EXISTS in ALTER and DROP.
	If   bool
	With []Property
}

// LevelList says what a LIST statement about service levels shows. Its value is the word that precedes SERVICE LEVEL.
type LevelList string

// A list shows the definitions of levels, the levels that are attached to roles, or the options that apply to a role.
const (
	DefinedLevels  LevelList = ""
	AttachedLevels LevelList = "ATTACHED"
	EffectiveLevel LevelList = "EFFECTIVE"
)

// ListLevels is a LIST statement about service levels.
type ListLevels struct {
	Kind LevelList
	// Name is the name of a level for DefinedLevels, and otherwise the name of a role. It is nil if the statement says ALL.
	Name *string
}

func (*Level) statement()      {}
func (*ListLevels) statement() {}

// String returns the statement as CQL.
func (s *Level) String() string {
	return printed(func(p *printer) {
		p.words(string(s.Verb), " SERVICE LEVEL ")
		p.when(s.If && s.Verb == Create, "IF NOT EXISTS ")
		p.when(s.If && s.Verb != Create, "IF EXISTS ")
		p.when(s.Verb != Detach, text(s.Name))
		p.when(s.Verb == Attach, " TO "+text(s.Role))
		p.when(s.Verb == Detach, "FROM "+text(s.Role))
		(&clauses{printer: p}).properties(s.With)
	})
}

// String returns the statement as CQL.
func (s *ListLevels) String() string {
	return printed(func(p *printer) {
		p.WriteString("LIST ")
		p.when(s.Name == nil, "ALL ")
		p.when(s.Kind != DefinedLevels, string(s.Kind)+" ")
		if s.Name == nil {
			p.WriteString("SERVICE LEVELS")
			return
		}
		p.WriteString("SERVICE LEVEL ")
		p.when(s.Kind != DefinedLevels, "OF ")
		p.WriteString(text(*s.Name))
	})
}
