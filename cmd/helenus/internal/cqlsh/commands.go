package cqlsh

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/client/script"
)

// maxSourceDepth limits the nesting of SOURCE commands, so that files that source each other do not recurse forever.
const maxSourceDepth = 32

// errImproper is returned by a command whose arguments are wrong.
var errImproper = errors.New("improper command")

// call is one invocation of a shell command: the statement, and a cursor that points at its arguments.
type call struct {
	*script.Cursor
	script.Statement
}

// command returns the function that implements the named shell command, such as COPY, or nil if there is no such command.
func command(name string) func(*shell, context.Context, call) error {
	switch strings.ToUpper(name) {
	case "CAPTURE":
		return (*shell).capture
	case "CLEAR", "CLS":
		return (*shell).clear
	case "CONSISTENCY":
		return (*shell).consistency
	case "COPY":
		return (*shell).copy
	case "DESCRIBE", "DESC":
		return (*shell).describe
	case "EXIT", "QUIT":
		return (*shell).exit
	case "EXPAND":
		return func(sh *shell, _ context.Context, c call) error { return sh.toggle(c, "EXPAND", &sh.expand) }
	case "HELP", "?":
		return (*shell).help
	case "HISTORY":
		return (*shell).history
	case "LOGIN":
		return (*shell).login
	case "PAGING":
		return (*shell).setPaging
	case "SERIAL":
		return (*shell).serialConsistency
	case "SHOW":
		return (*shell).show
	case "SOURCE":
		return (*shell).source
	case "TRACING":
		return func(sh *shell, _ context.Context, c call) error { return sh.toggle(c, "TRACING", &sh.tracing) }
	case "USE":
		return (*shell).use
	}
	return nil
}

func (sh *shell) exit(_ context.Context, c call) error {
	if !c.Done() {
		return errImproper
	}
	sh.ended = true
	return nil
}

func (sh *shell) clear(_ context.Context, c call) error {
	if !c.Done() {
		return errImproper
	}
	fmt.Fprint(sh.out, "\x1b[H\x1b[2J\x1b[3J")
	return nil
}

func (sh *shell) use(ctx context.Context, c call) error {
	if _, ok := c.Name(); !ok || !c.Done() {
		return errImproper
	}
	if _, err := sh.session.Lookup(ctx, c.Text); err != nil {
		return sh.session.Explain(err)
	}
	return nil
}

// toggle implements a command such as TRACING, which prints an option or sets it to ON or OFF.
func (sh *shell) toggle(c call, name string, on *bool) error {
	now := map[bool]string{true: "ON", false: "OFF"}[*on]
	switch wanted := c.OneOf("ON", "OFF"); {
	case !c.Done():
		return errImproper
	case wanted == "":
		fmt.Fprintln(sh.out, name, "is", now)
	case wanted == now:
		fmt.Fprintln(sh.out, name, "is already", now)
	default:
		*on = !*on
		fmt.Fprintln(sh.out, name, "set to", wanted)
	}
	return nil
}

// wholeNumber parses a command's only argument as a non-negative integer.
func wholeNumber(c call) (n int, ok bool) {
	ahead := *c.Cursor
	word, _ := ahead.Take(script.Word)
	number, err := strconv.ParseUint(word, 10, 31)
	return int(number), err == nil && ahead.Done()
}

func (sh *shell) setPaging(_ context.Context, c call) error {
	if n, ok := wholeNumber(c); ok {
		sh.paging, sh.pageSize = true, n
	} else if err := sh.toggle(c, "PAGING", &sh.paging); err != nil {
		return err
	}
	if sh.paging {
		fmt.Fprintln(sh.out, "Page size:", sh.pageSize)
	} else {
		sh.pageSize = defaultPageSize
	}
	return nil
}

func (sh *shell) consistency(_ context.Context, c call) error {
	return sh.setLevel(c, "Consistency", &sh.level, cql.Consistency.Valid)
}

