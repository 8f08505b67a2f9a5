package testserver

import (
	"bytes"
	"sync"
)

// maxLog is how many bytes of the log the server keeps between two answers.
const maxLog = 1 << 20

// logBuffer holds the newest lines of the log until they are sent to the client. Its methods may be called from any goroutine.
type logBuffer struct {
	mu      sync.Mutex // guards the rest
	text    []byte
	dropped bool // whether older lines were dropped since the last take
}

// Write implements io.Writer.
func (l *logBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.text = append(l.text, b...); len(l.text) > maxLog {
		_, l.text, _ = bytes.Cut(l.text[len(l.text)-maxLog:], []byte("\n"))
		l.dropped = true
	}
	return len(b), nil
}

// take empties the buffer, and returns its text.
func (l *logBuffer) take() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := string(l.text)
	if l.dropped {
		text = "(Older lines of the log were dropped here.)\n" + text
	}
	l.text, l.dropped = nil, false
	return text
}
