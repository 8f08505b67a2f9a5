// Package cqlsh is a shell for any CQL server, with the options, commands, output and exit codes of cqlsh 6.2.2. Init
// files and the demo's prompt run through it too. docs/cqlsh.md lists where it differs on purpose.
package cqlsh

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/client/remote"
)

// version is the version of Cassandra's cqlsh that this shell behaves like. Tools read it.
const version = "6.2.2"

// cqlsh's exit codes.
const (
	exitNoStart = 1
	exitFailed  = 2 // a statement has failed, or the command line is invalid
)

// Run carries out one call of cqlsh and returns its exit code.
func Run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	o, err := readOptions(args, stdin, stdout, stderr)
	if errors.Is(err, pflag.ErrHelp) {
		return 0
	}
	if e, ok := errors.AsType[usageError](err); ok {
		fmt.Fprintf(stderr, "usage: %s\ncqlsh: error: %v\n", usage, e)
		return exitFailed
	}
	failed := false
	if err == nil {
		failed, err = o.run(ctx, stdin, stdout, stderr)
	}
	switch {
	case err != nil:
		fmt.Fprintln(stderr, err)
		return exitNoStart
	case failed:
		return exitFailed
	}
	return 0
}

// This method connects to the server and runs the input. The result "failed" is true if a statement of a script has failed.
func (o *options) run(ctx context.Context, stdin io.Reader, stdout, stderr io.Writer) (failed bool, err error) {
	name, source := "<stdin>", stdin
	if o.file != "" {
		f, err := openScript(o.file)
		if err != nil {
			return false, fmt.Errorf("Can't open %s: %w", display.Quote(o.file), err)
		}
		defer f.Close()
		name, source = o.file, f
	}
	in := scriptInput(name, source)
	if c := &o.target.Client; c.User != "" && c.Password == "" {
		if c.Password, err = askPassword(in, stderr); err != nil {
			return false, err
		}
	}
	session, err := remote.Open(ctx, o.target, o.keyspace)
	if err != nil {
		return false, fmt.Errorf("Connection error: %w", err)
	}
	sh := newShell(session, &o.settings, in, stdout, stderr)
	defer sh.close()
	switch {
	case o.execute != "":
		sh.runText(ctx, o.execute)
	case o.tty:
		return false, sh.converse(ctx, stdin, stdout, o.noHistory)
	default:
		sh.runInput(ctx)
	}
	return sh.failed, sh.out.flush()
}

// openFile opens a file, and fails if the path is a folder. Its errors have the same wording as Python's.
func openFile(path string, flags int) (*os.File, error) {
	f, err := os.OpenFile(path, flags, 0o666)
	if info, _ := os.Stat(path); err == nil && info != nil && info.IsDir() {
		f.Close()
		err = &fs.PathError{Err: syscall.EISDIR}
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		text := errno.Error()
		return nil, fmt.Errorf("[Errno %d] %s: %s", int(errno), strings.ToUpper(text[:1])+text[1:], display.Quote(path))
	}
	return f, err
}
