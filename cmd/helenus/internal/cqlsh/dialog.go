package cqlsh

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/peterh/liner"
)

// dialog is an interactive shell, which a person types into.
type dialog struct {
	*shell
	// prompt returns the prompt before a statement.
	prompt func() string
	// intercept, if not nil, is called with each line that begins a statement. It returns true if it has handled the line, and the shell
	// then ignores the line.
	intercept func(ctx context.Context, line string) bool
	// The field "words" lists what Tab offers at the beginning of a line, in addition to the shell's own commands.
	words []string
	// endsOnInterrupt says that Ctrl-C at the prompt ends the dialog.
	endsOnInterrupt bool
}

// converse runs cqlsh interactively, with a prompt.
func (sh *shell) converse(ctx context.Context, stdin io.Reader, stdout io.Writer, noHistory bool) error {
	// Catch these signals, so that the terminal's mode is restored before the process exits.
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	d := &dialog{shell: sh, prompt: sh.prompt}
	defer d.attach(stdin, stdout)()
	if e := sh.in.editor; e != nil {
		if e.load(historyFile()); !noHistory {
			e.file = historyFile()
		}
	}
	sh.showHost()
	sh.showVersion()
	fmt.Fprintln(sh.out, "Use HELP for help.")
	return d.run(ctx)
}

// place returns the location that the prompt shows. That is the given name, followed by a colon and the current keyspace if one is in use.
func (sh *shell) place(name string) string {
	if keyspace := sh.session.Keyspace(); keyspace != "" {
		return name + ":" + keyspace
	}
	return name
}

func (sh *shell) prompt() string {
	prompt := sh.place("cqlsh")
	if custom := os.Getenv("CQLSH_PROMPT"); custom != "" {
		prompt = custom + "\n" + prompt
	}
	if user := sh.session.Target.Client.User; user != "" {
		prompt = user + "@" + prompt
	}
	return prompt + "> "
}

// attach makes the shell's input print a prompt before each line. It uses the line editor if stdin and stdout are the terminal.
func (d *dialog) attach(stdin io.Reader, stdout io.Writer) (detach func()) {
	d.prompts = true
	plain := d.in.read
	read := func(ctx context.Context, prompt string) (string, error) {
		fmt.Fprint(stdout, prompt)
		return plain(ctx, "")
	}
	detach = func() {}
	if canEdit(stdin, stdout) {
		e := newEditor(d.complete)
		read = func(_ context.Context, prompt string) (string, error) { return e.read(prompt) }
		d.in.editor, detach = e, func() { _ = e.Close() }
	}
	// A read from the input cannot be interrupted. If the caller stops waiting for a read, the next call receives that read's line.
	type answer struct {
		line string
		err  error
	}
	var answers chan answer
	d.in.read = func(ctx context.Context, prompt string) (string, error) {
		if err := cmp.Or(d.out.flush(), ctx.Err()); err != nil {
			return "", err
		}
		if answers == nil {
			answers = make(chan answer, 1)
			go func(to chan<- answer) {
				line, err := read(ctx, prompt)
				to <- answer{line, err}
			}(answers)
		}
		select {
		case a := <-answers:
			answers = nil
			return a.line, a.err
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
	return detach
}

// This method runs statements until the input or ctx ends. Ctrl-C cancels a running statement, or discards a statement that is partly
// typed.
func (d *dialog) run(ctx context.Context) error {
	for !d.ended && ctx.Err() == nil {
		turn, stop := signal.NotifyContext(ctx, os.Interrupt)
		d.turn(turn)
		if turn.Err() != nil {
			fmt.Fprintln(d.out)
		}
		stop()
	}
	return d.out.flush()
}

// This method reads one line, and runs the statements that the line completes.
func (d *dialog) turn(ctx context.Context) {
	prompt, before := d.prompt(), d.pending.Pending()
	if before != "" && prompt != "" {
		prompt = strings.Repeat(" ", len(d.place(""))) + "   ... "
	}
	line, err := d.in.next(ctx, prompt)
	if errors.Is(err, liner.ErrPromptAborted) || errors.Is(err, context.Canceled) {
		d.ended = d.endsOnInterrupt && before == ""
		d.pending.Reset()
		return
	}
	if err != nil {
		if d.ended = true; prompt != "" {
			fmt.Fprintln(d.out)
		}
		d.endInput(err)
		return
	}
	if before == "" && d.intercept != nil && d.intercept(ctx, line) {
		d.remember(line)
		// The embedding program has handled the line as its own command, which may have stopped the server. Close the session, so that the
		// next statement reconnects.
		d.session.Close()
		return
	}
	added := d.add(line, d.in.line)
	if d.pending.Complete() {
		d.remember(before + line)
	} else if strings.HasSuffix(before+line, "\n\n\n\n") {
		fmt.Fprintln(d.out, "Statements are terminated with a ';'.  You can press CTRL-C to cancel an incomplete statement.")
	}
	if added {
		d.runPending(ctx)
	}
}

func (d *dialog) remember(typed string) {
	if d.in.editor == nil {
		return
	}
	if err := d.in.editor.remember(typed); err != nil {
		d.report(fmt.Errorf("Warning: the history is not saved: %w", err))
	}
}
