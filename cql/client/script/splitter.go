package script

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// MaxBytes limits the size of a line and of a statement, so that a missing quote does not pull a whole file into memory. Cassandra's
// default limit is 16 MiB.
const MaxBytes = 128 << 20

// ErrTooLong is returned for a line or statement that is larger than MaxBytes.
var ErrTooLong = errors.New("a line or statement is longer than 128 MiB: is a quote or a semicolon missing?")

// Statement is a statement or a command of the shell.
type Statement struct {
	// Text reaches from the first word to the semicolon, if there is one.
	Text string
	// First is the first token, as it was written.
	First string
	// Line is the line in which the statement begins, counted from 1.
	Line int
}

// endsWithLine reports whether a command needs no semicolon.
func endsWithLine(first string) bool {
	switch strings.ToLower(first) {
	case "help", "?", "consistency", "serial", "describe", "desc", "show", "source", "capture", "login", "debug", "tracing", "expand",
		"paging", "exit", "quit", "clear", "cls", "history":
		return true
	}
	return false
}

// CharError is a character that cannot occur in CQL outside of quotes.
type CharError struct {
	// Line is the line of the character within the rejected input, and Char is its position within Text. Both count from 1.
	Line, Char int
	Text       string
}

func (e *CharError) Error() string { return fmt.Sprintf("Invalid syntax at char %d", e.Char) }

// Splitter collects lines until they end with a complete statement. A line may hold some complete statements and then begin another one.
// As in cqlsh, all of them are then held back until the last one is complete.
type Splitter struct {
	text     strings.Builder
	lines    int
	complete []Statement

	// The field "current" is the statement that is being read. Between two statements, current.First is "". The field current.Text is
	// never set.
	current Statement
	// These fields are offsets in the collected text. The current statement's first token begins at "start", and its latest token ends at
	// "end".
	start, end int
	// This field holds the second token of the current statement.
	second string
	// This field holds the two most recent tokens of the current statement.
	last [2]string
	// The field "closer" is the delimiter that would close the open string, quoted name or comment. It is "" if nothing is open.
	closer string
	// openedIn is the line in which the open string, quoted name or comment begins.
	openedIn int
}

// Pending returns the lines that were added and not yet taken.
func (s *Splitter) Pending() string { return s.text.String() }

// Reset drops the pending lines.
func (s *Splitter) Reset() { *s = Splitter{} }

// Add takes one line, including its line ending, and the line's number. After an error the pending lines are dropped.
func (s *Splitter) Add(line string, number int) error {
	base := s.text.Len()
	if base+len(line) > MaxBytes {
		s.Reset()
		return ErrTooLong
	}
	s.text.WriteString(line)
	s.lines++
	at, valid := 0, true // only text outside comments must be valid UTF-8
	if closer := s.closer; closer != "" {
		if at, s.closer = closing(line, 0, closer); closer != "*/" {
			s.end, valid = base+at, utf8.ValidString(line[:at])
		}
	}
	for at < len(line) {
		t := tokenAt(line, at)
		at, s.closer, s.openedIn = t.End, t.Closer, number
		switch t.Kind {
		case Blank:
			continue
		case String, QuotedName:
			valid = valid && utf8.ValidString(t.Text)
		case Invalid:
			err := &CharError{s.lines, utf8.RuneCountInString(line[:t.Start]) + 1, strings.TrimRight(line, "\r\n")}
			s.Reset()
			return err
		}
		if s.current.First == "" {
			s.current, s.start, s.second = Statement{First: t.Text, Line: number}, base+t.Start, ""
		} else if s.second == "" {
			s.second = t.Text
		}
		s.end = base + t.End
		if t.Text == ";" && !s.inBatch() {
			s.cut("")
		}
		s.last = [2]string{s.last[1], t.Text}
	}
	if !valid {
		s.Reset()
		//lint:ignore ST1005 The shell prints this text to the user as it is.
		return fmt.Errorf("Line %d is not UTF-8: save the file as UTF-8", number)
	}
	if s.closer == "" && endsWithLine(s.current.First) {
		s.cut("")
	}
	return nil
}

// inBatch reports whether the current statement is a batch that still lacks APPLY BATCH, or a transaction that still lacks COMMIT
// TRANSACTION.
func (s *Splitter) inBatch() bool {
	committed := strings.EqualFold(s.last[0], "COMMIT") && strings.EqualFold(s.last[1], "TRANSACTION")
	return strings.EqualFold(s.current.First, "BEGIN") && !strings.EqualFold(s.last[0], "APPLY") && !committed
}

func (s *Splitter) cut(suffix string) {
	s.current.Text = s.text.String()[s.start:s.end] + suffix
	s.complete, s.current = append(s.complete, s.current), Statement{}
}

// Terminate completes the last statement if only its semicolon is missing.
func (s *Splitter) Terminate() {
	if s.current.First != "" && s.closer == "" && !s.inBatch() {
		s.cut(";")
	}
}

// Complete reports whether the pending lines end between statements.
func (s *Splitter) Complete() bool { return s.current.First == "" && s.closer == "" }

// Take returns the collected statements and resets s. It returns nil if the last statement is not complete yet.
func (s *Splitter) Take() (statements []Statement) {
	if s.Complete() {
		statements = s.complete
		s.Reset()
	}
	return statements
}

// Unfinished explains why the pending input is not complete. It returns the line in which the unfinished part begins, and the reason. The
// result "open" is true if that part is an unclosed comment, string or quoted name.
func (s *Splitter) Unfinished() (line int, why string, open bool) {
	switch s.closer {
	case "":
		if s.inBatch() && strings.EqualFold(s.second, "TRANSACTION") {
			return s.current.Line, "the transaction has no COMMIT TRANSACTION", false
		}
		if s.inBatch() && s.last[1] == ";" {
			return s.current.Line, "the batch has no APPLY BATCH", false
		}
		return s.current.Line, "the last statement has no semicolon", false
	case "*/":
		return s.openedIn, "a comment is not closed", true
	}
	return s.openedIn, "a quote (" + s.closer + ") is not closed", true
}
