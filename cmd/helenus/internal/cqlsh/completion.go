package cqlsh

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cqlsh/csvcopy"
	"github.com/helenusdb/helenus/parser/complete"
)

// newCompleter returns the tab completer for the shell's commands and for CQL. The parameter "more" lists additional words that can begin
// a line.
func (sh *shell) newCompleter(more []string) *complete.Completer {
	commands, onOff := slices.Collect(maps.Keys(helpTopics(helpText))), []string{"ON", "OFF"}
	described := strings.Fields("AGGREGATE AGGREGATES CLUSTER FULL FUNCTION FUNCTIONS INDEX KEYSPACE KEYSPACES MATERIALIZED ONLY SCHEMA TABLE TABLES TYPE TYPES")
	return &complete.Completer{
		Session: sh.session,
		Files:   true,
		First:   slices.Concat(cqlVerbs, []string{"APPLY"}, commands, more),
		Commands: map[string][]string{
			"CONSISTENCY": strings.Fields("ALL ANY EACH_QUORUM LOCAL_ONE LOCAL_QUORUM LOCAL_SERIAL ONE QUORUM SERIAL THREE TWO"),
			"SERIAL":      {"CONSISTENCY"}, "SERIAL CONSISTENCY": {"LOCAL_SERIAL", "SERIAL"},
			"EXPAND": onOff, "PAGING": onOff, "TRACING": onOff, "CAPTURE": {"OFF"},
			"SHOW": {"HOST", "REPLICAS", "SESSION", "VERSION"}, "DESC": described, "DESCRIBE": described,
			"HELP": slices.AppendSeq(slices.Clone(commands), maps.Keys(helpTopics(cqlHelpText))),
		},
		CopyOptions: map[string][]string{
			"FROM": slices.Concat(csvcopy.CommonOptions, csvcopy.FromOptions), "TO": slices.Concat(csvcopy.CommonOptions, csvcopy.ToOptions),
		},
	}
}

// complete returns the completions when the user presses Tab. The line editor calls it while the shell waits for a line. pos is the
// cursor's position in characters.
func (d *dialog) complete(line string, pos int) (head string, choices []string, tail string) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	chars := []rune(line)
	head, tail = string(chars[:pos]), string(chars[pos:])
	word, choices := d.newCompleter(d.words).Complete(ctx, d.pending.Pending()+head, tail)
	return strings.TrimSuffix(head, word), choices, tail
}
