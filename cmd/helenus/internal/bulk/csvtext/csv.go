// Package csvtext cuts CSV into fields and joins fields into CSV, in the dialect of cqlsh or in that of RFC 4180.
package csvtext

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Dialect describes the syntax of a CSV file by three characters: the delimiter, the quote and the escape character. If quotes are escaped
// by doubling, the escape character equals the quote. Package encoding/csv cannot be used, because it supports neither an escape character
// nor a different quote character.
type Dialect struct {
	Delimiter, Quote, Escape string
	// This table marks the bytes that need special handling: the first bytes of the delimiter, the quote, the escape character and each
	// line ending.
	special *[256]bool
}

// NewDialect returns the dialect with the given characters.
func NewDialect(delimiter, quote, escape string) Dialect {
	d := Dialect{delimiter, quote, escape, new([256]bool)}
	for _, s := range []string{delimiter, quote, escape, "\r", "\n"} {
		if s != "" {
			d.special[s[0]] = true
		}
	}
	return d
}

// Protect escapes and quotes the field at dst[from:], as Python's csv module does.
func (d *Dialect) Protect(dst []byte, from int) []byte {
	plain := true
	for _, c := range dst[from:] {
		plain = plain && !d.special[c]
	}
	if plain {
		return dst
	}
	field := string(dst[from:])
	needsQuotes := strings.ContainsAny(field, d.Delimiter+"\r\n") || d.Escape == d.Quote && strings.Contains(field, d.Quote)
	if d.Escape != d.Quote {
		field = strings.ReplaceAll(field, d.Escape, d.Escape+d.Escape)
	}
	if field = strings.ReplaceAll(field, d.Quote, d.Escape+d.Quote); needsQuotes {
		field = d.Quote + field + d.Quote
	}
	return append(dst[:from], field...)
}

// AppendRow appends one CSV row of n fields, and a line ending. The callback "field" appends the text of field i. The callback
// "isEmptyText" may be nil. It says that an empty field is not null, and so gets quotes.
func (d *Dialect) AppendRow(dst []byte, n int, field func(dst []byte, i int) []byte, isEmptyText func(i int) bool) []byte {
	start := len(dst)
	for i := range n {
		if i > 0 {
			dst = append(dst, d.Delimiter...)
		}
		from := len(dst)
		if dst = d.Protect(field(dst, i), from); len(dst) == from && isEmptyText != nil && isEmptyText(i) {
			dst = append(dst, d.Quote+d.Quote...)
		}
	}
	if len(dst) == start { // write an empty quoted field, because a reader would skip an empty line
		dst = append(dst, d.Quote+d.Quote...)
	}
	return append(dst, "\r\n"...)
}

// Record is a row of a file.
type Record struct {
	Line   int
	Raw    string // with its line end
	Fields []string
	// Swallowed counts the extra lines that became part of this record because a quote was not closed. Each of those lines may
	// have been a row.
	Swallowed int
	// This error says why the fields cannot be trusted. It is nil for a good record.
	Problem error
	// Quoted[i] says that field i was in quotes. Quoted may be nil if no field was.
	Quoted []bool
	// Unescaped says that an escape character was dropped.
	Unescaped bool
	// Foreign says that no writer that escapes would have written the record. It has an escape character where none is needed, or a
	// doubled quote.
	Foreign bool
}

// Reader cuts lines into records.
type Reader struct {
	Dialect
	Next func() (string, error)
	Line int // the number of lines read
	// Limit is the largest size of a record with quotes, in bytes. LimitName is the setting that raises it.
	Limit     int
	LimitName string
	// Spaced says that a space after a delimiter belongs to the delimiter, and not to the next field.
	Spaced bool
	spare  []string // memory for the fields of many records
	width  int      // the number of fields in the last record with quotes
}

// Read returns the next record, or io.EOF.
func (r *Reader) Read() (Record, error) {
	line, err := r.Next()
	if err != nil {
		return Record{}, err
	}
	r.Line++
	if r.Spaced || strings.Contains(line, r.Quote) || strings.Contains(line, r.Escape) {
		return r.readQuoted(line)
	}
	rest := strings.TrimRight(line, "\r\n")
	n := strings.Count(rest, r.Delimiter) + 1
	if n > maxFields {
		return Record{}, r.tooLarge(r.Line)
	}
	if len(line) > n*longField {
		r.spare = make([]string, n)
	} else if len(r.spare) < n {
		r.spare = make([]string, max(n, sharedFields))
	}
	fields := r.spare[:n:n]
	for i := range fields {
		fields[i], rest, _ = strings.Cut(rest, r.Delimiter)
	}
	if r.spare = r.spare[n:]; len(r.spare) == 0 {
		r.spare = nil // even an empty slice would keep the lines alive
	}
	return Record{Line: r.Line, Raw: line, Fields: fields}, nil
}

// Records share memory for sharedFields fields, which keeps all their lines alive. So a record whose fields have more than longField bytes
// on average gets memory of its own.
const sharedFields, longField = 256, 4 << 10

