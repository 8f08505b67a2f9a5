package metrics

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
)

var rewrite = flag.Bool("rewrite", false, "write docs/metrics-reference.md")

const referenceHead = `# All metrics

<!-- make docs writes this page from the program. -->

[Metrics](metrics.md) says how to read them, and which to watch. Each series also has the label ` + "`cassandra_cluster`" + `. With the names of
cassandra-exporter, it also has ` + "`cassandra_datacenter`, `cassandra_rack` and `cassandra_node`" + `. A metric is absent while the node lacks its subject,
such as a change feed, a certificate, a backup or a live migration. The metrics of the process need Linux.
`

// TestReferencePage compares the manual's list of metrics with the program.
func TestReferencePage(t *testing.T) {
	const page = "../../../docs/metrics-reference.md"
	n := nodeWithEverything()
	addDeclaredFigures(t, n, "../..")
	exporter, jmx := families(t, n, false), families(t, n, true)
	own := map[string]*family{}
	for name, f := range exporter {
		if strings.HasPrefix(name, "helenus_") {
			own[name] = f
			delete(exporter, name)
			delete(jmx, name)
		}
	}
	want := referenceHead + section("Metrics of Helenus", own) + section("With the names of cassandra-exporter", exporter) +
		section("With the names of the JMX exporter", jmx)
	if *rewrite {
		if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(page); err != nil || string(got) != want {
		t.Error("docs/metrics-reference.md is out of date: run make docs", err)
	}
}

// nodeWithEverything returns a node with one element in each of its lists.
func nodeWithEverything() *Node {
	n := &Node{}
	fields := reflect.ValueOf(n).Elem()
	for _, f := range reflect.VisibleFields(fields.Type()) {
		if f.IsExported() && f.Type.Kind() == reflect.Slice {
			fields.FieldByIndex(f.Index).Set(reflect.MakeSlice(f.Type, 1, 1))
		}
	}
	n.Tables[0] = Table{Schema: &schema.Table{}, Files: &Files{PartitionSizes: []float64{1}, Cells: []float64{1}}}
	return n
}

// addDeclaredFigures repeats each call of Own, Gauge and Counter in the source files below a folder. A running node would show only some
// of these metrics, because others depend on its state.
func addDeclaredFigures(t *testing.T, n *Node, folder string) {
	err := filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.Name() == "node_modules" || path == filepath.Join(folder, "operations", "metrics"):
			return fs.SkipDir
		case filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			if call, ok := node.(*ast.CallExpr); ok {
				repeatCall(t, n, call, path)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func repeatCall(t *testing.T, n *Node, call *ast.CallExpr, path string) {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return
	}
	// text returns the first literal in an argument. The rest of the argument can only supply labels.
	text := func(i int) string {
		for node := range ast.Preorder(call.Args[i]) {
			if literal, ok := node.(*ast.BasicLit); ok {
				value, _ := strconv.Unquote(literal.Value)
				return strings.ReplaceAll(value, "%q", `""`)
			}
		}
		t.Errorf("%s: a call of %s needs literals for the name and the help of its metric", path, method.Sel.Name)
		return ""
	}
	switch name, count := method.Sel.Name, len(call.Args); {
	case name == "Own" && count == 3:
		n.Own(text(0), text(1), 0)
	case name == "Gauge" && count == 4:
		n.Gauge(text(0), text(1), text(2), 0)
	case name == "Counter" && count == 4:
		n.Counter(text(0), text(1), text(2), 0)
	}
}

// family is a row of the reference.
type family struct {
	kind, help string
	labels     []string
}

var (
	sampleLine = regexp.MustCompile(`^\w+\{\w+="[^"]*"(,\w+="[^"]*")*\} \S+$`)
	labelName  = regexp.MustCompile(`(\w+)="`)
)

// families returns what Write writes, by the names of the metrics. It also checks the form of each sample.
func families(t *testing.T, n *Node, jmx bool) map[string]*family {
	var out strings.Builder
	if err := Write(&out, n, jmx); err != nil {
		t.Fatal(err)
	}
	all := map[string]*family{}
	var current *family
	for line := range strings.SplitSeq(strings.TrimSpace(out.String()), "\n") {
		switch words := strings.SplitN(line, " ", 4); {
		case strings.HasPrefix(line, "# HELP "):
			current = &family{help: words[3]}
			all[words[2]] = current
		case strings.HasPrefix(line, "# TYPE "):
			current.kind = words[3]
		case !sampleLine.MatchString(line):
			t.Errorf("Prometheus cannot read the sample %s", line)
		default:
			for _, m := range labelName.FindAllStringSubmatch(line, -1) {
				if m[1] != "quantile" && !strings.HasPrefix(m[1], "cassandra_") && !slices.Contains(current.labels, m[1]) {
					current.labels = append(current.labels, m[1])
				}
			}
		}
	}
	return all
}

func section(title string, all map[string]*family) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n## %s\n\n| Metric | Type | Labels | Meaning |\n|---|---|---|---|\n", title)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		f := all[name]
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", name, f.kind, strings.Join(f.labels, ", "), f.help)
	}
	return b.String()
}
