package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// edit replaces a piece of a file's text, which must occur exactly once.
type edit struct{ file, old, new string }

// sources maps the absolute names of some files to the text that the compiler gets for them.
type sources map[string]string

// edited returns the files that some edits change.
func edited(root string, edits []edit) (sources, error) {
	out := sources{}
	for _, e := range edits {
		file := filepath.Join(root, e.file)
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		before := cmp.Or(out[file], string(text))
		if n := strings.Count(before, e.old); n != 1 {
			return nil, fmt.Errorf("%s contains %q %d times, not once", e.file, e.old, n)
		}
		out[file] = strings.Replace(before, e.old, e.new, 1)
	}
	return out, nil
}

// switchFile is added to each edited package. A file beside the program names the trial, because the nodes of a bad week inherit no variables.
const switchFile = `package %s
import "os"
var plantedBug = func() string {
	program, _ := os.Executable()
	trial, _ := os.ReadFile(program + ".trial")
	return string(trial)
}()`

// builder compiles programs with planted bugs. A compilation takes longer than most trials, so one program holds all edits that lie within
// functions. Such a function begins with a test of the variable in switchFile, and then runs either its edited body or its own.
type builder struct {
	root, dir string
	shared    sources
	// apart has the files of the trials that change more than the bodies of functions. Each of them is compiled by itself.
	apart map[string]sources
	// built maps a command to the program that it has made of the shared sources.
	built map[string]string
}

func newBuilder(root, dir string, trials []trial) (*builder, error) {
	b := &builder{root: root, dir: dir, shared: sources{}, apart: map[string]sources{}, built: map[string]string{}}
	originals, branches := map[string]*parsed{}, map[string]map[int]string{}
	for _, t := range trials {
		files, err := edited(root, t.edits)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t.name, err)
		}
		for file, text := range files {
			if originals[file] == nil {
				if originals[file], err = parseFile(file); err != nil {
					return nil, err
				}
				branches[file] = map[int]string{}
			}
			changed, err := parse(text)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", t.name, err)
			}
			if changed.outline != originals[file].outline {
				b.apart[t.name] = files
				break
			}
			for i, f := range originals[file].functions {
				if changed.functions[i].body != f.body {
					branches[file][f.start] += changed.functions[i].branch(t.name)
				}
			}
		}
	}
	for file, p := range originals {
		text := p.text
		for _, at := range slices.Backward(slices.Sorted(maps.Keys(branches[file]))) {
			text = text[:at] + branches[file][at] + text[at:]
		}
		b.shared[file] = text
		b.shared[filepath.Join(filepath.Dir(file), "planted_bug.go")] = fmt.Sprintf(switchFile, p.pkg)
	}
	return b, nil
}

// parsed is a source file. Its outline is its text without the bodies of its functions.
type parsed struct {
	text, pkg, outline string
	functions          []function
}

// function is the text of a function's results and of its body. The body begins at the offset "start", after its brace.
type function struct {
	results, body string
	start         int
}

func parseFile(name string) (*parsed, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return parse(string(text))
}

func parse(text string) (*parsed, error) {
	f, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	offset := func(p token.Pos) int { return int(p - f.FileStart) }
	p, end := &parsed{text: text, pkg: f.Name.Name}, 0
	for _, d := range f.Decls {
		if d, ok := d.(*ast.FuncDecl); ok && d.Body != nil {
			start := offset(d.Body.Lbrace) + 1
			p.outline, end = p.outline+text[end:start], offset(d.Body.Rbrace)
			results := strings.TrimSpace(text[offset(d.Type.Params.End()) : start-1])
			p.functions = append(p.functions, function{results, text[start:end], start})
		}
	}
	p.outline += text[end:]
	return p, nil
}

// branch returns a statement that runs the function's body in the given trial, and then returns.
func (f function) branch(trial string) string {
	call := fmt.Sprintf("return func() %s {%s}()", f.results, f.body)
	if f.results == "" {
		call = fmt.Sprintf("func() {%s}(); return", f.body)
	}
	return fmt.Sprintf("\nif plantedBug == %q {%s}\n", trial, call)
}

// build runs a command of the Go tool on a package, with the edits of a trial. The program has that trial's bug until the next call.
func (b *builder) build(trial, pkg string, command ...string) (program string, err error) {
	key := fmt.Sprint(command, pkg)
	if files := b.apart[trial]; files != nil {
		program = filepath.Join(b.dir, "apart")
		return program, b.compile(files, program, pkg, command)
	}
	if program = b.built[key]; program == "" {
		program = filepath.Join(b.dir, fmt.Sprint("shared", len(b.built)))
		if err := b.compile(b.shared, program, pkg, command); err != nil {
			return "", err
		}
		b.built[key] = program
	}
	return program, os.WriteFile(program+".trial", []byte(trial), 0o600)
}

// helenus builds the program itself.
func (b *builder) helenus(trial string) (string, error) {
	return b.build(trial, "./cmd/helenus", "build", "-tags", "invariants,faults")
}

func (b *builder) compile(files sources, program, pkg string, command []string) error {
	list, err := b.overlay(files)
	if err != nil {
		return err
	}
	build := exec.Command("go", append(command, "-overlay", list, "-o", program, pkg)...)
	build.Dir = b.root
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("it does not compile: %w\n%s", err, out)
	}
	return nil
}

// overlay writes copies of some files, and returns the list of them for go build -overlay.
func (b *builder) overlay(files sources) (list string, err error) {
	copies := map[string]string{}
	for file, text := range files {
		copies[file] = filepath.Join(b.dir, fmt.Sprint("planted", len(copies), ".go"))
		if err := os.WriteFile(copies[file], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		return "", err
	}
	list = filepath.Join(b.dir, "overlay.json")
	return list, os.WriteFile(list, text, 0o600)
}
