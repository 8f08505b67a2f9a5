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

// transactionHelp is here because the manual of Cassandra 5.0 lacks it.
const transactionHelp = `BEGIN TRANSACTION
  LET x = (SELECT * FROM t WHERE k = 1);   reads one row; there may be several
  SELECT x.n;                              returns values from before the writes
  IF x.n >= 30 THEN                        may be left out, with END IF
    UPDATE t SET n -= 30 WHERE k = 1;
    UPDATE t SET n += 30 WHERE k = 2;
  END IF
COMMIT TRANSACTION;

The server needs cql_dialect: 6.0, and each table WITH transactional_mode = 'full' or 'mixed_reads'.`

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
		fmt.Fprintf(sh.out, "\nHELP COPY tells more of COPY, and HELP TRANSACTION of transactions. All else is CQL and ends with a semicolon:\n%s\n\n", cqlManual)
	}
	for !c.Done() {
		name, ok := c.Take(script.Word)
		if !ok {
			return errImproper
		}
		verb, _, _ := strings.Cut(name, "_") // as in CREATE_TABLE
		if text, ok := topics[strings.ToUpper(name)]; ok {
			fmt.Fprintf(sh.out, "\n%s\n\n", text)
		} else if slices.Contains([]string{"TRANSACTION", "BEGIN_TRANSACTION", "COMMIT", "LET"}, strings.ToUpper(name)) {
			fmt.Fprintf(sh.out, "\n%s\n\n", transactionHelp)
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
