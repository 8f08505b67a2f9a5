package config

import (
	"cmp"
	_ "embed"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cql/guardrail"
)

// stockLayout has the keys and values of the cassandra.yaml of Cassandra 5.0.6. Scripts edit that file with sed, so the order, the indents
// and the comment signs are Cassandra's too. Some scripts count lines, so the first option of each block for encryption also has
// Cassandra's distance from the name of its block.
//
//go:embed stock.yaml
var stockLayout string

const stockIntro = "# The settings of this Helenus node, laid out as in Cassandra 5.0, so that scripts can edit them in the same way.\n" +
	"# `helenus settings` also lists the settings that only Helenus has.\n"

// WriteStock writes a cassandra.yaml with the keys of Cassandra's own file. Above each key, a comment says what the key does in Helenus.
func WriteStock(w io.Writer) error {
	key, link := regexp.MustCompile(`^(?:# ?)?(\w+):`), regexp.MustCompile(`\[([^]]+)]\([^)]*\)`)
	var file strings.Builder
	file.WriteString(stockIntro)
	// Cassandra's value would let a power cut lose acknowledged writes.
	for line := range strings.Lines(strings.Replace(stockLayout, "\ncommitlog_sync: periodic\n", "\ncommitlog_sync: batch\n", 1)) {
		if m := key.FindStringSubmatch(line); m != nil {
			// A comment is one line, because a wrapped line could begin with a name that a script looks for.
			file.WriteString("\n# " + link.ReplaceAllString(describe(m[1]), "$1") + "\n")
		}
		file.WriteString(line)
	}
	_, err := io.WriteString(w, file.String())
	return err
}

// describe says in Markdown what a setting of Cassandra does in Helenus.
func describe(name string) string {
	for _, g := range guardrail.Settings {
		if g.Name == name && g.IsThreshold() {
			return "A guardrail for " + strings.TrimSuffix(g.Help(), ",") + "."
		}
	}
	if s, _ := find(name); s != nil {
		return s.help
	}
	return "This setting has no effect: " + cmp.Or(groupOf(name).instead, "Helenus does not know it") + "."
}

var stockValues = sync.OnceValue(func() *yaml.Node {
	top, _ := parseYAML("stock.yaml", []byte(stockLayout)) // TestStock loads the same text
	return top
})

// isStock reports whether a setting has the value that Cassandra's own cassandra.yaml gives it.
func isStock(name string, v *yaml.Node) bool {
	stock := member(stockValues(), name)
	return stock != nil && sameValue(stock, v)
}

func sameValue(a, b *yaml.Node) bool {
	return a.Kind == b.Kind && a.Value == b.Value && slices.EqualFunc(a.Content, b.Content, sameValue)
}
