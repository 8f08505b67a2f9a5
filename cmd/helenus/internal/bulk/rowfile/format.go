// Package rowfile reads and writes the files of helenus load and helenus unload: CSV as in RFC 4180, JSON lines and Parquet.
package rowfile

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/csvtext"
)

// The formats.
const (
	CSV     = "csv"
	JSON    = "jsonl"
	Parquet = "parquet"
)

// quotedEmpty, as Format.Null, makes each empty field null, with or without quotes.
const quotedEmpty = `""`

// Format describes a file. An empty field means the default, or what the file itself shows.
type Format struct {
	// Name is CSV, JSON or Parquet.
	Name string
	// Compression is gzip, zstd or none. Parquet compresses its pages, and the other formats the whole file.
	Compression string
	// Delimiter separates the fields of CSV, and Null is the unquoted field that means null.
	Delimiter, Null string
}

// Named returns the format, completed by what the name of a file says.
func (f Format) Named(file string) Format {
	file = strings.ToLower(file)
	if compression := map[string]string{".gz": "gzip", ".zst": "zstd", ".bz2": "bzip2"}[filepath.Ext(file)]; compression != "" {
		f.Compression, file = cmp.Or(f.Compression, compression), strings.TrimSuffix(file, filepath.Ext(file))
	}
	f.Name = cmp.Or(f.Name, map[string]string{".csv": CSV, ".tsv": CSV, ".jsonl": JSON, ".ndjson": JSON, ".json": JSON, ".parquet": Parquet}[filepath.Ext(file)])
	if filepath.Ext(file) == ".tsv" {
		f.Delimiter = cmp.Or(f.Delimiter, "\t")
	}
	return f
}

// Extension returns the ending for the name of a file.
func (f Format) Extension() string {
	if f.Name == Parquet {
		return "." + f.Name
	}
	return "." + f.Name + map[string]string{"gzip": ".gz", "zstd": ".zst"}[f.Compression]
}

// Check returns an error, in terms of the flags, if a field is invalid or would have no effect.
func (f Format) Check() error {
	switch {
	case !slices.Contains([]string{"", CSV, JSON, Parquet}, f.Name):
		return errors.New("--format takes parquet, jsonl or csv")
	case !slices.Contains([]string{"", "none", "gzip", "zstd"}, f.Compression):
		return errors.New("--compression takes gzip, zstd or none")
	case utf8.RuneCountInString(f.Delimiter) > 1 || strings.ContainsAny(f.Delimiter, "\"\r\n"):
		return errors.New("--delimiter takes one character, which is no quote or line end")
	case f.Null != quotedEmpty && strings.ContainsAny(f.Null, "\"\r\n"+cmp.Or(f.Delimiter, ",")):
		return errors.New("--null cannot have a quote, a line end or the delimiter")
	case f.Name != "" && f.Name != CSV && f.Delimiter+f.Null != "":
		return errors.New("--delimiter and --null apply only to CSV")
	}
	return nil
}

func standardDialect(delimiter string) csvtext.Dialect {
	return csvtext.NewDialect(cmp.Or(delimiter, ","), `"`, `"`)
}
