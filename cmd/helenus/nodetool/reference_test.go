package nodetool

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write docs/nodetool.md")

const referenceHead = `# All commands of nodetool

<!-- make docs writes this page from the program. -->

[Run a node](operations.md#inspect-a-node) introduces nodetool. The exit code is 0 for success, 1 for a wrong command line, and 2 for a call that has
failed. [The checkup](production.md#the-checklist) has two more.

## Options of every command

`

// TestReferencePage compares the manual's list of commands with the program.
func TestReferencePage(t *testing.T) {
	const page = "../../../docs/nodetool.md"
	var b strings.Builder
	b.WriteString(referenceHead + optionList("", append(slices.Clone(globals), format)) + "\n## Commands\n")
	for _, name := range slices.Sorted(maps.Keys(verbs)) {
		b.WriteString(commandSection(name))
	}
	b.WriteString("\n## Commands of Cassandra that Helenus lacks\n\n| Command | Why |\n|---|---|\n")
	for _, name := range slices.Sorted(maps.Keys(absent)) {
		fmt.Fprintf(&b, "| `%s` | %s |\n", name, absent[name])
	}
	if *rewrite {
		if err := os.WriteFile(page, []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(page); err != nil || string(got) != b.String() {
		t.Error("docs/nodetool.md is out of date: run make docs", err)
	}
}

// markup keeps Markdown from interpreting a help text.
var markup = strings.NewReplacer("<", `\<`, "*", `\*`)

func commandSection(name string) string {
	v := verbs[name]
	usage := strings.TrimSpace("nodetool " + name + " " + v.params)
	text := fmt.Sprintf("\n### %s\n\n`%s`: %s.", name, usage, markup.Replace(strings.TrimSuffix(v.summary, ".")))
	if spec := specOf(name); spec != nil && spec.Relayed() {
		text += " It takes `--all-nodes`."
	}
	if len(v.options) > 0 {
		return text + "\n\n" + optionList(name, v.options)
	}
	return text + "\n"
}

func optionList(command string, options []option) string {
	var b strings.Builder
	for _, o := range options {
		call := strings.Join(o.names, ", ")
		if o.value != "" {
			call += " <" + o.value + ">"
		}
		fmt.Fprintf(&b, "- `%s`: %s\n", call, markup.Replace(o.describe(command)))
	}
	return b.String()
}
