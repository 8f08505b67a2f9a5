package csvcopy

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/csvtext"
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
	records csvtext.Reader
	rows    int // read so far, without the empty ones
	// order[i] is the column of field i, or "" if that field must be empty. It does not change after the header has been read.
	order []string
	// headerAdvice is added to the error for a row with the wrong number of fields. It is empty unless the header suggests the cause.
	headerAdvice string
	// unescaped and foreign say that some row so far has had that field of csvtext.Record set.
	unescaped, foreign bool
	// quotesAll says that the file's writer puts each field into quotes, even null.
	quotesAll bool
}

func (p *plan) newSource(name string, next func() (string, error)) *source {
	records := csvtext.Reader{Dialect: p.Dialect, Next: next, Limit: p.FieldLimit, LimitName: "field_size_limit in [csv] of cqlshrc"}
	return &source{plan: p, name: name, order: p.columns, records: records}
}

func (p *plan) fileSource(f *os.File) *source {
	return p.newSource(f.Name(), script.NewLines(csvtext.Decode(f, p.encoding)).Next)
}

// topRows limits the search for the header to this many rows at the top of a file.
const topRows = 10

// next returns the next row of data, or io.EOF.
func (s *source) next() (csvtext.Record, error) {
	for {
		rec, err := s.records.Read()
		if err != nil {
			return rec, err
		}
		if delimiter := csvtext.NamedDelimiter(rec.Raw); delimiter != "" && rec.Line == 1 {
			s.records.Dialect = csvtext.NewDialect(delimiter, s.Quote, s.Escape)
			continue
		}
		if s.noteQuotes(&rec); s.isEmpty(rec) {
			continue
		}
		if s.rows++; s.rows == 1 && s.header {
			if err := s.readHeader(rec); err != nil {
				return rec, err
			}
			continue
		}
		if rec.Problem == nil {
			rec.Problem = s.check(rec)
		}
		if rec.Problem == nil && s.Options["escape"] == "" {
			rec.Problem = s.checkEscapes(rec)
		}
		return rec, nil
	}
}

// noteQuotes clears rec.Quoted if the file quotes all fields, so that "" is null there. A row shows that by quotes that COPY TO would not write.
func (s *source) noteQuotes(rec *csvtext.Record) {
	needless := func(field string) bool {
		return field != "" && !strings.ContainsAny(field, s.records.Delimiter+s.Quote+"\r\n")
	}
	allQuoted := rec.Quoted != nil && !slices.Contains(rec.Quoted, false)
	if s.quotesAll = allQuoted && (s.quotesAll || slices.ContainsFunc(rec.Fields, needless)); s.quotesAll {
		rec.Quoted = nil
	}
}

// checkEscapes is for a user who has not chosen the escape character. A backslash may be dropped only as long as COPY TO can have written the
// file. Once the file proves to be another program's, each row that adds to the conflict is rejected.
func (s *source) checkEscapes(rec csvtext.Record) error {
	first := rec.Unescaped && !s.unescaped
	s.unescaped, s.foreign = s.unescaped || rec.Unescaped, s.foreign || rec.Foreign
	if s.unescaped && s.foreign && (rec.Unescaped || rec.Foreign) {
		return fmt.Errorf("Some backslashes of the file look like escapes, but COPY TO has not written it. Add ESCAPE = '%s' to keep "+
			"them all, or ESCAPE = '%s' to drop the escapes", s.Quote, s.Escape)
	}
	if first {
		fmt.Fprintf(s.Stderr, "Warning: a backslash in line %d of %s is dropped as an escape character. If COPY TO has not written the rows, "+
			"add ESCAPE = '%s' or use helenus load.\n", rec.Line, s.name, s.Quote)
	}
	return nil
}

// isEmpty reports whether a row is blank. Spreadsheets leave such rows between and below the data.
func (s *source) isEmpty(rec csvtext.Record) bool {
	if len(s.order) == 1 {
		return strings.TrimRight(rec.Raw, "\r\n") == ""
	}
	return rec.IsBlank()
}

// check returns what is wrong with the shape of a row, with the likely cause.
func (s *source) check(rec csvtext.Record) error {
	if !utf8.ValidString(rec.Raw) {
		return errors.New("The row is damaged, or is not UTF-8. Name the file's encoding, as in ENCODING = 'cp1252'")
	}
	if len(rec.Fields) != len(s.order) || strings.Join(rec.Fields[len(s.columns):], "") != "" {
		advice := cmp.Or(s.headerAdvice, s.EscapeAdvice(rec.Raw))
		for _, other := range csvtext.UsualDelimiters {
			if other != s.records.Delimiter && len(s.order) > 1 && strings.Count(rec.Raw, other) == len(s.order)-1 {
				advice = ". Is DELIMITER = " + display.Quote(other) + " missing?"
			}
		}
		return fmt.Errorf("Invalid row length %d should be %d%s", len(rec.Fields), len(s.columns), advice)
	}
	if s.rows <= topRows && len(s.columns) > 1 && s.namesColumns(rec) {
		return errors.New("The row names the columns. HEADER = true skips a first row, and SKIPROWS more")
	}
	return nil
}
