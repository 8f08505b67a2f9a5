package bulk

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// errUnseenTimes is the error for write times and TTLs that an unload was asked for, and that CQL does not show.
func errUnseenTimes(of string) error {
	return undecidedError{fmt.Errorf("the server does not tell the write times and TTLs of %s, so a load would keep those data for ever. "+
		"--partial-times accepts that", of)}
}

// bareRows finds the rows that have only their key, in an unload with write times. CQL does not show whether such a row expires. It is taken
// for permanent as long as no value of the table has a TTL.
type bareRows struct {
	// These are positions among the columns of a page.
	clustering, regular, ttls []int
}

// newBareRows takes the columns of the table, and those of the unload. It returns nil for a table of counters, which never expire.
func newBareRows(table []remote.Column, selected []wire.ColumnSpec) (*bareRows, error) {
	if slices.ContainsFunc(table, func(c remote.Column) bool { return c.Type == "counter" }) {
		return nil, nil
	}
	// A compact table without clustering columns calls its columns static.
	hasRows := slices.ContainsFunc(table, func(c remote.Column) bool { return c.Kind == remote.Clustering })
	b := new(bareRows)
	for i, spec := range selected {
		switch at := slices.IndexFunc(table, func(c remote.Column) bool { return c.Name == spec.Name }); {
		case at < 0 && strings.HasPrefix(spec.Name, "ttl("):
			b.ttls = append(b.ttls, i)
		case at < 0:
		case table[at].Kind == remote.Clustering:
			b.clustering = append(b.clustering, i)
		case !table[at].IsKey() && (table[at].Kind != remote.Static || !hasRows):
			b.regular = append(b.regular, i)
		}
	}
	if b.regular == nil && (b.clustering != nil || b.ttls == nil) {
		return nil, errUnseenTimes("rows that have only their key")
	}
	return b, nil
}

// find reports whether a page has a row with only its key, and whether it has a value with a TTL.
func (b *bareRows) find(columns []wire.ColumnSpec, rows [][][]byte) (bare, expiring bool) {
	for _, values := range rows {
		isSet := func(i int) bool { return values[i] != nil }
		isRow := b.regular != nil && sliceutil.All(b.clustering, isSet) // else it has only the static values of a partition
		bare = bare || isRow && !slices.ContainsFunc(b.regular, isSet)
		expiring = expiring || slices.ContainsFunc(b.ttls, func(i int) bool { return hasTTL(columns[i].Type, values[i]) })
	}
	return bare, expiring
}

// hasTTL takes the result of ttl(), which is a list for a collection.
func hasTTL(t *types.Type, v []byte) bool {
	if v == nil || !t.IsCollection() {
		return v != nil
	}
	return slices.ContainsFunc(valuetext.Parts(t, v), func(ttl []byte) bool { return ttl != nil })
}
