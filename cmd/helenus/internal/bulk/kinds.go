package bulk

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
)

// The kinds of changes among which a revert chooses.
const (
	Deletions  = "deletions"
	Insertions = "insertions"
	Updates    = "updates"
)

// otherTimes is the key under which a running diff counts the rows that --between leaves out.
const otherTimes = "other times"

// AllKinds lists the kinds of changes.
var AllKinds = []string{Deletions, Insertions, Updates}

// These changes update the static values of a partition, but count as a part of its deletion or its insertion.
const (
	staticDeleted  = "delete static"
	staticInserted = "insert static"
)

// kindsOfChanges has the kind for each word in the field "(change)" of a line.
var kindsOfChanges = map[string]string{deleted: Deletions, staticDeleted: Deletions, inserted: Insertions, staticInserted: Insertions, updated: Updates}

// kindOfLine returns the kind of a line of a change file, or "" if it is no such line.
func kindOfLine(rec *rowfile.Record) string {
	i := slices.Index(rec.Names, kindField)
	if i < 0 {
		return ""
	}
	return kindsOfChanges[rec.Values[i].Text]
}

// Kinds counts changes by their kind.
type Kinds map[string]int64

// String lists the counts.
func (k Kinds) String() string {
	var counts []string
	for _, kind := range AllKinds {
		if k[kind] > 0 {
			counts = append(counts, fmt.Sprint(k[kind], " ", kind))
		}
	}
	return strings.Join(counts, ", ")
}
