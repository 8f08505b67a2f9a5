package csvcopy

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/client/script"
)

// files returns the input files of COPY FROM, which are given as a comma-separated list of names and glob patterns.
func (p *plan) files() (paths []string, err error) {
	// Try the whole text as one file name first, because a file name may contain a comma.
	if _, err := os.Stat(p.Path(p.File)); err == nil {
		return []string{p.Path(p.File)}, nil
	}
	for name := range strings.SplitSeq(p.File, ",") {
		name = p.Path(strings.TrimSpace(name))
		found := []string{name}
		if _, err := os.Stat(name); err != nil {
			found, _ = filepath.Glob(name) // a malformed pattern matches nothing
		}
		if len(found) == 0 {
			return nil, fmt.Errorf("Failed to import 0 rows: OSError - Can't open %s for reading: no matching file found,  given up after 1 attempts", display.Quote(name))
		}
		paths = append(paths, found...)
	}
	return paths, nil
}

// source reads the rows of one CSV file or of STDIN.
type source struct {
	*plan
	name    string
	records recordReader
	rows    int // read so far, without the empty ones
	// order[i] is the column of field i, or "" if that field must be empty. It does not change after the header has been read.
	order []string
	// headerAdvice is added to the error for a row with the wrong number of fields. It is empty unless the header suggests the cause.
	headerAdvice string
}

func (p *plan) newSource(name string, next func() (string, error)) *source {
	return &source{plan: p, name: name, order: p.columns, records: recordReader{dialect: p.dialect, next: next, limit: p.FieldLimit}}
}

func (p *plan) fileSource(f *os.File) *source {
	var r io.Reader = f
	if p.encoding != nil {
		r = p.encoding.NewDecoder().Reader(f)
	}
	return p.newSource(f.Name(), script.NewLines(r).Next)
}

// topRows limits the search for the header to this many rows at the top of a file.
const topRows = 10

// next returns the next row of data, or io.EOF.
func (s *source) next() (record, error) {
	for {
		rec, err := s.records.read()
		if err != nil {
			return rec, err
		}
		// A first line such as "sep=;" is Excel's way to name the delimiter.
		if delimiter, ok := strings.CutPrefix(strings.TrimRight(rec.raw, "\r\n"), "sep="); ok && rec.line == 1 && len(delimiter) == 1 {
			s.records.dialect = newDialect(delimiter, s.quote, s.escape)
			continue
		}
		if s.isEmpty(rec) {
			continue
		}
		if s.rows++; s.rows == 1 && s.header {
			if err := s.readHeader(rec); err != nil {
				return rec, err
			}
			continue
		}
		if rec.problem == nil {
			rec.problem = s.check(rec)
		}
		return rec, nil
	}
}

// isEmpty reports whether a row is blank. Spreadsheets leave such rows between and below the data.
func (s *source) isEmpty(rec record) bool {
	if len(s.order) == 1 {
		return strings.TrimRight(rec.raw, "\r\n") == ""
	}
	return rec.problem == nil && !slices.ContainsFunc(rec.fields, func(f string) bool { return strings.TrimSpace(f) != "" })
}

// check returns what is wrong with the shape of a row, with the likely cause.
func (s *source) check(rec record) error {
	if !utf8.ValidString(rec.raw) {
		return errors.New("The row is not UTF-8. Name the file's encoding, as in ENCODING = 'cp1252'")
	}
	if len(rec.fields) != len(s.order) || strings.Join(rec.fields[len(s.columns):], "") != "" {
		advice := cmp.Or(s.headerAdvice, s.escapeAdvice(rec.raw))
		for _, other := range usualDelimiters {
			if other != s.records.delimiter && len(s.order) > 1 && strings.Count(rec.raw, other) == len(s.order)-1 {
				advice = ". Is DELIMITER = " + display.Quote(other) + " missing?"
			}
		}
		return fmt.Errorf("Invalid row length %d should be %d%s", len(rec.fields), len(s.columns), advice)
	}
	if s.rows <= topRows && len(s.columns) > 1 && s.namesColumns(rec) {
		return errors.New("The row names the columns. HEADER = true skips a first row, and SKIPROWS more")
	}
	return nil
}