func (sh *shell) serialConsistency(_ context.Context, c call) error {
	if !c.Accept("CONSISTENCY") {
		return errImproper
	}
	return sh.setLevel(c, "Serial consistency", &sh.serial, cql.Consistency.IsSerial)
}

func (sh *shell) setLevel(c call, name string, level *cql.Consistency, allowed func(cql.Consistency) bool) error {
	if c.Done() {
		fmt.Fprintf(sh.out, "Current %s level is %s.\n", strings.ToLower(name), *level)
		return nil
	}
	word, _ := c.Take(script.Word)
	wanted, ok := cql.ParseConsistency(word)
	if !ok || !allowed(wanted) || !c.Done() {
		return errImproper
	}
	*level = wanted
	fmt.Fprintf(sh.out, "%s level set to %s.\n", name, wanted)
	return nil
}

func (sh *shell) capture(_ context.Context, c call) error {
	path, start := c.Take(script.String)
	off := !start && c.Accept("OFF")
	switch capturing := sh.out.capture != nil; {
	case !c.Done():
		return errImproper
	case start && capturing:
		return fmt.Errorf("Already capturing output to %s. Use CAPTURE OFF to disable.", sh.out.capture.Name())
	case start:
		path = sh.path(path)
		f, err := openFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND)
		if err != nil {
			return fmt.Errorf("Could not open %s for append: %w", display.Quote(path), err)
		}
		sh.out.startCapture(f)
		fmt.Fprintf(sh.out, "Now capturing query output to %s.\n", display.Quote(path))
	case !capturing:
		fmt.Fprintln(sh.out, "Currently not capturing query output.")
	case off:
		return sh.out.stopCapture()
	default:
		fmt.Fprintf(sh.out, "Currently capturing query output to %s.\n", display.Quote(sh.out.capture.Name()))
	}
	return nil
}

// path resolves a file name that a command gives. It expands a leading ~, and resolves a relative name against sh.folder.
func (sh *shell) path(name string) string {
	if name = expandHome(name); sh.folder != "" && !filepath.IsAbs(name) {
		return filepath.Join(sh.folder, name)
	}
	return name
}

// This method implements the SOURCE command, which runs a file. As in cqlsh, the file starts with the default consistency levels and
// options. If the file changes these settings, the changes last only until the file ends. Errors in the file do not affect the exit code.
func (sh *shell) source(ctx context.Context, c call) error {
	path, ok := c.Take(script.String)
	if !ok || !c.Done() {
		return errImproper
	}
	path = sh.path(path)
	if sh.depth == maxSourceDepth {
		return fmt.Errorf("Could not open %s: files source each other more than %d levels deep", display.Quote(path), maxSourceDepth)
	}
	if sh.check != nil {
		if err := sh.check(ctx, path); err != nil {
			return err
		}
	}
	f, err := openScript(path)
	if err != nil {
		return fmt.Errorf("Could not open %s: %w", display.Quote(path), err)
	}
	defer f.Close()
	inner := newShell(sh.session, sh.settings, scriptInput(path, f), io.Discard, io.Discard)
	inner.out, inner.depth, inner.around, inner.tracing = sh.out, sh.depth+1, sh.around, sh.tracing
	defer sh.session.Restore(sh.session.Keyspace())
	inner.runInput(ctx)
	return nil
}

func (sh *shell) login(ctx context.Context, c call) (err error) {
	target := sh.session.Target
	user, ok := c.Take(script.Word)
	if !ok {
		user, ok = c.Take(script.String)
	}
	password, given := c.Take(script.String)
	if !ok || !c.Done() {
		return errImproper
	}
	if !given {
		if password, err = askPassword(sh.in, sh.out.stderr); err != nil {
			return err
		}
	}
	target.Client.User, target.Client.Password = user, password
	next, err := remote.Open(ctx, target, sh.session.Keyspace())
	if err != nil {
		return err
	}
	sh.session.Close()
	*sh.session = *next
	return nil
}
