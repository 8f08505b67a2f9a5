package cqlsh

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/client/script"
)

// helpText holds the help topics. Each topic starts with a line that begins with "# " and lists the topic's names.
//
//go:embed help.txt
var helpText string

// cqlHelpText has the format of helpText. Its topics are the statements that the manual of Cassandra 5.0 lacks.
//
//go:embed helpcql.txt
var cqlHelpText string

const cqlManual = "https://cassandra.apache.org/doc/latest/cassandra/developing/cql/"

// helpTopics returns the text of each topic by each of its names.
func helpTopics(file string) map[string]string {
	topics := map[string]string{}
	for _, topic := range strings.Split("\n"+file, "\n# ")[1:] {
		names, text, _ := strings.Cut(topic, "\n")
		for name := range strings.FieldsSeq(names) {
			topics[name] = strings.Trim(text, "\n")
		}
	}
	return topics
}

func (sh *shell) help(_ context.Context, c call) error {
	commands, statements := helpTopics(helpText), helpTopics(cqlHelpText)
	if c.Done() {
		fmt.Fprint(sh.out, "\nDocumented shell commands:\n===========================\n")
		display.Columns(sh.out, slices.Sorted(maps.Keys(commands)))
		fmt.Fprint(sh.out, "\nCQL beyond Cassandra 5.0:\n=========================\n")
		display.Columns(sh.out, slices.Sorted(maps.Keys(statements)))
		fmt.Fprintf(sh.out, "\nHELP COPY tells more of COPY, and so on. Cassandra's manual has the rest of CQL:\n%s\n\n", cqlManual)
	}
	for !c.Done() {
		name, ok := c.Take(script.Word)
		if !ok {
			return errImproper
		}
		// The verb is the first word of a topic such as CREATE_TABLE.
		verb, _, _ := strings.Cut(name, "_")
		if text := cmp.Or(commands[strings.ToUpper(name)], statements[strings.ToUpper(name)]); text != "" {
			fmt.Fprintf(sh.out, "\n%s\n\n", text)
		} else if slices.Contains(cqlVerbs, strings.ToUpper(verb)) {
			fmt.Fprintf(sh.out, "\nCassandra's manual of CQL tells of %s: %s\nHELP lists what Helenus adds.\n\n", strings.ToUpper(name), cqlManual)
		} else {
			sh.report(fmt.Errorf("*** No help on %s", name))
		}
	}
	return nil
}

// cqlVerbs are the first words of CQL's statements.
var cqlVerbs = []string{
	"ALTER", "ATTACH", "BEGIN", "CREATE", "DELETE", "DETACH", "DROP", "EXPLAIN", "GRANT", "INSERT", "LIST", "REVOKE", "SELECT", "TRUNCATE", "UPDATE", "USE",
}
