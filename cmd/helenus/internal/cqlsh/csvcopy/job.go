// Package csvcopy is cqlsh's COPY: it writes a table as CSV, or loads CSV into it, over several connections to one node.
// Source: cqlshlib/copyutil.py for the options and the messages.
package csvcopy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Job is one COPY. Its writers and functions are used only by the goroutine that runs it.
type Job struct {
	Session         *remote.Session
	Level           cql.Consistency
	Keyspace, Table string
	// Columns lists the columns to copy. nil means all columns.
	Columns []string
	// File is the name of the CSV file, or "" for STDIN or STDOUT.
	File string
	// Path converts a file name to the path to open.
	Path func(string) string
	// Options holds the options of COPY, with their names in lower case.
	Options map[string]string
	// TimeFormat is the default of the option DATETIMEFORMAT.
	TimeFormat string
	// FieldLimit is the maximum size of a row, in bytes.
	FieldLimit int
	// Memory limits the bytes of all buffers together. Only a single row that needs more can exceed it.
	Memory int

	// Stdin returns the next line of STDIN, including its line ending, or io.EOF.
	Stdin          func() (string, error)
	Stdout, Stderr io.Writer
	// Report is called with each error that does not end the job.
	Report func(error)
}

// plan is a Job whose options and columns have been validated.
type plan struct {
	*Job
	options
	schema []remote.Column
	// This field lists the column names of the CSV file, in the file's order.
	columns []string
	// This writer receives the status messages. It is normally Stdout, but the messages are discarded if the rows go to Stdout.
	messages io.Writer
	began    time.Time
}

func (j *Job) plan(ctx context.Context, direction string) (p *plan, err error) {
	p = &plan{Job: j, columns: j.Columns, messages: j.Stdout, began: time.Now()}
	if j.File == "" && direction == "TO" {
		p.messages = io.Discard
	}
	if p.schema, err = j.Session.Columns(ctx, j.Keyspace, j.Table); err != nil {
		return nil, err
	}
	j.warnOfName(direction)
	unknown, err := p.options.read(j)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(p.messages, "Using %d child processes\n", p.processes)
	if len(unknown) > 0 {
		return nil, fmt.Errorf("Unrecognized COPY %s options: %s", direction, strings.Join(unknown, ", "))
	}
	if j.Columns == nil {
		p.columns = sliceutil.Append(p.columns, p.schema, func(c remote.Column) string { return c.Name })
	}
	for _, name := range p.columns {
		if p.column(name).Name == "" && !slices.Contains(p.skipColumns, name) {
			return nil, errors.New("Invalid column name " + name)
		}
	}
	return p, nil
}

// column returns the table's column with the given name, or the zero value if there is none.
func (p *plan) column(name string) remote.Column {
	if i := slices.IndexFunc(p.schema, func(c remote.Column) bool { return c.Name == name }); i >= 0 {
		return p.schema[i]
	}
	return remote.Column{}
}

func (p *plan) announce(columns []string) {
	fmt.Fprintf(p.messages, "\nStarting copy of %s.%s with columns [%s].\n", p.Keyspace, p.Table, strings.Join(columns, ", "))
}

func (p *plan) quotedTable() string {
	return tableio.Quoted(p.Keyspace) + "." + tableio.Quoted(p.Table)
}

// link returns a connection to the shell's node that waits the given time for each answer.
func (p *plan) link(timeout time.Duration) tableio.Link {
	target := p.Session.Target
	target.RequestTimeout = timeout
	return tableio.Link{Targets: []remote.Target{target}, Level: p.Level, Attempts: p.attempts}
}

// warnOfName points to the other commands if the name of the file promises something else than plain CSV.
func (j *Job) warnOfName(direction string) {
	others := []string{".parquet", ".json", ".jsonl", ".ndjson", ".gz", ".zst"}
	if ending := strings.ToLower(filepath.Ext(j.File)); slices.Contains(others, ending) {
		verb := map[string]string{"TO": "unload", "FROM": "load"}[direction]
		fmt.Fprintf(j.Stderr, "Warning: COPY knows only plain CSV, whatever the file's name. For %s files, use helenus %s.\n", ending, verb)
	}
}
