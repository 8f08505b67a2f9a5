package exec

import (
	"fmt"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// maxNearest is the maximum LIMIT of a vector search. Source: CassandraRelevantProperties.SAI_VECTOR_SEARCH_MAX_TOP_K.
const maxNearest = 1000

// search validates a vector search, evaluates its query vector, and returns the consistency level to use. A vector search does not support
// paging, and reads from a single replica. Source: SelectStatement.execute.
func (s *selecting) search(warnings *[]string) (cql.Consistency, error) {
	cl := s.opts.Consistency
	switch {
	case s.limit == noLimit:
		return cl, cql.Invalidf("Top-K queries must have a limit specified and the limit must be less than the query page size")
	case s.limit > maxNearest:
		return cl, cql.Invalidf("Use of ANN OF in an ORDER BY clause requires a LIMIT that is not greater than %d. LIMIT was %d", maxNearest, s.limit)
	case cl.IsSerial():
		return cl, cql.Invalidf("Top-K queries can only be run with consistency level ONE/LOCAL_ONE. Consistency level %s was used.", cl)
	}
	if cl != cql.One && cl != cql.LocalOne && cl != cql.NodeLocal {
		low := cql.One
		if cl == cql.LocalQuorum {
			low = cql.LocalOne
		}
		*warnings = append(*warnings, fmt.Sprintf("Top-K queries can only be run with consistency level ONE / LOCAL_ONE / NODE_LOCAL. "+
			"Consistency level %s was requested. Downgrading the consistency level to %s.", cl, low))
		cl = low
	}
	if n := s.opts.PageSize; n > 0 && n < s.limit {
		*warnings = append(*warnings, fmt.Sprintf("Top-K queries do not support paging and the page size is set to %d, which is less than LIMIT %d. "+
			"The page size has been set to %[2]d to match the LIMIT.", n, s.limit))
	}
	s.pageSize = noLimit
	var err error
	s.query, err = s.plan.Nearest.Query(s.env)
	return cl, err
}

// keepNear keeps a row for sorting if it may be among the nearest to the query vector. The row's last cell holds its vector, and keepNear
// replaces that vector with its similarity to the query.
func (s *selecting) keepNear(cells [][]byte) error {
	last := len(cells) - 1
	near := s.plan.Nearest.Similarity(cells[last], s.query)
	if near == nil || s.farthest != nil && types.TFloat.Compare(near, s.farthest) <= 0 {
		return nil
	}
	cells[last] = near
	return s.keep(cells)
}
