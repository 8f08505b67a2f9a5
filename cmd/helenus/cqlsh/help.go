package cqlsh

import (
	"context"
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/cqlsh/display"
	"github.com/helenusdb/helenus/cmd/helenus/cqlsh/script"
)

// helpText has a topic after each line that begins with "# ". That line lists the topic's names.
//
//go:embed help.txt
var helpText string

const cqlManual = "https://cassandra.apache.org/doc/latest/cassandra/developing/cql/"

func helpTopics() map[string]string {
	topics := map[string]string{}
	for _, topic := range strings.Split("\n"+helpText, "\n# ")[1:] {
		names, text, _ := strings.Cut(topic, "\n")
		for name := range strings.FieldsSeq(names) {
			topics[name] = strings.TrimSpace(text)
		}
	}
	return topics
}

func (sh *shell) help(_ context.Context, c call) error {
	topics := helpTopics()
	if c.Done() {
		fmt.Fprint(sh.out, "\nDocumented shell commands:\n===========================\n")
		display.Columns(sh.out, slices.Sorted(maps.Keys(topics)))
		fmt.Fprintf(sh.out, "\nHELP COPY tells more of COPY. All else is CQL and ends with a semicolon:\n%s\n\n", cqlManual)
	}
	for !c.Done() {
		name, ok := c.Take(script.Word)
		if !ok {
			return errImproper
		}
		verb, _, _ := strings.Cut(name, "_") // as in CREATE_TABLE
		if text, ok := topics[strings.ToUpper(name)]; ok {
			fmt.Fprintf(sh.out, "\n%s\n\n", text)
		} else if slices.Contains(cqlVerbs, strings.ToUpper(verb)) {
			fmt.Fprintf(sh.out, "\nCassandra's manual of CQL tells of %s: %s\n\n", strings.ToUpper(name), cqlManual)
		} else {
			sh.report(fmt.Errorf("*** No help on %s", name))
		}
	}
	return nil
}

// cqlVerbs are the first words of CQL's statements.
var cqlVerbs = []string{"ALTER", "BEGIN", "CREATE", "DELETE", "DROP", "EXPLAIN", "GRANT", "INSERT", "LIST", "REVOKE", "SELECT", "TRUNCATE", "UPDATE", "USE"}
