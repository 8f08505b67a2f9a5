package rowfile

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
)

// jsonSource reads JSON objects. They are usually one to a line, but may also be indented, or be the elements of one array.
type jsonSource struct {
	*Source
	text    *bufio.Reader
	scanner valuetext.Scanner
	// line is the current line, counted from 1.
	line    int
	inArray bool
	names   []string // of the last row
	object  []byte
}

func (s *Source) openJSON(text *bufio.Reader) error {
	j := &jsonSource{Source: s, text: text, scanner: valuetext.Scanner{Limit: s.options.Limit}, line: 1}
	s.Next = j.next
	return nil
}

// skipToRow passes what stands between two rows.
func (j *jsonSource) skipToRow() error {
	for {
		switch c, err := j.text.ReadByte(); {
		case errors.Is(err, io.EOF) && j.inArray:
			return errors.New("its array of rows is not closed: is the file cut off?")
		case err != nil:
			return err
		case c == '\n':
			j.line++
		case j.line <= j.options.SkipLines, c == ' ', c == '\t', c == '\r', c == ',':
		case c == '[' && !j.inArray, c == ']' && j.inArray:
			j.inArray = !j.inArray
		default:
			return j.text.UnreadByte()
		}
	}
}

// extent finds the end of a row's text.
type extent struct {
	depth             int
	inString, escaped bool
	afterLine         bool
}

// scan returns how many bytes of b belong to the row, and whether the row ends there. A broken row ends with its line if that ends in a
// string, or if the next line begins an object. So it does not take the following rows with it.
func (e *extent) scan(b []byte) (n int, ended bool) {
	for i, c := range b {
		switch {
		case c == '\n' && (e.inString || e.depth <= 0), c == '{' && e.afterLine:
			return i, true
		case e.inString:
			e.inString, e.escaped = c != '"' || e.escaped, c == '\\' && !e.escaped
		case c == '"':
			e.inString = true
		case c == '{' || c == '[':
			e.depth++
		case c == '}' || c == ']':
			if e.depth--; e.depth == 0 {
				return i + 1, true
			}
		}
		e.afterLine = c == '\n'
	}
	return len(b), false
}

// rowText returns the text of the row that begins at the current position.
func (j *jsonSource) rowText() (string, error) {
	var e extent
	for j.object = j.object[:0]; ; {
		b, err := j.text.Peek(max(j.text.Buffered(), 1))
		if errors.Is(err, io.EOF) && e.depth > 0 {
			return "", errors.New("the file ends inside a row: is it cut off?")
		} else if err != nil && !errors.Is(err, io.EOF) {
			return "", err
		}
		n, ended := e.scan(b)
		if len(j.object)+n > j.options.Limit {
			return "", valuetext.ErrLargeRow
		}
		j.object = append(j.object, b[:n]...)
		if j.text.Discard(n); ended || len(b) == 0 {
			return string(j.object), nil
		}
	}
}

func (j *jsonSource) next() (rec Record, err error) {
	if err := j.skipToRow(); err != nil {
		return rec, err
	}
	if rec.Raw, err = j.rowText(); err != nil {
		return rec, fmt.Errorf("line %d: %w", j.line, err)
	}
	rec.Line, j.line = j.line, j.line+strings.Count(rec.Raw, "\n")
	d, problem := j.scanner.Parse(rec.Raw)
	if problem == nil && d.Kind != valuetext.Object {
		problem = errors.New("the row is not a JSON object")
	} else if problem == nil && holdsColumns(d) {
		problem = errors.New("the object holds whole columns: let pandas write it with orient='records'")
	}
	if rec.Size, rec.Problem = len(rec.Raw)+j.scanner.Size, problem; problem == nil {
		rec.Names, rec.Values = j.namesOf(d.Items), d.Items[:len(d.Items)/2]
		for i := range rec.Values {
			rec.Values[i] = d.Items[2*i+1]
		}
	}
	return j.finish(rec), nil
}

// holdsColumns reports whether an object has the form that pandas writes by default, which maps the numbers of rows to values.
func holdsColumns(d valuetext.Datum) bool {
	for pair := range slices.Chunk(d.Items, 2) {
		if column := pair[1]; column.Kind != valuetext.Object || len(column.Items) == 0 || column.Items[0].Text != "0" {
			return false
		}
	}
	return len(d.Items) > 0
}

// namesOf returns the keys among the items of an object. It returns the slice of the last row if the keys are the same.
func (j *jsonSource) namesOf(items []valuetext.Datum) []string {
	same := len(items) == 2*len(j.names)
	for i := 0; same && i < len(j.names); i++ {
		same = j.names[i] == items[2*i].Text
	}
	if !same {
		j.names = make([]string, len(items)/2)
		for i := range j.names {
			j.names[i] = items[2*i].String()
		}
	}
	return j.names
}
