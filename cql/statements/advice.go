package statements

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/helenusdb/helenus/cql/schema"
)

// These are the thresholds of the advice. docs/statements.md repeats them.
const (
	// A filter is wasteful if it reads so many rows for each one that it keeps, and at least so many for each call.
	wastefulRows = 500
	// manyTombstones is a number for each call. The tombstones must also outnumber the live rows.
	manyTombstones = 500
	// A partition is hot if so many pairs of samples went to it, and if it gets at least hotShare of the calls.
	hotPairs, hotShare = 20, 0.4
	manyUnprepared     = 1000
)

// Advice says what is wrong with a statement, which figures show it, and what to do.
type Advice struct {
	Problem  string `json:"problem"`
	Evidence string `json:"evidence"`
	Fix      string `json:"fix"`
	// Command is CQL or a command line, and may be empty.
	Command string `json:"command,omitempty"`
}

// String returns the advice as one line.
func (a Advice) String() string {
	return strings.TrimSpace(fmt.Sprintf("%s: %s %s %s", a.Problem, a.Evidence, a.Fix, a.Command))
}

// Judged is a row as operators see it: with percentiles in place of the histogram, and with advice.
type Judged struct {
	Row
	// Brief is the result of Info.Short, if that differs from the text.
	Brief  string   `json:"brief,omitempty"`
	P50    int64    `json:"p50_micros"`
	P95    int64    `json:"p95_micros"`
	P99    int64    `json:"p99_micros"`
	Advice []Advice `json:"advice,omitempty"`
}

// Remedy says what to do about a statement that reads far more rows than it needs. It returns the fields Fix and Command of an Advice. An
// empty fix means that no filter is to blame.
type Remedy func(*Row) (fix, command string)

// Judge adds percentiles and advice to rows.
func Judge(rows []Row, remedy Remedy) []Judged {
	all := make([]Judged, len(rows))
	for i, r := range rows {
		j := Judged{Row: r, P50: r.Times.Quantile(0.5), P95: r.Times.Quantile(0.95), P99: r.Times.Quantile(0.99)}
		if r.Kind != "" && !schema.IsSystem(r.Keyspace) {
			j.Advice = slices.Concat(r.filtering(remedy), r.tombstones(), r.largePartition(), r.hotPartition(), r.unprepared())
		}
		if short := r.Short(); short != r.Text {
			j.Brief = short
		}
		j.Times = Times{}
		all[i] = j
	}
	return all
}

func (r *Row) filtering(remedy Remedy) []Advice {
	kept, verb := r.RowsReturned, "return"
	if r.Kind == Aggregate {
		kept, verb = max(r.RowsRead-r.Discarded, 0), "use"
	}
	if r.Kind == Write || r.RowsRead < wastefulRows*max(kept, r.Calls, 1) {
		return nil
	}
	a := Advice{Problem: "Filtering scan", Evidence: fmt.Sprintf("It read %s rows to %s %s.", humanize.Comma(r.RowsRead), verb, humanize.Comma(kept))}
	if a.Fix, a.Command = remedy(r); a.Fix == "" {
		return nil
	}
	return []Advice{a}
}

func (r *Row) tombstones() []Advice {
	if r.Tombstones < manyTombstones*max(r.Calls, 1) || r.Tombstones <= r.RowsRead {
		return nil
	}
	return []Advice{{
		Problem: "Many tombstones",
		Evidence: fmt.Sprintf("A call passed %s tombstones on average, and the calls returned %s rows in all.",
			humanize.Comma(r.Tombstones/max(r.Calls, 1)), humanize.Comma(r.RowsReturned)),
		Fix: "Begin the read behind the deleted rows, or delete a whole range or partition at once.",
	}}
}

func (r *Row) largePartition() []Advice {
	if r.PartitionMiB == 0 {
		return nil
	}
	return []Advice{{
		Problem: "Large partition", Evidence: fmt.Sprintf("It read from a partition of at least %s MiB.", humanize.Comma(r.PartitionMiB)),
		Fix: "Add a column to the partition key, such as the day, so that partitions stop growing.",
	}}
}

func (r *Row) hotPartition() []Advice {
	// If one partition gets the share p of the calls, two samples both go to it with the probability p*p.
	if r.SamePairs < hotPairs || math.Sqrt(float64(r.SamePairs)/float64(r.Pairs)) < hotShare {
		return nil
	}
	return []Advice{{
		Problem:  "Hot partition",
		Evidence: fmt.Sprintf("%s of %s sampled calls went to the same partition as a random sample of the minute before.", humanize.Comma(r.SamePairs), humanize.Comma(r.Pairs)),
		Fix:      "Spread the load over more partition keys. While it lasts, this command shows the key.",
		Command:  fmt.Sprintf("nodetool toppartitions %s %s 3000", r.Keyspace, r.Table),
	}}
}

func (r *Row) unprepared() []Advice {
	if r.Unprepared < manyUnprepared || 2*r.Unprepared < r.Calls {
		return nil
	}
	return []Advice{{
		Problem: "Not prepared", Evidence: fmt.Sprintf("%s of %s calls were sent as text.", humanize.Comma(r.Unprepared), humanize.Comma(r.Calls)),
		Fix: "Prepare it once and bind its values, so that the driver can send it straight to a replica.",
	}}
}
