package site

import (
	"bytes"
	"strings"
	"sync"
)

// Log collects text from several goroutines.
type Log struct {
	mu   sync.Mutex // guards text
	text bytes.Buffer
}

func (b *Log) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *Log) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// Count returns how often a text occurs.
func (b *Log) Count(text string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return bytes.Count(b.text.Bytes(), []byte(text))
}

// Tail returns the last lines.
func (b *Log) Tail(count int) string {
	lines := strings.SplitAfter(b.String(), "\n")
	return strings.Join(lines[max(len(lines)-count, 0):], "")
}
