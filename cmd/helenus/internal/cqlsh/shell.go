package cqlsh

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/client/script"
)

const defaultPageSize = 100

// shell runs the statements of one input. A file that is sourced gets a shell of its own.
type shell struct {
	*settings
	session *remote.Session
	in      *input
	out     *output
	pending script.Splitter
	// The flag "prompts" is true for an interactive shell. Results then pause after each page, and errors have no line numbers.
	prompts bool
	// depth is the number of SOURCE commands that enclose this shell.
	depth int
	// The hook "around" may be nil. If it is set, the shell calls the hook for each statement instead of running the statement itself. The
	// shell stops at the hook's first error.
	around func(*shell, context.Context, script.Statement) error

	level, serial           cql.Consistency
	tracing, expand, paging bool
	pageSize                int
	historyShown            int

	failed, ended bool
}

func newShell(session *remote.Session, s *settings, in *input, stdout, stderr io.Writer) *shell {
	return &shell{
		settings: s, session: session, in: in, out: &output{Writer: bufio.NewWriter(stdout), stderr: stderr},
		level: s.firstLevel, serial: cql.Serial, paging: true, pageSize: defaultPageSize, historyShown: 50,
	}
}

func (sh *shell) close() {
	sh.report(sh.out.stopCapture())
	sh.session.Close()
}

// runInput runs a script to its end.
func (sh *shell) runInput(ctx context.Context) {
	for !sh.ended && ctx.Err() == nil {
		line, err := sh.in.next(ctx, "")
		if err != nil {
			sh.endInput(err)
			return
		}
		if sh.add(line, sh.in.line) {
			sh.runPending(ctx)
		}
	}
}

// runText runs the argument of -e, whose last statement needs no semicolon.
func (sh *shell) runText(ctx context.Context, text string) {
	lines := script.NewLines(strings.NewReader(text))
	for number := 1; ; number++ {
		line, err := lines.Next()
		if err != nil {
			sh.pending.Terminate()
			sh.runPending(ctx)
			sh.endInput(err)
			return
		}
		if !sh.add(line, number) {
			return
		}
	}
}

// add appends a line to the pending input and reports whether that succeeded. If the line cannot be accepted, the pending input is dropped
// and add prints the reason.
func (sh *shell) add(line string, number int) bool {
	err := sh.pending.Add(line, number)
	if e, ok := errors.AsType[*script.CharError](err); ok {
		if !sh.prompts {
			err = fmt.Errorf("Invalid syntax at line %d, char %d", e.Line, e.Char)
		}
		sh.report(err)
		sh.report(errors.New("  " + e.Text))
		sh.report(errors.New(strings.Repeat(" ", e.Char+1) + "^"))
	} else if err != nil {
		// A script ends here, because the rest of it cannot be split into statements reliably.
		sh.ended = !sh.prompts
		sh.report(err)
	}
	return err == nil
}

// endInput prints an error if reading the input has failed, or if the input ended in the middle of a statement.
func (sh *shell) endInput(err error) {
	if !errors.Is(err, io.EOF) {
		sh.report(err)
	} else if line, why, open := sh.pending.Unfinished(); open {
		sh.report(fmt.Errorf("Incomplete statement at end of file: in line %d %s", line, why))
	} else if sh.pending.Pending() != "" {
		sh.report(errors.New("Incomplete statement at end of file"))
	}
}

// runPending runs the pending statements if the last one is complete.
func (sh *shell) runPending(ctx context.Context) {
	statements := sh.pending.Take()
	for _, st := range statements {
		if sh.ended || ctx.Err() != nil {
			return
		}
		if sh.around != nil {
			sh.ended = sh.around(sh, ctx, st) != nil || sh.ended
		} else if err := sh.execute(ctx, st); ctx.Err() == nil {
			sh.report(err)
		}
		if err := sh.out.flush(); err != nil {
			sh.ended = true
			sh.report(err)
		}
	}
}

// execute runs a command of the shell, or sends a statement to the server.
func (sh *shell) execute(ctx context.Context, st script.Statement) error {
	run := command(st.First)
	if run == nil {
		return sh.query(ctx, st)
	}
	err := run(sh, ctx, call{script.Arguments(st), st})
	if errors.Is(err, errImproper) {
		return fmt.Errorf("Improper %s command.", strings.Replace(st.First, "?", "help", 1))
	}
	return err
}

// report prints err, unless it is nil. As in cqlsh, the line number in the message is one higher than the number of the last line read.
func (sh *shell) report(err error) {
	if err == nil {
		return
	}
	sh.failed = true
	text := err.Error()
	if !sh.prompts {
		text = fmt.Sprintf("%s:%d:%s", sh.in.name, sh.in.line+1, text)
	}
	// An error is ignored here, because the next flush returns it again.
	_ = sh.out.flush()
	fmt.Fprintln(sh.out.stderr, sh.resultFormat().Paint(display.Red, text))
}

// resultFormat returns the format for printing values. Colours are off while CAPTURE writes the results to a file.
func (sh *shell) resultFormat() *display.Format {
	f := sh.format
	f.Color = f.Color && sh.out.capture == nil
	return &f
}
