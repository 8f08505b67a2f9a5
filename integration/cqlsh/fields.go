package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/integration/start"
)

// copyOptions are the options of one COPY FROM. layout is format for Go's time package.
type copyOptions struct {
	thousands, decimal, null string
	format, layout           string
	truths                   [2]string
	delimiter, quote, escape string
}

// optionSets returns options in which each value of an option meets several values of the others.
func optionSets() (list []copyOptions) {
	separators := [][2]string{{"", "."}, {",", "."}, {".", ","}, {"", ","}, {" ", ","}, {"", "."}, {"'", "."}}
	formats := [][2]string{
		{"", "2006-01-02 15:04:05.000000-0700"}, {"%d.%m.%Y", "02.01.2006"}, {"%m/%d/%y %H:%M", "01/02/06 15:04"}, {"%Y-%m-%dT%H:%M:%S%z", "2006-01-02T15:04:05-07:00"},
		{"%a %b %d %I:%M:%S %p %Z %Y", "Mon Jan 02 03:04:05 PM MST 2006"}, {"%d %B %Y %H:%M:%S.%f", "02 January 2006 15:04:05.000"}, {"%Y-%j", "2006-002"}, {"%Y-%d-%m", "2006-02-01"},
	}
	dialects := [][3]string{{",", `"`, `\`}, {";", `"`, `"`}, {"|", "~", "^"}, {",", `"`, `"`}, {"\t", `"`, `\`}}
	truths := [][2]string{{"True", "False"}, {"yes", "no"}, {"1", "0"}, {"True", "False"}}
	for i := range 24 {
		s, f, d := separators[i%len(separators)], formats[i%len(formats)], dialects[i%len(dialects)]
		list = append(list, copyOptions{s[0], s[1], []string{"", "", "NULL"}[i%3], f[0], f[1], truths[i/2%len(truths)], d[0], d[1], d[2]})
	}
	return list
}

// with returns the options as COPY takes them. cqlsh loses a whole batch for one value that it cannot bind.
func (o copyOptions) with() string {
	options := []string{"MAXBATCHSIZE = 1 AND MINBATCHSIZE = 1 AND MAXATTEMPTS = 1 AND MAXINSERTERRORS = -1 AND NUMPROCESSES = 1"}
	for _, option := range [][2]string{
		{"THOUSANDSSEP", o.thousands}, {"DECIMALSEP", o.decimal}, {"NULL", o.null}, {"DATETIMEFORMAT", o.format}, {"BOOLSTYLE", o.truths[0] + "," + o.truths[1]},
		{"DELIMITER", o.delimiter}, {"QUOTE", o.quote}, {"ESCAPE", o.escape},
	} {
		if option[1] != "" {
			options = append(options, option[0]+" = "+quoted(option[1]))
		}
	}
	return strings.Join(options, " AND ")
}

// protect returns a field as the file has it.
func (o copyOptions) protect(text string, always bool) string {
	if !always && !strings.ContainsAny(text, o.delimiter+o.quote+o.escape+"\n") {
		return text
	}
	return o.quote + strings.NewReplacer(o.escape, o.escape+o.escape, o.quote, o.escape+o.quote).Replace(text) + o.quote
}

// field is the one value of a row. Its key is its index among all fields.
type field struct {
	spelling
	column, options int
}

// drawFields returns the same fields for the same seed. Fewer fields are the first of more.
func drawFields(count int, seed uint64) (list []field) {
	r, sets := rand.New(rand.NewPCG(seed, 37)), optionSets()
	for i := range count {
		column, options := i%len(fieldTypes), r.IntN(len(sets))
		f := field{speller{r, sets[options]}.field(fieldTypes[column]), column, options}
		isText := fieldTypes[column].kind == "text" || fieldTypes[column].kind == "ascii"
		if f.text == "" && isAlwaysQuoted(i) && isText && sets[options].null == "" {
			f.meant, f.listed = "''", []string{quotedEmpty}
		}
		list = append(list, f)
	}
	return list
}

// isAlwaysQuoted reports whether the field with the given key gets quotes even if it needs none.
func isAlwaysQuoted(key int) bool { return key%2 == 0 }

// stored is what a table has for a field: the value's bytes in hex, or one of these words.
type stored = string

const refused, null stored = "refused", "null"

// fieldTables makes tables with a column for each type, and reads them.
type fieldTables struct {
	conn    *client.Conn
	address string
	fields  []field
}

func newFieldTables(address string, fields []field) (*fieldTables, error) {
	conn, err := client.Dial(context.Background(), address, client.Options{Version: cql.V4})
	if err != nil {
		return nil, err
	}
	statements := []string{"CREATE KEYSPACE fields WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", createAddress}
	for _, table := range []string{"ours", "theirs", "meant"} {
		columns := []string{"k int PRIMARY KEY"}
		for i, t := range fieldTypes {
			columns = append(columns, fmt.Sprintf("c%02d %s", i, strings.Replace(t.String(), "frozen<address>", "address", 1)))
		}
		statements = append(statements, "CREATE TABLE fields."+table+" ("+strings.ReplaceAll(strings.Join(columns, ", "), "address", "frozen<address>")+")")
	}
	for _, text := range statements {
		if _, err := conn.Query(text); err != nil {
			conn.Close()
			return nil, fmt.Errorf("%s: %w", text, err)
		}
	}
	return &fieldTables{conn, address, fields}, nil
}

// load lets a shell copy all fields into a table, with one file for each set of options, and returns what it has stored.
func (ft *fieldTables) load(s shell, table string) ([]stored, error) {
	dir, err := os.MkdirTemp("", "cqlsh")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	sets := optionSets()
	files := make([][]byte, len(sets))
	for key, f := range ft.fields {
		o := sets[f.options]
		row := slices.Repeat([]string{o.null}, 1+len(fieldTypes))
		row[0], row[1+f.column] = fmt.Sprint(key), o.protect(f.text, isAlwaysQuoted(key))
		files[f.options] = append(files[f.options], strings.Join(row, o.delimiter)+"\n"...)
	}
	var script strings.Builder
	for i, o := range sets {
		fmt.Fprintf(&script, "COPY fields.%s FROM '%d.csv' WITH %s;\n", table, i, o.with())
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".csv")), files[i], 0o600); err != nil {
			return nil, err
		}
	}
	cmd := s.command(dir, ft.address, "--request-timeout=120", "--connect-timeout=60")
	cmd.Stdin = strings.NewReader(script.String())
	if out, _ := cmd.CombinedOutput(); bytes.Count(out, []byte(" rows imported from 1 files")) != len(sets) { // the exit code tells of refused rows
		return nil, fmt.Errorf("%s has not run each COPY: %s", s, out[max(0, len(out)-2000):])
	}
	all := make([]stored, len(ft.fields))
	for key := range all {
		if all[key], err = ft.read(table, key); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (ft *fieldTables) read(table string, key int) (stored, error) {
	res, err := ft.conn.Query(fmt.Sprintf("SELECT c%02d FROM fields.%s WHERE k = %d", ft.fields[key].column, table, key))
	switch {
	case err != nil || len(res.Rows) == 0:
		return refused, err
	case res.Rows[0][0] == nil:
		return null, nil
	}
	return fmt.Sprintf("0x%x", res.Rows[0][0]), nil
}

// meant returns the value of a field's literal, which the server has read.
func (ft *fieldTables) meant(key int) (stored, error) {
	f := ft.fields[key]
	if f.meant == "" {
		return refused, nil
	}
	if _, err := ft.conn.Query(fmt.Sprintf("INSERT INTO fields.meant (k, c%02d) VALUES (%d, %s)", f.column, key, f.meant)); err != nil {
		return "", fmt.Errorf("%s: %w", f.meant, err)
	}
	return ft.read("meant", key)
}

// judge compares what the shells have stored. They may differ only by a row of the shell's DESIGN.md, and ours must then have the value
// that was meant. It returns how many fields had each outcome.
func (ft *fieldTables) judge(ours, theirs []stored) (outcomes map[string]int, err error) {
	manual, err := os.ReadFile(filepath.Join(start.Root(), "cmd", "helenus", "internal", "cqlsh", "DESIGN.md"))
	if err != nil {
		return nil, err
	}
	outcomes = map[string]int{}
	var wrong []error
	for key, f := range ft.fields {
		if ours[key] == theirs[key] {
			outcomes[map[bool]string{true: "both refuse", false: "both store the same"}[ours[key] == refused]]++
			continue
		}
		meant, err := ft.meant(key)
		inManual := f.listed != nil && !slices.ContainsFunc(f.listed, func(row string) bool { return !bytes.Contains(manual, []byte("| "+row+" |")) })
		switch {
		case err != nil || ours[key] != meant || !inManual:
			o := optionSets()[f.options]
			wrong = append(wrong, errors.Join(err, fmt.Errorf("%s %q with %q %q %q %q: %s, in cqlsh %s, meant %s, rows of the manual %q",
				fieldTypes[f.column], f.text, o.thousands, o.decimal, o.null, o.format, ours[key], theirs[key], meant, f.listed)))
		case theirs[key] == refused:
			outcomes["listed: cqlsh refuses, and we store what is meant"]++
		case ours[key] == refused:
			outcomes["listed: cqlsh guesses, and we refuse"]++
		default:
			outcomes["listed: cqlsh stores another value than is meant"]++
		}
	}
	outcomes["wrong"] = len(wrong)
	return outcomes, errors.Join(wrong...)
}

// The sample of the quick test is the first fields of this seed.
const sampleSeed, sampleSize = 1, 2000

func fieldsRecording() string { return filepath.Join(filepath.Dir(recording()), "fields.txt") }

// fingerprint tells whether a recording is of these fields.
func fingerprint(fields []field) string {
	sum := sha256.New()
	for _, f := range fields {
		fmt.Fprintf(sum, "%s %q %s\n", fieldTypes[f.column], f.text, optionSets()[f.options].with())
	}
	return fmt.Sprintf("%.8x", sum.Sum(nil))
}

// compareFields loads generated fields with both shells into one Helenus, and records the real one's sample anew.
func compareFields(ours, theirs shell, count int, seed uint64) (err error) {
	node, err := start.Helenus()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, node.Stop()) }()
	ft, err := newFieldTables(node.Address, drawFields(count, seed))
	if err != nil {
		return err
	}
	defer ft.conn.Close()
	want, err := ft.load(theirs, "theirs")
	if err != nil {
		return err
	}
	if seed == sampleSeed && count >= sampleSize {
		text := fingerprint(ft.fields[:sampleSize]) + "\n" + strings.Join(want[:sampleSize], "\n") + "\n"
		if err := os.WriteFile(fieldsRecording(), []byte(text), 0o644); err != nil {
			return err
		}
	}
	got, err := ft.load(ours, "ours")
	if err != nil {
		return err
	}
	outcomes, err := ft.judge(got, want)
	for _, outcome := range slices.Sorted(maps.Keys(outcomes)) {
		fmt.Printf("%6d %s\n", outcomes[outcome], outcome)
	}
	return err
}
