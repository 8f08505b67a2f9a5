package cqlsh

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/peterh/liner"

	"github.com/helenusdb/helenus/cql/client/script"
)

// editor reads lines from the process's terminal, and keeps their history.
type editor struct {
	*liner.State
	history []string
	// file is the path of the history file, or "" if nothing is saved. Each entry is appended at once, so that concurrent shells lose no
	// entries.
	file string
}

// canEdit reports whether stdin and stdout are the process's own terminal. The line editor works only there.
func canEdit(stdin io.Reader, stdout io.Writer) bool {
	return stdin == os.Stdin && stdout == os.Stdout && isTerminal(stdin) && isTerminal(stdout)
}

// newEditor returns a line editor. The terminal's mode stays changed until the editor is closed.
func newEditor(complete liner.WordCompleter) *editor {
	e := &editor{State: liner.NewLiner()}
	e.SetCtrlCAborts(true)
	e.SetMultiLineMode(true)
	e.SetTabCompletionStyle(liner.TabPrints)
	e.SetWordCompleter(complete)
	return e
}

// read shows prompt and reads a line. The line editor supports only prompts of one line, so read prints any earlier lines of the prompt
// itself.
func (e *editor) read(prompt string) (string, error) {
	last := strings.LastIndexByte(prompt, '\n') + 1
	fmt.Print(prompt[:last])
	line, err := e.Prompt(prompt[last:])
	// The editor refuses a prompt that contains control characters.
	if errors.Is(err, liner.ErrInvalidPrompt) {
		line, err = e.Prompt("cqlsh> ")
	}
	return line + "\n", err
}

func historyFile() string {
	return cmp.Or(os.Getenv("CQL_HISTORY"), expandHome("~/.cassandra/cqlsh_history"))
}

// load reads the history that cqlsh has saved, if there is one.
func (e *editor) load(path string) {
	f, err := os.Open(path)
	if err != nil {
		return
	}
	defer f.Close()
	for lines := bufio.NewReader(f); err == nil; {
		var line string
		line, err = lines.ReadString('\n')
		e.add(strings.TrimSpace(line))
	}
}

func (e *editor) add(entry string) bool {
	if entry == "" || len(e.history) > 0 && e.history[len(e.history)-1] == entry {
		return false
	}
	e.history = append(e.history[max(0, len(e.history)-liner.HistoryLimit+1):], entry)
	e.AppendHistory(entry)
	return true
}

// remember adds the typed text to the history as one line. Text that may contain a password is not written to the history file. After a
// failed write, nothing more is written to the file.
func (e *editor) remember(typed string) error {
	tokens := script.Tokens(typed)
	secret := slices.ContainsFunc(tokens, func(t script.Token) bool { return t.Is("PASSWORD") || t.Is("LOGIN") })
	entry := oneLine(typed, tokens)
	if !e.add(entry) || e.file == "" || secret || strings.Contains(entry, "\n") {
		return nil
	}
	// If MkdirAll fails, OpenFile reports the problem below.
	_ = os.MkdirAll(filepath.Dir(e.file), 0o700)
	f, err := os.OpenFile(e.file, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err == nil {
		_, err = fmt.Fprintln(f, entry)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		e.file = ""
	}
	return err
}

// oneLine joins lines. It drops the comments at their ends, which would swallow the lines that follow.
func oneLine(typed string, tokens []script.Token) string {
	if typed = strings.TrimRight(typed, "\n"); !strings.Contains(typed, "\n") {
		return strings.TrimSpace(typed)
	}
	var line strings.Builder
	for i, t := range tokens {
		if i > 0 && tokens[i-1].End < t.Start {
			line.WriteByte(' ')
		}
		line.WriteString(t.Text)
	}
	return line.String()
}

func (sh *shell) history(_ context.Context, c call) error {
	if n, ok := wholeNumber(c); ok {
		sh.historyShown = n
	} else if !c.Done() {
		return errImproper
	}
	if sh.in.editor == nil {
		return errors.New("There is a history only in a terminal.")
	}
	earlier := sh.in.editor.history[:max(0, len(sh.in.editor.history)-1)]
	for _, entry := range earlier[max(0, len(earlier)-sh.historyShown):] {
		fmt.Fprintln(sh.out, entry)
	}
	return nil
}
