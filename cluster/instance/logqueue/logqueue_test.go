package logqueue

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func asText(out ...io.Writer) slog.Handler { return slog.NewTextHandler(out[0], nil) }

func TestLineIsWrittenBeforeWriteReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		if fmt.Fprintln(New(&out, asText), "last words"); out.String() != "last words\n" {
			t.Errorf("the output has %q", out.String())
		}
	})
}

func TestStalledReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const written = 50_000
		r, w := io.Pipe()
		q, began := New(w, asText), time.Now()
		for i := range written {
			fmt.Fprintf(q, "%099d\n", i)
		}
		if q.Close(); time.Since(began) != patience+closeTime {
			t.Errorf("the writer has waited for %v", time.Since(began))
		}

		go func() {
			q.Close()
			fmt.Fprintln(q, "well again")
			_ = w.Close() // it never fails
		}()
		text, err := io.ReadAll(r)
		lines := strings.Split(string(text), "\n")
		kept := len(lines) - 3
		if err != nil || len(text) > 2*maxBytes || lines[kept-1] != fmt.Sprintf("%099d", kept-1) ||
			!strings.HasSuffix(lines[kept], fmt.Sprint("lines=", written-kept)) || lines[kept+1] != "well again" {
			t.Errorf("%d bytes end with %q: %v", len(text), lines[kept-1:], err)
		}
	})
}
