package oracle

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
)

// Difference is one answer that differs from Cassandra's.
type Difference struct {
	Script    string
	Line      int
	Title     string
	Want, Got []string
	Deviation *Deviation // nil: unexplained
}

// String formats a difference for people.
func (d Difference) String() string {
	return fmt.Sprintf("%s.cql:%d: %s\n  Cassandra: %s\n  here:      %s\n", d.Script, d.Line, d.Title,
		strings.Join(d.Want, "\n             "), strings.Join(d.Got, "\n             "))
}

// Compare compares the answers of a run with the recorded ones. It marks the deviations that explain a difference as
// used.
func Compare(script string, want, got []Answer, deviations []*Deviation) ([]Difference, error) {
	if len(want) < len(got) {
		return nil, fmt.Errorf("%s: the recording has %d answers for %d statements: record again", script, len(want), len(got))
	}
	var out []Difference
	for i, g := range got {
		w := want[i]
		if w.Title != g.Title {
			return out, fmt.Errorf("%s.cql:%d: the recording has %q, the script has %q: record again", script, g.Line, w.Title, g.Title)
		}
		// Joining and splitting the lines makes cells with several lines compare equal to the recorded ones.
		lines := strings.Split(strings.Join(g.Lines, "\n"), "\n")
		if same(slices.DeleteFunc(slices.Clone(w.Lines), isRepairAdvice), lines) || same(w.Lines, lines) {
			continue
		}
		d := Difference{Script: script, Line: g.Line, Title: g.Title, Want: w.Lines, Got: lines}
		for _, v := range deviations {
			if v.explains(&d) {
				v.used.Store(true)
				d.Deviation = v
				break
			}
		}
		out = append(out, d)
	}
	return out, nil
}

// isRepairAdvice reports whether a line is a warning that Helenus leaves out, because it copies the rows by itself.
func isRepairAdvice(line string) bool {
	return strings.HasPrefix(line, "warning When increasing replication factor you need to run a full")
}

var syntaxPosition = regexp.MustCompile(`^error 0x2000 line -?\d+:-?\d+`)

// same reports whether two answers are equal. Of a syntax error that names a position it compares only the position,
// because the text depends on the parser generator.
func same(want, got []string) bool {
	if slices.Equal(want, got) {
		return true
	}
	if len(want) != len(got) {
		return false
	}
	for i := range want {
		if want[i] == got[i] {
			continue
		}
		place := syntaxPosition.FindString(want[i])
		if place == "" || syntaxPosition.FindString(got[i]) != place {
			return false
		}
	}
	return true
}

// Deviation is a row of integration/oracle/deviations.md: an intended difference from Cassandra.
type Deviation struct {
	Line      int
	Scripts   string         // glob pattern for script names
	Statement *regexp.Regexp // matches the statement in its one-line form
	Cassandra *regexp.Regexp // matches a line of Cassandra's answer
	Answer    *regexp.Regexp // matches a line of Helenus's answer
	Reason    string
	used      atomic.Bool
}

// Used says whether the deviation has explained a difference since it was loaded.
func (v *Deviation) Used() bool { return v.used.Load() }

func (v *Deviation) explains(d *Difference) bool {
	if ok, _ := path.Match(v.Scripts, d.Script); !ok || !v.Statement.MatchString(d.Title) {
		return false
	}
	return slices.ContainsFunc(d.Want, v.Cassandra.MatchString) && slices.ContainsFunc(d.Got, v.Answer.MatchString)
}

// LoadDeviations reads the table in integration/oracle/deviations.md with the deviations that the recorded scripts show.
func LoadDeviations(file string) ([]*Deviation, error) {
	return LoadDeviationsUnder(file, "## Answers of the recorded scripts")
}

// LoadDeviationsUnder reads the table under the first heading that begins with heading. Its rows are `| scripts |
// statement | Cassandra | here | reason |`. The first four cells are in backquotes, and the last three of those are
// regular expressions, in which `\|` stands for a bar.
func LoadDeviationsUnder(file, heading string) ([]*Deviation, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var out []*Deviation
	under := false
	for i, line := range strings.Split(string(data), "\n") {
		if strings.HasPrefix(line, "#") {
			under = strings.HasPrefix(line, heading)
		}
		if !under || !strings.HasPrefix(line, "| `") {
			continue
		}
		v, err := parseDeviation(line)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
		v.Line = i + 1
		out = append(out, v)
	}
	return out, nil
}

func parseDeviation(line string) (*Deviation, error) {
	const bar = "\x00"
	cells := strings.Split(strings.Trim(strings.ReplaceAll(line, `\|`, bar), "| "), " | ")
	if len(cells) != 5 {
		return nil, fmt.Errorf("expected a row with 5 cells, not %d", len(cells))
	}
	for i, c := range cells {
		cells[i] = strings.ReplaceAll(strings.Trim(strings.TrimSpace(c), "`"), bar, "|")
	}
	v := &Deviation{Scripts: cells[0], Reason: cells[4]}
	for i, re := range []**regexp.Regexp{&v.Statement, &v.Cassandra, &v.Answer} {
		var err error
		if *re, err = regexp.Compile(cells[i+1]); err != nil {
			return nil, err
		}
	}
	if v.Reason == "" {
		return nil, fmt.Errorf("a deviation needs a reason")
	}
	return v, nil
}
