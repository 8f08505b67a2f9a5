package cqlsh

import (
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/client/script"
)

// Batch runs CQL files that must succeed, such as a node's init files. Unlike cqlsh -f, it refuses a truncated file before running any of
// it, stops at the first error, and can later resume at the failed statement. A relative path in a file is resolved against that file's
// folder.
type Batch struct {
	// Consistency is the level with which each file begins. NewBatch sets it to ONE.
	Consistency cql.Consistency
	// Repeats says that the next new statement may have been applied already. Run clears it when that statement has succeeded.
	Repeats bool
	// Before is called with the first word of each statement that is about to run. Its error ends the file.
	Before func(verb string) error

	session        *remote.Session
	stdout, stderr io.Writer
}

// NewBatch returns a Batch that uses the given function to connect to its server.
func NewBatch(ctx context.Context, connect func(context.Context) (net.Conn, error), stdout, stderr io.Writer) (*Batch, error) {
	session, err := remote.Open(ctx, remote.Target{Host: "127.0.0.1", Port: "9042", Connect: connect, RequestTimeout: time.Hour}, "")
	if err != nil {
		return nil, err
	}
	return &Batch{Consistency: cql.One, Before: func(string) error { return nil }, session: session, stdout: stdout, stderr: stderr}, nil
}

// Close closes the connection.
func (b *Batch) Close() { b.session.Close() }

// StatementError reports the statement of a file that failed. The statements before it have run.
type StatementError struct {
	Path  string
	Line  int
	Text  string
	cause error
}

func (e *StatementError) Unwrap() error { return e.cause }

func (e *StatementError) Error() string { return fmt.Sprintf("%s:%d: %s", e.Path, e.Line, e.Text) }

// Run runs a file, which may be compressed as *.gz. The keyspace in use carries over to the next file.
//
// The parameter "done" is the number of statements that an earlier call has already run. Run skips those statements, unless they set up
// the session, as USE does. After each new statement, Run calls the callback "ran" with the number of statements so far.
func (b *Batch) Run(ctx context.Context, path string, done int, ran func(count int) error) error {
	if err := checkScript(ctx, path); err != nil {
		return err
	}
	f, err := openScript(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return b.run(ctx, scriptInput(path, f), filepath.Dir(path), done, ran)
}

// RunText runs a text as Run runs a file. The name appears in errors. Relative paths begin at the working directory.
func (b *Batch) RunText(ctx context.Context, name, text string, done int, ran func(count int) error) error {
	if err := checkInput(ctx, scriptInput(name, strings.NewReader(text))); err != nil {
		return err
	}
	return b.run(ctx, scriptInput(name, strings.NewReader(text)), ".", done, ran)
}

func (b *Batch) run(ctx context.Context, in *input, folder string, done int, ran func(count int) error) error {
	s := defaultSettings()
	s.folder, s.check, s.firstLevel = folder, checkScript, b.Consistency
	var failure error
	count := 0
	sh := newShell(b.session, &s, in, b.stdout, b.stderr)
	sh.around = func(sh *shell, ctx context.Context, st script.Statement) error {
		first := strings.ToUpper(st.First)
		// SOURCE is not counted itself, because the statements of the sourced file are counted instead.
		if first != ";" && first != "SOURCE" {
			count++
		}
		switch setsUp := slices.Contains([]string{"USE", "CONSISTENCY", "SERIAL", "SOURCE"}, first); {
		case first == ";":
		case first == "LOGIN":
			failure = &StatementError{sh.in.name, st.Line, "LOGIN is not possible here: these files run as the first superuser", nil}
		case first == "USE" && count <= done:
			_ = sh.execute(ctx, st) // a later statement may have dropped the keyspace
		case count > done || setsUp:
			if failure = b.Before(first); failure != nil {
				break
			}
			if b.Repeats {
				st = sh.prepareRepeat(ctx, st)
			}
			failure = cmp.Or(sh.executeStrictly(ctx, st), failure)
			if failure == nil && count > done {
				b.Repeats, failure = false, ran(count)
			}
		case readsInput(st):
			(&inlineRows{in: sh.in}).skip(ctx)
		}
		return failure
	}
	sh.runInput(ctx)
	if err := cmp.Or(failure, ctx.Err(), sh.out.stopCapture()); err != nil || !sh.failed {
		return err
	}
	return fmt.Errorf("%s could not be run to its end", in.name)
}

var errorPosition = regexp.MustCompile(`^line (\d+):\d+ `)

// executeStrictly returns any error of a statement with its line in the file.
func (sh *shell) executeStrictly(ctx context.Context, st script.Statement) error {
	err := sh.execute(ctx, st)
	if err == nil && sh.failed {
		err = errors.New(st.First + " has failed")
	}
	if err == nil {
		return nil
	}
	e := &StatementError{sh.in.name, st.Line, err.Error(), err}
	if refusal, ok := errors.AsType[*cql.Error](err); ok {
		e.Text = refusal.Message
	}
	if m := errorPosition.FindStringSubmatch(e.Text); m != nil {
		n, _ := strconv.Atoi(m[1])
		e.Line, e.Text = e.Line+max(n-1, 0), e.Text[len(m[0]):]
	}
	return e
}

// checkScript reads a whole file without running it, and returns an error if the file cannot be split into complete statements.
func checkScript(ctx context.Context, path string) error {
	f, err := openScript(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return checkInput(ctx, scriptInput(path, f))
}

func checkInput(ctx context.Context, in *input) (err error) {
	var pending script.Splitter
	for err == nil {
		var line string
		if line, err = in.next(ctx, ""); err == nil {
			err = pending.Add(line, in.line)
		}
		for _, st := range pending.Take() {
			if readsInput(st) {
				(&inlineRows{in: in}).skip(ctx)
			}
		}
	}
	line, why := in.line, err.Error()
	if errors.Is(err, io.EOF) {
		if pending.Complete() {
			return nil
		}
		line, why, _ = pending.Unfinished()
	}
	return fmt.Errorf("%s:%d: %s. Nothing of the file was run", in.name, line, why)
}

// openScript opens a file, and unpacks it if its name ends with .gz.
func openScript(path string) (io.ReadCloser, error) {
	f, err := openFile(path, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	if !strings.HasSuffix(path, ".gz") {
		return f, nil
	}
	text, err := gzip.NewReader(f)
	if err != nil {
		f.Close()
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return struct {
		io.Reader
		io.Closer
	}{text, f}, nil
}
