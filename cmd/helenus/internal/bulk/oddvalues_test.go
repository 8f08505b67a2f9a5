package bulk

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// oddValue is a value that differs from the usual ones of its column. In JSON it is a string, unless it is bare.
type oddValue struct {
	written string
	bare    bool
	// same is another spelling in which an unload may give the value. In a table that the user has made, it may also give "asked".
	same, asked string
	// rounded is what the column may hold after a warning, unless it is a key. twin is a usual value with which a key could merge.
	rounded, twin string
}

// family is a kind of column. Its usual values are written as an unload writes them.
type family struct {
	cqlType string
	usual   string // a format for the number of the row
	bare    bool
	odd     []oddValue
}

var families = []family{
	{"bigint", "1%02d", true, []oddValue{
		{written: "007", asked: "7", twin: "7"}, {written: "-01", asked: "-1", twin: "-1"}, {written: "+49", asked: "49", twin: "49"},
		{written: "1_000", asked: "1000", twin: "1000"}, {written: "5.0", bare: true, same: "5"}, {written: "2.5", bare: true},
		{written: "9223372036854775808", bare: true}, {written: "n/a"},
	}},
	{"double", "1%02d.5", true, []oddValue{
		{written: "9007199254740993", bare: true, rounded: "9007199254740992.0", twin: "9007199254740992.0"}, {written: "3", bare: true, same: "3.0"},
		{written: "0.12345678901234567891", bare: true, rounded: "0.12345678901234568", twin: "0.12345678901234568"},
		{written: "12E3", asked: "12000.0", twin: "12000.0"}, {written: "01.5", asked: "1.5", twin: "1.5"}, {written: "1e-400", bare: true, rounded: "0.0", twin: "0.0"},
	}},
	{"timestamp", "2024-01-01T00:00:00.0%02dZ", false, []oddValue{
		{written: "2024-05-01T00:00:00.000100Z", rounded: "2024-05-01T00:00:00.000Z", twin: "2024-05-01T00:00:00.000Z"},
		{written: "2024-07-01 10:00:00 BST", same: "2024-07-01T09:00:00.000Z"}, {written: "2024-07-01 10:00:00 EST", same: "2024-07-01T15:00:00.000Z"},
		{written: "2024-11-03 01:30:00 PST", same: "2024-11-03T09:30:00.000Z", twin: "2024-11-03T08:30:00.000Z"},
		{written: "1700000000000", bare: true, asked: "2023-11-14T22:13:20.000Z"}, {written: "2024-02-30 10:00:00"},
	}},
	{"date", "20%02d-01-31", false, []oddValue{
		{written: "1001-2-3", asked: "1001-02-03", twin: "1001-02-03"}, {written: "2024-03-01 10:00:00", same: "2024-03-01T10:00:00.000Z"}, {written: "01/02/2024"},
	}},
	{"uuid", "f47ac10b-58cc-4372-a567-0e02b2c3d4%02d", false, []oddValue{
		{written: "d41d8cd98f00b204e9800998ecf8427e", asked: "d41d8cd9-8f00-b204-e980-0998ecf8427e"}, {written: "unknown"},
	}},
	{"text", "name %d", false, []oddValue{{written: "1.10", bare: true, twin: "1.1"}, {written: `a "b", C:\d`}, {written: "null"}, {written: "=1"}}},
	{"frozen<list<bigint>>", "[1%02d]", true, []oddValue{{written: `["007"]`, bare: true, asked: "[7]"}, {written: "[1,null]", bare: true}}},
}

// oddLoad is a random load. Its rows have the columns n, c and v. The column n numbers them, and the primary key is (shop, c). Only the
// folders state the shop.
type oddLoad struct {
	*bed
	*rand.Rand
	create bool
	of     [2]family
	rows   [][2]oddValue
	// odd lists the rows that may be rejected, and replaced those that a later row overwrites at the user's wish.
	odd, replaced []int
}

const oddRows = 70

func (o *oddLoad) draw() {
	o.create, o.rows = o.IntN(3) > 0, make([][2]oddValue, oddRows)
	for column := range o.of {
		f := families[o.IntN(len(families))]
		o.of[column] = f
		for n := range o.rows {
			o.rows[n][column] = oddValue{written: fmt.Sprintf(f.usual, n), bare: f.bare}
		}
		if o.IntN(4) == 0 {
			continue
		}
		n, v := []int{1, 40, oddRows - 1}[o.IntN(3)], f.odd[o.IntN(len(f.odd))]
		o.rows[n][column], o.odd = v, append(o.odd, n)
		if v.twin != "" {
			o.rows[n-1][column].written = v.twin
		}
		if column == 0 && !o.create && v.asked == v.twin {
			o.replaced = append(o.replaced, n-1)
		}
	}
}

