package csvcopy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/csvtext"
	"github.com/helenusdb/helenus/cql/client/script"
)

// columnNamed returns the column that a field of a header names, or "".
func (s *source) columnNamed(field string) string {
	if field = strings.TrimSpace(field); slices.Contains(s.columns, field) {
		return field
	}
	if i := slices.IndexFunc(s.columns, func(c string) bool { return strings.EqualFold(c, field) }); i >= 0 {
		return s.columns[i]
	}
	return ""
}

// namesColumns reports whether a row has the name of every column.
func (s *source) namesColumns(rec csvtext.Record) bool {
	return !slices.ContainsFunc(s.columns, func(c string) bool {
		return !slices.ContainsFunc(rec.Fields, func(f string) bool { return s.columnNamed(f) == c })
	})
}

// learnDialect detects the file's delimiter, unless the option DELIMITER is given: it picks the delimiter that splits the header into the
// names of all columns. It also detects whether a space follows each delimiter. It returns the header as parsed with these findings.
func (s *source) learnDialect(header csvtext.Record) csvtext.Record {
	delimiters := []string{s.records.Delimiter}
	if _, given := s.Options["delimiter"]; !given {
		delimiters = append(delimiters, csvtext.UsualDelimiters...)
	}
	for _, delimiter := range delimiters {
		r := csvtext.Reader{Dialect: csvtext.NewDialect(delimiter, s.Quote, s.Escape), Next: script.NewLines(strings.NewReader(header.Raw)).Next, Limit: s.FieldLimit}
		r.Spaced = csvtext.IsSpaced(header.Raw, delimiter)
		if rec, err := r.Read(); err == nil && rec.Problem == nil && len(s.columns) > 1 && s.namesColumns(rec) {
			s.records.Dialect, s.records.Spaced = r.Dialect, r.Spaced
			return rec
		}
	}
	return header
}

// readHeader takes the order of the columns from the header, unless the statement lists the columns. Cassandra's cqlsh ignores the header,
// and so fills the wrong columns if the order differs.
func (s *source) readHeader(rec csvtext.Record) error {
	if rec = s.learnDialect(rec); rec.Problem != nil {
		return fmt.Errorf("line %d: %w", rec.Line, rec.Problem)
	}
	n := len(s.columns)
	if len(rec.Fields) < n || strings.Join(rec.Fields[n:], "") != "" {
		if len(rec.Fields) > 1 {
			s.headerAdvice = ". List the file's columns behind the table's name, and those to leave out also in SKIPCOLS"
		}
		return nil
	}
	named, moved := make([]string, n), ""
	for i := range named {
		if named[i] = s.columnNamed(rec.Fields[i]); named[i] != "" && named[i] != s.columns[i] {
			moved = named[i]
		}
	}
	if s.Columns == nil && moved != "" {
		if !s.namesColumns(rec) {
			return fmt.Errorf("its header has %s in another place than the table, and does not name all columns: list them behind the table's name", moved)
		}
		fmt.Fprintf(s.messages, "The header of %s orders the columns as [%s].\n", s.name, strings.Join(named, ", "))
		s.order = named
	}
	s.order = append(slices.Clone(s.order), rec.Fields[n:]...)
	return nil
}
