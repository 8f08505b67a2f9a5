package csvtext

import (
	"slices"
	"strings"
)

// NamedDelimiter returns the delimiter of a line such as "sep=;", with which Excel begins a file. It returns "" for any other line.
func NamedDelimiter(line string) string {
	if delimiter, ok := strings.CutPrefix(strings.TrimRight(line, "\r\n"), "sep="); ok && len(delimiter) == 1 {
		return delimiter
	}
	return ""
}

// IsSpaced reports whether a header has a delimiter, and a space after each one.
func IsSpaced(header, delimiter string) bool {
	n := strings.Count(header, delimiter)
	return n > 0 && strings.Count(header, delimiter+" ") == n
}

// IsBlank reports whether a row has only white space and delimiters. Spreadsheets leave such rows between and below the data.
func (r *Record) IsBlank() bool {
	hasText := func(field string) bool { return strings.TrimSpace(field) != "" }
	return r.Problem == nil && !slices.Contains(r.Quoted, true) && !slices.ContainsFunc(r.Fields, hasText)
}
