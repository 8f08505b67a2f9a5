package testserver

import (
	"fmt"
	"strings"
	"testing"
)

func TestLogKeepsNewestLines(t *testing.T) {
	var log logBuffer
	for i := range 3000 {
		fmt.Fprintf(&log, "line %1000d\n", i)
	}
	notice, text, _ := strings.Cut(log.take(), "\n")
	if !strings.Contains(notice, "dropped") || len(text) > maxLog || !strings.HasPrefix(text, "line") || !strings.HasSuffix(text, " 2999\n") {
		t.Errorf("the log has %d bytes after the line %q", len(text), notice)
	}
	if again := log.take(); again != "" {
		t.Errorf("%d bytes are sent twice", len(again))
	}
}

// FuzzAnswer checks that no request and no text in the log can make a client lose track of where an answer ends.
func FuzzAnswer(f *testing.F) {
	for _, request := range []string{"", "log", "stop", "kill 0", "%", "x%0Aok"} {
		f.Add(request, "one\rok\nerror two")
	}
	f.Fuzz(func(t *testing.T, request, logged string) {
		s := &server{}
		fmt.Fprint(&s.log, logged)
		lines := splitLines(s.answer(t.Context(), request+" nodes=0%0Aok")) // the last word keeps any database from starting
		for i, line := range lines {
			if last := i == len(lines)-1; last && !strings.HasPrefix(line, "error ") || !last && !strings.HasPrefix(line, "log ") {
				t.Fatalf("the answer is %q", lines)
			}
		}
	})
}
