package cqlsh

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/helenusdb/helenus/cql/client/script"
)

// input is where a shell's lines come from.
type input struct {
	// The field "name" is the file name that error messages show.
	name string
	// The field "line" is the number of lines that have been read.
	line int
	// read returns the next line including its line ending, or io.EOF. The prompt is ignored if the input is a script.
	read func(ctx context.Context, prompt string) (string, error)
	// editor is nil unless the lines come from a terminal.
	editor *editor
}

func scriptInput(name string, r io.Reader) *input {
	lines := script.NewLines(r)
	return &input{name: name, read: func(context.Context, string) (string, error) { return lines.Next() }}
}

func (in *input) next(ctx context.Context, prompt string) (string, error) {
	line, err := in.read(ctx, prompt)
	if err == nil {
		in.line++
	}
	return line, err
}

// askPassword reads a password from the terminal. If there is no terminal, it takes the next line of the input, as cqlsh does.
func askPassword(in *input, stderr io.Writer) (string, error) {
	const prompt = "Password: "
	if in.editor != nil {
		return in.editor.PasswordPrompt(prompt)
	}
	fmt.Fprint(stderr, prompt)
	defer fmt.Fprintln(stderr)
	terminal := os.Stdin
	if !isTerminal(terminal) {
		var err error
		if terminal, err = os.Open("/dev/tty"); err != nil {
			line, err := in.read(context.Background(), "")
			if err != nil {
				return "", fmt.Errorf("no password was given: %w", err)
			}
			return strings.TrimRight(line, "\r\n"), nil
		}
		defer terminal.Close()
	}
	password, err := term.ReadPassword(int(terminal.Fd()))
	return string(password), err
}

func isTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

func hasColors(stdout io.Writer) bool {
	kind := os.Getenv("TERM")
	return isTerminal(stdout) && kind != "" && kind != "dumb" && os.Getenv("NO_COLOR") == ""
}
