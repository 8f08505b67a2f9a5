package noeffect

import (
	"cmp"
	"flag"
	"fmt"
	"go/ast"
	"go/types"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// declared is an option, a setting or a flag. It is read if the code that should obey it uses its value.
type declared struct {
	name string
	read bool
}

// TestAllIsReadOrListed searches the source of the program for everything that a user can set. It proves that a value is used, and not
// that it is used rightly.
func TestAllIsReadOrListed(t *testing.T) {
	harness.Tier2(t)
	s := load(t)
	// The minimum of each kind shows that the search still recognizes the declarations.
	for _, kind := range []struct {
		name  string
		least int
		found []declared
	}{
		{"table options", 18, s.tableOptions()},
		{"options of compaction and compression", 50, s.subOptions()},
		{"settings", 150, s.settings()},
		{"arguments of verbs", 100, s.verbArguments()},
		{"fields that carry options into a package", 500, s.optionFields()},
		{"flags of nodetool", 110, s.nodetoolFlags()},
		{"flags of the program", 200, s.programFlags()},
	} {
		if t.Logf("%d %s", len(kind.found), kind.name); len(kind.found) < kind.least {
			t.Errorf("only %d %s were found", len(kind.found), kind.name)
		}
		for _, d := range kind.found {
			switch listed := Find(d.name); {
			case !d.read && listed == nil:
				t.Errorf("among the %s, %s is neither read nor listed as having no effect", kind.name, d.name)
			case d.read && listed != nil && listed.When == "":
				t.Errorf("among the %s, %s is read, but listed as having no effect", kind.name, d.name)
			}
		}
	}
}

// wordsOf returns the words in the strings of some top-level declarations of package schema.
func (s *source) wordsOf(names ...string) (words []string) {
	bodies := s.bodies("cql/schema")
	for _, name := range names {
		s.reach(bodies[s.lookup("cql/schema", name)], bodies, func(n ast.Node) {
			words = append(words, slices.DeleteFunc(strings.Fields(textOf(n)), func(w string) bool { return w != strings.ToLower(w) || strings.Contains(w, ".") })...)
		})
	}
	slices.Sort(words)
	return slices.Compact(words)
}

// tableOptions looks at the field of schema.Options that holds each option. Code that only stores or prints a schema does not count.
func (s *source) tableOptions() (all []declared) {
	fields := map[string]*types.Var{}
	eachField(s.lookup("cql/schema", "Options").Type(), func(f *types.Var, _ string) { fields[strings.ToLower(f.Name())] = f })
	spelled := map[string]string{"default_time_to_live": "defaultttl", "memtable_flush_period_in_ms": "memtableflushperiodms", "transactional_mode": "transactions"}
	for _, name := range s.wordsOf("tableOptions") {
		f := fields[cmp.Or(spelled[name], strings.ReplaceAll(name, "_", ""))]
		isData := name == "id" || name == "comment" || name == "extensions"
		all = append(all, declared{name, isData || (f != nil && s.isRead(f, "cql/schema/", "cluster/operations/system/", "cmd/"))})
	}
	return all
}

// subOptions looks for the name of each option in the storage engine, and for a use of each value that compaction has parsed.
func (s *source) subOptions() (all []declared) {
	texts := map[string]bool{}
	s.inspect("storage", func(_ string, n ast.Node) { texts[textOf(n)] = true })
	for _, name := range s.wordsOf("compactions", "compressors") {
		all = append(all, declared{name, texts[name]})
	}
	eachField(s.lookup("storage/compaction", "options").Type(), func(f *types.Var, _ string) { all = append(all, declared{s.place(f), s.isRead(f)}) })
	return all
}

func (s *source) place(o types.Object) string {
	return fmt.Sprintf("%s (%v)", o.Name(), s.fset.Position(o.Pos()))
}

// field describes a field by the item that its tag "noeffect" names, or else by its place.
func (s *source) field(f *types.Var, tag string, except ...string) declared {
	return declared{cmp.Or(reflect.StructTag(tag).Get("noeffect"), s.place(f)), s.isRead(f, except...)}
}

// settings looks at the fields of config.Config and at the settings of package tuning. TestNoSilentSetting in package config shows that
// each name of cassandra.yaml changes one of them, or is in ignored.txt.
func (s *source) settings() (all []declared) {
	const declarations = "cluster/instance/config/settings"
	eachField(s.lookup("cluster/instance/config", "Config").Type(), func(f *types.Var, tag string) {
		if f.Exported() {
			all = append(all, s.field(f, tag, declarations))
		}
	})
	scope := s.packages["cql/tuning"].Scope()
	for _, name := range scope.Names() {
		if v, ok := scope.Lookup(name).(*types.Var); ok && v.Type().String() == "*"+module+"cql/tuning.Setting" {
			all = append(all, declared{s.place(v), s.isRead(v, declarations, "cluster/admin/", "cluster/operations/", "cmd/helenus/nodetool/")})
		}
	}
	return all
}

// optionFields looks at the structs in which settings and flags travel on, so that no value is read only to be dropped a step later.
func (s *source) optionFields() (all []declared) {
	for _, p := range s.packages {
		for _, name := range p.Scope().Names() {
			o, isType := p.Scope().Lookup(name).(*types.TypeName)
			if isType && p.Name() != "schema" && (strings.HasSuffix(name, "Options") || strings.HasSuffix(name, "Limits")) {
				eachField(o.Type(), func(f *types.Var, tag string) { all = append(all, s.field(f, tag)) })
			}
		}
	}
	return all
}

// verbArguments looks at the fields in which nodetool sends its flags to a node.
func (s *source) verbArguments() (all []declared) {
	scope, seen := s.packages["cluster/admin"].Scope(), map[*types.Var]bool{}
	for _, name := range scope.Names() {
		if v, ok := scope.Lookup(name).Type().(*types.Named); ok && v.Obj().Name() == "Verb" && v.TypeArgs().Len() > 0 {
			eachField(v.TypeArgs().At(0), func(f *types.Var, tag string) {
				if !seen[f] {
					seen[f], all = true, append(all, s.field(f, tag, "cmd/helenus/nodetool/"))
				}
			})
		}
	}
	return all
}

// nodetoolFlags looks for the name of each flag in the functions that its command calls.
func (s *source) nodetoolFlags() (all []declared) {
	const dir = "cmd/helenus/nodetool"
	bodies, commands := s.bodies(dir), map[ast.Node]string{}
	s.inspect(dir, func(_ string, n ast.Node) {
		if pair, ok := n.(*ast.KeyValueExpr); ok {
			commands[pair.Value] = commandName(pair.Key)
		}
		if member(n, "run") == nil || member(n, "options") == nil {
			return
		}
		texts := map[string]bool{}
		s.reach(member(n, "run"), bodies, func(n ast.Node) { texts[textOf(n)] = true })
		s.reach(member(n, "options"), bodies, func(option ast.Node) {
			if names, ok := member(option, "names").(*ast.CompositeLit); ok && member(option, "absent") == nil {
				first := textOf(names.Elts[0])
				all = append(all, declared{"nodetool " + cmp.Or(commands[n], s.fset.Position(n.Pos()).String()) + " " + first, texts[first] || texts[strings.TrimPrefix(first, "--")]})
			}
		})
	})
	return all
}

// commandName returns the name in a key of nodetool's table of commands, which is a string or has the form admin.ScrubVerb.Name.
func commandName(key ast.Expr) string {
	if name, ok := key.(*ast.SelectorExpr); ok && nameIn(name.X) != nil {
		return strings.ToLower(strings.TrimSuffix(nameIn(name.X).Name, "Verb"))
	}
	return textOf(key)
}

// programFlags looks at the variable of each flag that is declared with package pflag. A flag without a variable must be asked for by name.
// A flag whose help comes from Find is the item that it names.
func (s *source) programFlags() (all []declared) {
	// The package startcmd reads the flags that stand for settings, whichever command has declared them.
	const start = "cmd/helenus/internal/startcmd"
	bodies := s.bodies(start)
	settings := map[string]bool{}
	s.reach(bodies[s.lookup(start, "settingOf")], bodies, func(n ast.Node) { settings[textOf(n)] = true })
	mentions := map[[2]string]int{}
	s.inspect("cmd/", func(dir string, n ast.Node) { mentions[[2]string{dir, textOf(n)}]++ })
	s.inspect("cmd/", func(dir string, n ast.Node) {
		var name string
		var target ast.Expr
		switch n := n.(type) {
		case *ast.CallExpr:
			if name, target = flagOf(n); target == nil {
				return
			}
		case *ast.ExprStmt: // the compiler demands a use of any result that is kept
			if call, ok := n.X.(*ast.CallExpr); ok {
				if name, target = flagOf(call); target != nil {
					return
				}
			}
		}
		if name == "" {
			return
		}
		read := mentions[[2]string{dir, name}] > 1 || settings[name]
		if address, ok := target.(*ast.UnaryExpr); ok {
			read = s.isRead(s.info.Uses[nameIn(address)])
		} else if target != nil { // the flag has a type of its own
			read = true
		}
		d := declared{fmt.Sprintf("--%s (%v)", name, s.fset.Position(n.Pos())), read}
		for part := range ast.Preorder(n) {
			if call, ok := part.(*ast.CallExpr); ok && s.info.Uses[nameIn(call.Fun)] == s.lookup("internal/noeffect", "Find") {
				d = declared{name: textOf(call.Args[0])}
			}
		}
		all = append(all, d)
	})
	return all
}

func TestFindFlag(t *testing.T) {
	for _, c := range []struct {
		program, flag      string
		listed, takesValue bool
	}{
		{"sstableloader", "-t", true, true}, {"sstableloader", "--inter-dc-throttle-mib", true, true}, {"sstableloader", "--debug", true, false},
		{"sstableloader", "RATE", false, false}, {"sstableloader", "-d", false, false}, {"sstableutil", "-d", true, false},
		{"sstableverify", "-f", true, false}, {"sstablemetadata", "-t", false, false},
	} {
		if item, takesValue := FindFlag(c.program, c.flag); (item != nil) != c.listed || takesValue != c.takesValue {
			t.Errorf("%s %s is the item %v, and takes a value: %v", c.program, c.flag, item, takesValue)
		}
	}
}

var rewrite = flag.Bool("rewrite", false, "write docs/without-effect.md")

const pageHead = `# Options and flags without effect

<!-- make docs writes this page from the program. -->

Helenus accepts these, so that schemas and scripts keep working. It warns of them at once, except for ` + "`memtable` and the flags of `nc`" + `.
The settings have [their own list](configuration.md#settings-without-effect).

| Option or flag | Why it has no effect |
|---|---|
`

// TestPage compares the page of the manual with the list.
func TestPage(t *testing.T) {
	const page = "../../docs/without-effect.md"
	var want strings.Builder
	want.WriteString(pageHead)
	for _, x := range All {
		fmt.Fprintf(&want, "| %s | %s |\n", strings.TrimSpace("`"+x.Name+"` "+x.When), x.Why)
	}
	if *rewrite {
		if err := os.WriteFile(page, []byte(want.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(page); err != nil || string(got) != want.String() {
		t.Error("docs/without-effect.md is out of date: run make docs", err)
	}
}
