package csvcopy

import (
	"errors"
	"fmt"
	"io"
	"strings"
)

// dialect describes the syntax of a CSV file by three characters: the delimiter, the quote and the escape character. If quotes are escaped
// by doubling, the escape character equals the quote. Package encoding/csv cannot be used, because it supports neither an escape character
// nor a different quote character.
type dialect struct {
	delimiter, quote, escape string
	// This table marks the bytes that need special handling: the first bytes of the delimiter, the quote, the escape character and each
	// line ending.
	special *[256]bool
}

func newDialect(delimiter, quote, escape string) dialect {
	d := dialect{delimiter, quote, escape, new([256]bool)}
	for _, s := range []string{delimiter, quote, escape, "\r", "\n"} {
		if s != "" {
			d.special[s[0]] = true
		}
	}
	return d
}

// protect escapes and quotes the field at dst[from:], as Python's csv module does.
func (d *dialect) protect(dst []byte, from int) []byte {
	plain := true
	for _, c := range dst[from:] {
		plain = plain && !d.special[c]
	}
	if plain {
		return dst
	}
	field := string(dst[from:])
	needsQuotes := strings.ContainsAny(field, d.delimiter+"\r\n") || d.escape == d.quote && strings.Contains(field, d.quote)
	if d.escape != d.quote {
		field = strings.ReplaceAll(field, d.escape, d.escape+d.escape)
	}
	if field = strings.ReplaceAll(field, d.quote, d.escape+d.quote); needsQuotes {
		field = d.quote + field + d.quote
	}
	return append(dst[:from], field...)
}

// appendRow appends one CSV row of n fields, and a line ending. The callback "field" appends the text of field i.
func (d *dialect) appendRow(dst []byte, n int, field func(dst []byte, i int) []byte) []byte {
	start := len(dst)
	for i := range n {
		if i > 0 {
			dst = append(dst, d.delimiter...)
		}
		dst = d.protect(field(dst, i), len(dst))
	}
	if len(dst) == start { // write an empty quoted field, because a reader would skip an empty line
		dst = append(dst, d.quote+d.quote...)
	}
	return append(dst, "\r\n"...)
}

// record is a row of a file.
type record struct {
	line   int
	raw    string // with its line end
	fields []string
	// The field "swallowed" counts the extra lines that became part of this record because a quote was not closed. Each of those lines may
	// have been a row.
	swallowed int
	// This error says why the fields cannot be trusted. It is nil for a good record.
	problem error
}

// recordReader cuts lines into records.
type recordReader struct {
	dialect
	next  func() (string, error)
	line  int // the number of lines read
	limit int
	// The flag "spaced" says that a space after a delimiter belongs to the delimiter, and not to the next field.
	spaced bool
	spare  []string // memory for the fields of many records
}

// read returns the next record, or io.EOF.
func (r *recordReader) read() (record, error) {
	line, err := r.next()
	if err != nil {
		return record{}, err
	}
	r.line++
	if r.spaced || strings.Contains(line, r.quote) || strings.Contains(line, r.escape) {
		return r.readQuoted(line)
	}
	rest := strings.TrimRight(line, "\r\n")
	n := strings.Count(rest, r.delimiter) + 1
	if n > maxFields {
		return record{}, r.tooLarge(r.line)
	}
	if len(line) > n*longField {
		r.spare = make([]string, n)
	} else if len(r.spare) < n {
		r.spare = make([]string, max(n, sharedFields))
	}
	fields := r.spare[:n:n]
	for i := range fields {
		fields[i], rest, _ = strings.Cut(rest, r.delimiter)
	}
	if r.spare = r.spare[n:]; len(r.spare) == 0 {
		r.spare = nil // even an empty slice would keep the lines alive
	}
	return record{line: r.line, raw: line, fields: fields}, nil
}

// Records share memory for sharedFields fields, which keeps all their lines alive. So a record whose fields have more than longField bytes
// on average gets memory of its own.
const sharedFields, longField = 256, 4 << 10

// maxFields limits the fields of a record. No statement can bind that many values.
const maxFields = 1 << 16

func (r *recordReader) tooLarge(line int) error {
	return fmt.Errorf("the row in line %d has more than %d bytes or %d fields: is a quote not closed? "+
		"field_size_limit in [csv] of cqlshrc allows more bytes", line, r.limit, maxFields)
}

// readQuoted reads a record with quotes or escapes, which may span lines. Unlike Python's reader, it keeps an escape character that
// escapes nothing, and always reads a doubled quote as one quote. This lets it read files that spreadsheets have saved.
func (r *recordReader) readQuoted(rest string) (record, error) {
	rec := record{line: r.line}
	var raw, field strings.Builder
	raw.WriteString(rest)
	inQuotes, closed := false, false
	cut := func(prefix string) (found bool) {
		rest, found = strings.CutPrefix(rest, prefix)
		return found
	}
	for continued := false; ; {
		switch {
		case len(rec.fields) > maxFields || raw.Len() > r.limit:
			return record{}, r.tooLarge(rec.line)
		case rest == "" && (inQuotes || continued):
			var err error
			if rest, err = r.next(); errors.Is(err, io.EOF) {
				rec.raw, rec.problem = raw.String(), errors.New("A quote or an escape is not closed before the end of the file"+r.escapeAdvice(raw.String()))
				rec.swallowed = r.line - rec.line
				return rec, nil
			} else if err != nil {
				return record{}, err
			}
			r.line++
			raw.WriteString(rest)
			continued = false
		case !inQuotes && (rest == "" || rest[0] == '\r' || rest[0] == '\n'):
			rec.raw, rec.fields = raw.String(), append(rec.fields, field.String())
			return rec, nil
		case !inQuotes && cut(r.delimiter):
			rec.fields, closed = append(rec.fields, field.String()), false
			if field.Reset(); r.spaced {
				cut(" ")
			}
		case closed && (rest[0] == ' ' || rest[0] == '\t'): // as in cqlsh, blanks after a closing quote belong to the value
			field.WriteByte(rest[0])
			rest = rest[1:]
		case closed:
			rec.problem, closed = errors.New("Text follows a closing quote"+r.escapeAdvice(raw.String())), false
		case r.escape != r.quote && cut(r.escape):
			escaped := r.escape
			for _, s := range []string{r.escape, r.quote, r.delimiter, "\r\n", "\n", "\r"} {
				if cut(s) {
					escaped, continued = s, s[0] == '\r' || s[0] == '\n'
					break
				}
			}
			field.WriteString(escaped)
		case inQuotes && cut(r.quote):
			if inQuotes = cut(r.quote); inQuotes {
				field.WriteString(r.quote)
			}
			closed = !inQuotes
		case !inQuotes && field.Len() == 0 && cut(r.quote):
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

// escapeAdvice returns a hint for the error message about a bad row. The parameter "raw" is the row's text. There is a hint only if that
// text contains the escape character. The file then probably does not use that character for escaping.
func (d *dialect) escapeAdvice(raw string) string {
	if d.escape == d.quote || !strings.Contains(raw, d.escape) {
		return ""
	}
	return fmt.Sprintf(". If %s is no escape character in this file, add ESCAPE = '%s'", d.escape, d.quote)
}
