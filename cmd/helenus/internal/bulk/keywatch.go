package bulk

import (
	"fmt"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// mostWatched limits the keys that a keyWatch remembers.
const mostWatched = 1 << 17

// keyWatch finds different rows that have the same key, and so would overwrite each other in a table that a load creates. It compares the
// values as the files spell them. Once it knows mostWatched keys, it watches only a random part of all keys. That still shows a key that
// lacks a column.
type keyWatch struct {
	columns []string
	seed    maphash.Seed
	// seen holds the first row of each watched key, by the key's hash. A key is watched if its hash has none of the bits "ignored".
	seen    map[uint64]watchedRow
	ignored uint64

	// positions[i] is the position of columns[i] among "names" and the columns of the folders of "from", or -1.
	positions []int
	names     []string
	from      *input
}

type watchedRow struct {
	hash uint64
	path string
	line int
}

func newKeyWatch(columns []string) *keyWatch {
	return &keyWatch{columns: columns, seed: maphash.MakeSeed(), seen: map[uint64]watchedRow{}}
}

// check returns an error if an earlier row has the key of this one, but other values.
func (w *keyWatch) check(rec *rowfile.Record, from *input) error {
	if rec.Problem != nil {
		return nil //nolint:nilerr // the row is rejected for that problem, so it overwrites nothing
	}
	key, ok := w.keyOf(rec, from)
	if !ok || key&w.ignored != 0 {
		return nil
	}
	row := watchedRow{path: from.Path, line: rec.Line}
	for _, values := range [][]valuetext.Datum{rec.Values, from.values} {
		for _, d := range values {
			row.hash = w.mix(row.hash, d)
		}
	}
	switch first, known := w.seen[key]; {
	case known && first.hash != row.hash:
		return fmt.Errorf("line %d of %s has the key of line %d of %s, and would overwrite that row. Add a column to --key. If the later row "+
			"should win, create the table yourself, as --dry-run prints it, and leave out --create", row.line, row.path, first.line, first.path)
	case !known:
		w.seen[key] = row
	}
	if len(w.seen) > mostWatched {
		w.ignored = w.ignored<<1 | 1
		maps.DeleteFunc(w.seen, func(key uint64, _ watchedRow) bool { return key&w.ignored != 0 })
	}
	return nil
}

// keyOf returns the hash of a row's key, or false if the row lacks a part of its key.
func (w *keyWatch) keyOf(rec *rowfile.Record, from *input) (key uint64, ok bool) {
	if w.from != from || !slices.Equal(w.names, rec.Names) {
		w.from, w.names = from, rec.Names
		w.positions = sliceutil.Map(w.columns, func(column string) int {
			if i := valuetext.IndexOfName(rec.Names, column); i >= 0 {
				return i
			}
			return valuetext.IndexOfName(slices.Concat(rec.Names, from.names), column)
		})
	}
	for _, i := range w.positions {
		var d valuetext.Datum
		if i >= len(rec.Values) {
			d = from.values[i-len(rec.Values)]
		} else if i >= 0 {
			d = rec.Values[i]
		}
		if d.Kind == valuetext.Null {
			return 0, false
		}
		key = w.mix(key, d)
	}
	return key, true
}

func (w *keyWatch) mix(sum uint64, d valuetext.Datum) uint64 {
	text := d.Text
	if d.Items != nil {
		text = d.String()
	}
	return 31*sum + maphash.String(w.seed, text)
}
