package cqlsh

import (
	"context"
	"io"
	"net"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/client/script"
)

// Embedded is a shell inside a program that has commands of its own.
type Embedded struct {
	// Connect opens a connection to the server. It is called again after a connection was lost.
	Connect func(context.Context) (net.Conn, error)
	// Host and Port are used only to name the server in messages.
	Host, Port string
	// Client has the login, if the server needs one.
	Client client.Options
	// Name is the first part of the prompt. The prompt is shown only on a terminal.
	Name string
	// Command is called with each line that begins a statement, and returns true if it has handled the line. Ctrl-C cancels ctx.
	Command func(ctx context.Context, line string) bool
	// Words lists the program's own commands in upper case, so that Tab can complete them.
	Words []string
}

// Run runs until ctx or the input ends, or the user quits. Errors of statements go to out too.
func (e *Embedded) Run(ctx context.Context, in io.Reader, out io.Writer) error {
	session, err := remote.Open(ctx, remote.Target{Host: e.Host, Port: e.Port, Connect: e.Connect, Client: e.Client, RequestTimeout: 15 * time.Second}, "")
	if err != nil {
		return err
	}
	s := defaultSettings()
	s.format.Color = hasColors(out)
	sh := newShell(session, &s, scriptInput("<stdin>", in), out, out)
	defer sh.close()
	d := &dialog{shell: sh, intercept: e.Command, words: e.Words, endsOnInterrupt: true, prompt: func() string { return "" }}
	// Page the results only on a terminal. In a script, waiting for the next page would consume a line of the script.
	if sh.paging = isTerminal(in); sh.paging {
		d.prompt = func() string { return sh.place(e.Name) + "> " }
	}
	defer d.attach(in, out)()
	return d.run(ctx)
}

// BeginsStatement reports whether a line begins with a word of CQL or a command of the shell, or is a comment.
func BeginsStatement(line string) bool {
	tokens := script.Tokens(line)
	return len(tokens) == 0 || command(tokens[0].Text) != nil || slices.ContainsFunc(cqlVerbs, tokens[0].Is)
}
