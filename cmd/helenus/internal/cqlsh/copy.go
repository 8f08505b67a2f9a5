package cqlsh

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cqlsh/csvcopy"
	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/client/script"
	"github.com/helenusdb/helenus/internal/cgroup"
)

// copyCall is the arguments of COPY.
type copyCall struct {
	keyspace, table string
	columns         []string
	direction       string // "from" or "to"
	file            string // "" for STDIN and STDOUT
	options         map[string]string
	// This field lists the names of the options, in the order in which they were written.
	names []string
}

func parseCopy(c *script.Cursor) (p copyCall, ok bool) {
	if p.keyspace, p.table, ok = c.Qualified(); !ok {
		return p, false
	}
	if c.Accept("(") {
		for more := true; more && ok; more = c.Accept(",") {
			var name string
			name, ok = c.Name()
			p.columns = append(p.columns, name)
		}
		if !ok || !c.Accept(")") {
			return p, false
		}
	}
	p.direction = c.OneOf("from", "to")
	if p.file, _ = c.Take(script.String); p.direction == "" || p.file == "" && !c.Accept(map[string]string{"from": "STDIN", "to": "STDOUT"}[p.direction]) {
		return p, false
	}
	p.options = map[string]string{}
	for more := c.Accept("WITH"); more; more = c.Accept("AND") {
		name, named := c.Take(script.Word)
		if !named || !c.Accept("=") {
			return p, false
		}
		value, quoted := c.Take(script.String)
		if !quoted {
			if value = c.Joined(); value == "" {
				return p, false
			}
		}
		name = strings.ToLower(name)
		p.options[name], p.names = value, append(p.names, name)
	}
	return p, c.Done()
}

// readsInput reports whether the lines that follow a statement are its rows.
func readsInput(st script.Statement) bool {
	if !strings.EqualFold(st.First, "COPY") {
		return false
	}
	p, ok := parseCopy(script.Arguments(st))
	return ok && p.direction == "from" && p.file == ""
}

// inlineRows reads the rows of COPY FROM STDIN from the shell's input. The rows end at a line that contains only "." or "\.".
type inlineRows struct {
	in           *input
	begun, ended bool
}

func (r *inlineRows) next(ctx context.Context) (string, error) {
	if r.ended {
		return "", io.EOF
	}
	line, err := r.in.next(ctx, "[copy] ")
	if text := strings.TrimRight(line, "\r\n"); text == "." || text == `\.` {
		err = io.EOF
	}
	r.begun, r.ended = true, err != nil
	return line, err
}

// skip drops the rows that are left, which must not be run as statements.
func (r *inlineRows) skip(ctx context.Context) {
	for !r.ended {
		// A read error is ignored here, because the shell's next read gets it again.
		_, _ = r.next(ctx)
	}
}

func (sh *shell) copy(ctx context.Context, c call) (err error) {
	p, ok := parseCopy(c.Cursor)
	if !ok {
		return errImproper
	}
	if p.keyspace = cmp.Or(p.keyspace, sh.session.Keyspace()); p.keyspace == "" {
		return errors.New("Not in any keyspace.")
	}
	rows := &inlineRows{in: sh.in}
	job := &csvcopy.Job{
		Session: sh.session, Level: sh.level, Keyspace: p.keyspace, Table: p.table, Columns: p.columns, File: p.file, Path: sh.path,
		TimeFormat: sh.format.TimeFormat, FieldLimit: sh.fieldLimit, Memory: cgroup.ClientBuffers(),
		Stdin: func() (string, error) { return rows.next(ctx) }, Stdout: flushing{sh.out.Writer}, Stderr: sh.out.stderr, Report: sh.report,
	}
	if job.Options, err = sh.copyOptions(p); err != nil {
		return err
	}
	if p.direction == "to" {
		return job.To(ctx)
	}
	if err = job.From(ctx); rows.begun {
		rows.skip(ctx)
	}
	return err
}

// copyOptions returns the statement's options, together with the options from CONFIGFILE or cqlshrc.
func (sh *shell) copyOptions(p copyCall) (_ map[string]string, err error) {
	rc := sh.rc
	if name := p.options["configfile"]; name != "" {
		if rc, err = readRC(sh.path(name)); err != nil {
			return nil, err
		} else if rc.sections == nil {
			return nil, fmt.Errorf("Can't open the CONFIGFILE %s: there is no such file", display.Quote(name))
		}
	}
	all := map[string]string{}
	add := func(origin string, names []string, options map[string]string) {
		var told []string
		for _, name := range names {
			if name != "configfile" {
				all[name], told = options[name], append(told, display.Quote(name)+": "+display.Quote(options[name]))
			}
		}
		if told != nil && rc.sections != nil && (p.file != "" || p.direction == "from") {
			fmt.Fprintf(sh.out, "Reading options from %s: {%s}\n", origin, strings.Join(told, ", "))
		}
	}
	table := ":" + p.keyspace + "." + p.table
	for _, section := range []string{"copy", "copy-" + p.direction, "copy" + table, "copy-" + p.direction + table} {
		options := rc.section(section)
		add(rc.path+":["+section+"]", slices.Sorted(maps.Keys(options)), options)
	}
	add("the command line", p.names, p.options)
	return all, nil
}
