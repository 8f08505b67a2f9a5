package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/helenusdb/helenus"

// readImports returns, for each package of this module, the other packages of the module that it imports outside its tests. It walks the
// tree in this process: a test that asked the go command would be cached and stay green when an import is added.
func readImports(t *testing.T) map[string][]string {
	root := filepath.Join("..", "..")
	imports := map[string][]string{}
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if d.IsDir() {
			otherModule := name == "integration" || name == "packaging"
			if otherModule || strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata" || d.Name() == "node_modules" {
				return fs.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, name), nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		pkg := path.Dir(name)
		found := imports[pkg]
		for _, spec := range f.Imports {
			imported, isOurs := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`)+"/", module+"/")
			imported = path.Clean(imported)
			if isOurs && !slices.Contains(found, imported) {
				found = append(found, imported)
			}
		}
		imports[pkg] = found
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(imports["cmd/helenus"], "cluster/instance") {
		t.Fatalf("the imports of the program were not found: %q", imports["cmd/helenus"])
	}
	return imports
}

// layerOf returns the depth of a package's layer, or -1 if it has none. The package cql has the errors that all layers share, so it lies
// below the helpers in internal.
func layerOf(pkg string) int {
	order := []string{"cmd", ".", "helenustest", "cluster", "planner", "parser", "storage", "cql", "internal"}
	if pkg == "cql" {
		return len(order)
	}
	top, _, _ := strings.Cut(pkg, "/")
	return slices.Index(order, top)
}

func servesTests(pkg string) bool {
	return strings.HasPrefix(pkg, "internal/harness") || strings.HasPrefix(pkg, "internal/testutil/") || pkg == "storage/internal/enginetest"
}

// brokenRule returns the rule that forbids a package an import, or "" if there is none.
func brokenRule(pkg, imported string) string {
	isQueryCode := layerOf(pkg) == layerOf("planner") || layerOf(pkg) == layerOf("parser")
	isPlainData := imported == "storage/row" || imported == "storage/request"
	// Only a build with the tag faults has this import.
	takesFaults := pkg == "cmd/helenus/internal/startcmd" && imported == "internal/testutil/faults"
	switch {
	case servesTests(pkg), takesFaults:
		return ""
	case servesTests(imported):
		return "only tests may import a package that serves tests"
	case layerOf(imported) < layerOf(pkg):
		return "a layer imports only the layers below it"
	case isQueryCode && layerOf(imported) == layerOf("storage") && !isPlainData:
		return "the query code shares only storage/row and storage/request with the storage engine"
	case strings.HasPrefix(pkg, "storage/") && imported == "storage":
		return "no part of the storage engine refers to the engine"
	}
	return ""
}

// TestLayers checks each import against the rules in ARCHITECTURE.md.
func TestLayers(t *testing.T) {
	for pkg, imports := range readImports(t) {
		if layerOf(pkg) < 0 {
			t.Errorf("%s lies in no layer", pkg)
		}
		for _, imported := range imports {
			if rule := brokenRule(pkg, imported); rule != "" {
				t.Errorf("%s imports %s, but %s", pkg, imported, rule)
			}
		}
	}
}

func TestLayersRefuseImports(t *testing.T) {
	for _, c := range [][2]string{
		{"storage/table", "cluster/ring"}, {"cluster/node", "."}, {"internal/ram", "cql/types"}, {"cql", "internal/ram"},
		{"planner/exec", "storage"}, {"parser", "storage/vfs"}, {"storage/sampler", "storage"}, {"cluster/node", "internal/harness"},
	} {
		if brokenRule(c[0], c[1]) == "" {
			t.Errorf("%s may import %s", c[0], c[1])
		}
	}
}

// architectureRows returns the rows of the table in a section of ARCHITECTURE.md. Each has its text, the name in its first cell, and its last cell.
func architectureRows(t *testing.T, heading string) [][]string {
	page, err := os.ReadFile("../../ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n#")
	return regexp.MustCompile("(?m)^\\| `([\\w/]+)` .*\\|(.*)\\|").FindAllStringSubmatch(section, -1)
}

// architecture returns the rows of the table in a section of ARCHITECTURE.md: the last cell of each row, by the name in its first cell.
func architecture(t *testing.T, heading string) map[string]string {
	rows := map[string]string{}
	for _, row := range architectureRows(t, heading) {
		rows["cluster/"+row[1]] = strings.TrimSpace(row[2])
	}
	return rows
}

func isBelowNode(pkg string) bool {
	return strings.HasPrefix(pkg, "cluster/") && pkg != "cluster/node" && !strings.HasPrefix(pkg, "cluster/instance")
}

// TestFoldersOfCluster checks that ARCHITECTURE.md lists each folder of cluster with its packages, and that only cluster/instance stands
// above the node.
func TestFoldersOfCluster(t *testing.T) {
	const most = 16
	if entries, err := os.ReadDir("../../cluster"); err != nil || len(entries) > most {
		t.Errorf("cluster has %d entries, at most %d are allowed: %v", len(entries), most, err)
	}
	imports := readImports(t)
	inside := map[string]string{}
	for _, pkg := range slices.Sorted(maps.Keys(imports)) {
		path := strings.Split(pkg, "/")
		if path[0] != "cluster" {
			continue
		}
		folder := "cluster/" + path[1]
		if len(path) == 2 {
			inside[folder] = "" // the packages are sorted, so a folder's own package comes first
		} else if len(path) == 3 {
			inside[folder] = strings.TrimPrefix(inside[folder]+", `"+path[2]+"`", ", ")
		}
		for _, imported := range imports[pkg] {
			if !strings.HasPrefix(pkg, "cluster/instance") && strings.HasPrefix(imported, "cluster/") && !isBelowNode(imported) {
				t.Errorf("%s imports %s, so it belongs in cluster/instance", pkg, imported)
			}
		}
	}
	if listed := architecture(t, "The folders of cluster"); !maps.Equal(listed, inside) {
		t.Errorf("ARCHITECTURE.md lists the folders\n%q\nbut the tree has\n%q", listed, inside)
	}
}

// TestImportsBetweenFolders counts the pairs of folders of cluster in which the lower folder imports the upper one. The order of the folders
// is that of the table in ARCHITECTURE.md.
func TestImportsBetweenFolders(t *testing.T) {
	const most = 8
	var order []string
	for _, row := range architectureRows(t, "The folders of cluster") {
		order = append(order, row[1])
	}
	// The depth of a package outside cluster is -1.
	depthOf := func(pkg string) int {
		inner, _ := strings.CutPrefix(pkg, "cluster/")
		if inner == pkg {
			return -1
		}
		folder, _, _ := strings.Cut(inner, "/")
		return slices.Index(order, folder)
	}
	upwards := map[string]bool{}
	for pkg, imports := range readImports(t) {
		for _, imported := range imports {
			from, to := depthOf(pkg), depthOf(imported)
			if to < 0 || to >= from {
				continue
			}
			upwards[order[from]+" imports "+order[to]] = true
			if order[to] == "admin" {
				t.Errorf("%s imports %s: move what it needs to cluster/operations", pkg, imported)
			}
		}
	}
	pairs := slices.Sorted(maps.Keys(upwards))
	t.Logf("upwards: %q", pairs)
	if len(pairs) > most {
		t.Errorf("%d imports run upwards, and at most %d may", len(pairs), most)
	}
}

// TestPartsAreListed checks that below the node only parts import a part, and that the table in ARCHITECTURE.md names each part together
// with the parts that it imports.
func TestPartsAreListed(t *testing.T) {
	listed := architecture(t, "The parts of a node")
	all := readImports(t)
	for pkg, imports := range all {
		var uses []string
		for _, imported := range imports {
			if _, isPart := listed[imported]; isPart {
				uses = append(uses, "`"+filepath.Base(imported)+"`")
			}
		}
		slices.Sort(uses)
		got, isPart := listed[pkg]
		switch takesOptions := slices.Contains(imports, "cluster/internal/needs") && !strings.HasPrefix(pkg, "cluster/internal/"); {
		case isPart && got != strings.Join(uses, ", "), takesOptions && !isPart:
			t.Errorf("ARCHITECTURE.md must list the part %s as using %v", pkg, uses)
		case uses != nil && (!isPart && isBelowNode(pkg) || pkg == "cluster/admin/report"):
			t.Errorf("%s imports the parts %v", pkg, uses)
		}
	}
	for name := range listed {
		if _, ok := all[name]; !ok {
			t.Errorf("ARCHITECTURE.md lists the part %s, which does not exist", name)
		}
	}
}

// TestNodeOnlyAssembles keeps the parts of a node from growing back into the package node, around a struct that they all share.
func TestNodeOnlyAssembles(t *testing.T) {
	const most = 40
	files := parsePackage(t, "cluster/node")
	if len(files) > most {
		t.Errorf("the package node has %d files, at most %d are allowed: move a concern to a part", len(files), most)
	}
	for name, fields := range structsOf(files) {
		for _, f := range fields {
			if embedded := strings.TrimPrefix(types.ExprString(f.Type), "*"); f.Names == nil && (embedded == "core" || embedded == "Node") {
				t.Errorf("%s embeds %s, in place of naming what it needs", name, embedded)
			}
		}
	}
}

// TestPartsGetAllOptions finds a forgotten option, such as a flag, whose zero value needs.All cannot tell from a given one.
func TestPartsGetAllOptions(t *testing.T) {
	want := map[string]int{}
	for pkg, imports := range readImports(t) {
		if !slices.Contains(imports, "cluster/internal/needs") {
			continue
		}
		for name, fields := range structsOf(parsePackage(t, pkg)) {
			if strings.HasSuffix(name, "Options") {
				want[filepath.Base(pkg)+"."+name] = (&ast.FieldList{List: fields}).NumFields()
			}
		}
	}
	for _, f := range parsePackage(t, "cluster/node") {
		for n := range ast.Preorder(f) {
			if given, ok := n.(*ast.CompositeLit); ok && given.Type != nil {
				if name := types.ExprString(given.Type); len(given.Elts) < want[name] {
					t.Errorf("the node sets %d of the %d fields of %s", len(given.Elts), want[name], name)
				}
			}
		}
	}
}

// parsePackage returns the files of a package that are not tests.
func parsePackage(t *testing.T, pkg string) (files []*ast.File) {
	names, _ := filepath.Glob(filepath.Join("..", "..", pkg, "*.go"))
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	if files == nil {
		t.Fatalf("the package %s has no files", pkg)
	}
	return files
}

// structsOf returns the fields of each named struct type.
func structsOf(files []*ast.File) map[string][]*ast.Field {
	all := map[string][]*ast.Field{}
	for _, f := range files {
		for n := range ast.Preorder(f) {
			if named, ok := n.(*ast.TypeSpec); ok {
				if s, ok := named.Type.(*ast.StructType); ok {
					all[named.Name.Name] = s.Fields.List
				}
			}
		}
	}
	return all
}