// writeFile writes some rows as CSV or as JSON, and returns the file's path.
func (o *oddLoad) writeFile(from, to int) string {
	var text strings.Builder
	file := fmt.Sprintf("in/shop=a/%d.jsonl", from)
	if o.IntN(2) == 0 {
		file = fmt.Sprintf("in/shop=a/%d.csv", from)
		records := [][]string{{"n", "c", "v"}}
		for n := from; n < to; n++ {
			records = append(records, []string{strconv.Itoa(n), o.rows[n][0].written, o.rows[n][1].written})
		}
		o.must(csv.NewWriter(&text).WriteAll(records))
	} else {
		spell := func(v oddValue) string {
			if v.bare {
				return v.written
			}
			return strconv.Quote(v.written)
		}
		for n := from; n < to; n++ {
			fmt.Fprintf(&text, `{"n":%d,"c":%s,"v":%s}`+"\n", n, spell(o.rows[n][0]), spell(o.rows[n][1]))
		}
	}
	o.write(file, text.String())
	return o.path(file)
}

func (o *oddLoad) loadFiles() Counts {
	l := o.load("t", "in")
	var files []string
	for from, rows := 0, oddRows/(1+o.IntN(2)); from < oddRows; from += rows {
		files = append(files, o.writeFile(from, from+rows))
	}
	l.Paths = [][]string{l.Paths, {o.path("in/shop=a")}, files}[o.IntN(3)]
	if l.Memory = 24 << 10; o.create { // the memory limits the sample to fewer than 35 rows
		l.Key = "shop, c"
	} else {
		o.run(fmt.Sprintf("CREATE TABLE k.t (shop text, n int, c %s, v %s, PRIMARY KEY (shop, c))", o.of[0].cqlType, o.of[1].cqlType))
	}
	if o.IntN(2) == 0 {
		l.Rate = 10
		o.kill("load_*.progress", func(ctx context.Context) error { _, err := l.Run(ctx); return err })
		l.Rate = 0
	}
	counts, err := l.Run(harness.Context(o.T))
	o.must(err)
	return counts
}

// check compares an unload with the files. Each row must have its values, or be an odd one that is rejected with its column's name.
func (o *oddLoad) check(counts Counts) {
	u := o.unload("t", "out.csv")
	u.KeepFormulas = true
	_, err := u.Run(harness.Context(o.T))
	o.must(err)
	records, err := csv.NewReader(strings.NewReader(o.read("out.csv"))).ReadAll()
	o.must(err)
	seen := slices.Clone(o.replaced)
	for _, r := range records[1:] { // shop, c, n, v
		n, _ := strconv.Atoi(r[2])
		seen = append(seen, n)
		for column, got := range []string{r[1], r[3]} {
			v := o.rows[n][column]
			allowed := []string{v.written, v.same}
			if !o.create {
				allowed = append(allowed, v.asked)
			}
			if column == 1 && o.said.Count("Warning: in column v") > 0 {
				allowed = append(allowed, v.rounded)
			}
			if r[0] != "a" || got == "" || !slices.Contains(allowed, got) && !o.widens(v.written, got) {
				o.T.Errorf("row %d has %q in place of %q", n, r, v.written)
			}
		}
	}
	for line := range strings.Lines(o.read("rejects")) {
		var r rejection
		o.must(json.Unmarshal([]byte(line), &r))
		number, _, _ := strings.Cut(strings.TrimPrefix(r.Row, `{"n":`), ",")
		n, _ := strconv.Atoi(number)
		if seen, counts.Rejected = append(seen, n), counts.Rejected-1; !slices.Contains(o.odd, n) || !strings.HasPrefix(r.Reason, "column ") {
			o.T.Errorf("wrongly rejected: %s", line)
		}
	}
	if slices.Sort(seen); len(slices.Compact(seen)) != oddRows || counts.Rejected != 0 {
		o.T.Errorf("only the rows %v are stored or rejected", seen)
	}
}

// widens reports whether a value has all its digits, but in the spelling of a wider type that an odd value in the sample has made necessary.
func (o *oddLoad) widens(written, got string) bool {
	spellings := []string{written + ".0", written + "T00:00:00.000Z", strings.Replace(written, "e-", "E-", 1), strings.NewReplacer("[", `["`, "]", `"]`).Replace(written)}
	return o.create && slices.Contains(o.odd, 1) && slices.Contains(spellings, got)
}

func TestOddValuesAreKeptOrRejected(t *testing.T) {
	harness.Tier2(t)
	for seed := range harness.Seeds(t, harness.ByTier(1, 12, 100)) {
		harness.Bubble(t, func(t *testing.T) {
			o := &oddLoad{bed: newBed(t, 1), Rand: harness.Rand(seed)}
			o.draw()
			if o.check(o.loadFiles()); t.Failed() {
				t.Log(o.said.String())
			}
		})
	}
}