// maxFields limits the fields of a record. No statement can bind that many values.
const maxFields = 1 << 16

func (r *Reader) tooLarge(line int) error {
	return fmt.Errorf("the row in line %d has more than %d bytes or %d fields: is a quote not closed? %s allows more bytes", line, r.Limit, maxFields, r.LimitName)
}

// readQuoted reads a record with quotes or escapes, which may span lines. Unlike Python's reader, it keeps an escape character that
// escapes nothing, and always reads a doubled quote as one quote. This lets it read files that spreadsheets have saved.
func (r *Reader) readQuoted(rest string) (Record, error) {
	rec := Record{Line: r.Line, Fields: make([]string, 0, r.width), Quoted: make([]bool, 0, r.width)}
	var raw, field strings.Builder
	raw.WriteString(rest)
	inQuotes, closed := false, false
	cut := func(prefix string) (found bool) {
		rest, found = strings.CutPrefix(rest, prefix)
		return found
	}
	for continued := false; ; {
		switch {
		case len(rec.Fields) > maxFields || raw.Len() > r.Limit:
			return Record{}, r.tooLarge(rec.Line)
		case rest == "" && (inQuotes || continued):
			var err error
			if rest, err = r.Next(); errors.Is(err, io.EOF) {
				rec.Raw, rec.Problem = raw.String(), errors.New("A quote or an escape is not closed before the end of the file"+r.EscapeAdvice(raw.String()))
				rec.Swallowed = r.Line - rec.Line
				return rec, nil
			} else if err != nil {
				return Record{}, err
			}
			r.Line++
			raw.WriteString(rest)
			continued = false
		case !inQuotes && (rest == "" || rest[0] == '\r' || rest[0] == '\n'):
			rec.Raw, rec.Fields, rec.Quoted = raw.String(), append(rec.Fields, field.String()), append(rec.Quoted, closed)
			r.width = len(rec.Fields)
			return rec, nil
		case !inQuotes && cut(r.Delimiter):
			rec.Fields, rec.Quoted, closed = append(rec.Fields, field.String()), append(rec.Quoted, closed), false
			if field.Reset(); r.Spaced {
				cut(" ")
			}
		case closed && (rest[0] == ' ' || rest[0] == '\t'): // as in cqlsh, blanks after a closing quote belong to the value
			field.WriteByte(rest[0])
			rest = rest[1:]
		case closed:
			rec.Problem, closed = errors.New("Text follows a closing quote"+r.EscapeAdvice(raw.String())), false
		case r.Escape != r.Quote && cut(r.Escape):
			escaped, before := r.Escape, len(rest)
			for _, s := range []string{r.Escape, r.Quote, r.Delimiter, "\r\n", "\n", "\r"} {
				if cut(s) {
					escaped, continued, rec.Unescaped = s, s[0] == '\r' || s[0] == '\n', true
					break
				}
			}
			rec.Foreign = rec.Foreign || len(rest) == before || inQuotes && escaped != r.Escape && escaped != r.Quote
			field.WriteString(escaped)
		case inQuotes && cut(r.Quote):
			if inQuotes = cut(r.Quote); inQuotes {
				field.WriteString(r.Quote)
				rec.Foreign = true
			}
			closed = !inQuotes
		case !inQuotes && field.Len() == 0 && cut(r.Quote):
			inQuotes = true
		default:
			n := 1
			for n < len(rest) && !r.special[rest[n]] {
				n++
			}
			field.WriteString(rest[:n])
			rest = rest[n:]
		}
	}
}

// EscapeAdvice returns a hint for the error message about a bad row. The parameter "raw" is the row's text. There is a hint only if that
// text contains the escape character. The file then probably does not use that character for escaping.
func (d *Dialect) EscapeAdvice(raw string) string {
	if d.Escape == d.Quote || !strings.Contains(raw, d.Escape) {
		return ""
	}
	return fmt.Sprintf(". If %s is no escape character in this file, add ESCAPE = '%s'", d.Escape, d.Quote)
}

// WriteProtected escapes and quotes a field as Dialect.Protect does, but without a copy.
func (d *Dialect) WriteProtected(w *bufio.Writer, field []byte) {
	if bytes.ContainsAny(field, d.Delimiter+"\r\n") || d.Escape == d.Quote && bytes.Contains(field, []byte(d.Quote)) {
		w.WriteString(d.Quote)
		defer w.WriteString(d.Quote)
	}
	from := 0
	for i, c := range field {
		if d.special[c] && (bytes.HasPrefix(field[i:], []byte(d.Quote)) || bytes.HasPrefix(field[i:], []byte(d.Escape))) {
			w.Write(field[from:i])
			w.WriteString(d.Escape)
			from = i
		}
	}
	w.Write(field[from:])
}

// UsualDelimiters lists the delimiters that a reader may detect.
var UsualDelimiters = []string{",", ";", "\t", "|"}
