package csvcopy

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/csvtext"
	"github.com/helenusdb/helenus/cql/client/remote"
)

// badRow is a row that was not written. It records how many times the row was sent, which is 0 if the row could not be parsed.
type badRow struct {
	*csvtext.Record
	err      error
	attempts int
}

func (b badRow) message() string {
	if b.attempts == 0 {
		return fmt.Sprintf("ParseError - %v,  given up without retries", b.err)
	}
	name, text := remote.Class(b.err)
	return fmt.Sprintf("%s - %s,  given up after %d attempts", name, text, b.attempts)
}

// rejects collects the rejected rows. It reports each bad row and writes the row unchanged to ERRFILE, so that the user can correct the
// rows and load them again.
type rejects struct {
	*plan
	unread, unsent int
	file           *os.File // nil before the first bad row
	out            *bufio.Writer
	encoder        io.WriteCloser
}

// add reports and saves the bad rows of a chunk. It returns an error if the job has had too many bad rows.
func (r *rejects) add(c *chunk) error {
	slices.SortFunc(c.bad, func(a, b badRow) int { return a.Line - b.Line })
	for from, to := 0, 0; from < len(c.bad); from = to {
		first := c.bad[from]
		message, lines := first.message(), fmt.Sprint("line ", first.Line)
		for to++; to < len(c.bad) && c.bad[to].Line == c.bad[to-1].Line+1 && c.bad[to].message() == message; to++ {
			lines = fmt.Sprintf("lines %d to %d", first.Line, c.bad[to].Line)
		}
		if first.Swallowed > 0 {
			lines = fmt.Sprintf("lines %d to %d", first.Line, first.Line+first.Swallowed)
		}
		r.Report(fmt.Errorf("Failed to import %d rows: %s (%s of %s)", to-from+first.Swallowed, message, lines, c.source.name))
	}
	for _, b := range c.bad {
		if err := r.keep(b); err != nil {
			return fmt.Errorf("Can't write the failed rows: %w", err)
		}
	}
	switch {
	case r.sendErrors >= 0 && r.unsent > r.sendErrors:
		return fmt.Errorf("Exceeded maximum number of insert errors %d", r.sendErrors)
	case r.parseErrors >= 0 && r.unread > r.parseErrors:
		return fmt.Errorf("Exceeded maximum number of parse errors %d", r.parseErrors)
	}
	return nil
}

func (r *rejects) keep(b badRow) (err error) {
	if b.attempts == 0 {
		r.unread += 1 + b.Swallowed
	} else {
		r.unsent++
	}
	if r.file == nil {
		path := r.Path(r.errFile)
		if info, err := os.Lstat(path); err == nil && info.Mode().IsRegular() {
			if err := os.Rename(path, path+time.Now().Format(".20060102_150405.000")); err != nil {
				return err
			}
		}
		if r.file, err = os.Create(path); err != nil {
			return err
		}
		r.out = bufio.NewWriter(r.file)
		r.encoder = r.encode(r.out)
	}
	raw := b.Raw
	if !strings.HasSuffix(raw, "\n") && !strings.HasSuffix(raw, "\r") {
		raw += "\n"
	}
	_, err = io.WriteString(r.encoder, raw)
	return err
}

func (r *rejects) close() error {
	if r.file == nil {
		return nil
	}
	if err := cmp.Or(r.encoder.Close(), r.out.Flush(), r.file.Close()); err != nil {
		return fmt.Errorf("Can't write the failed rows: %w", err)
	}
	r.Report(fmt.Errorf("Failed to process %d rows; failed rows written to %s", r.unread+r.unsent, r.file.Name()))
	return nil
}
