package materialized

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
)

// filtersOf returns the conditions of a view's WHERE clause.
func filtersOf(base *schema.Table, view *schema.View) (out []request.Filter) {
	for _, term := range view.Where {
		for _, f := range term.Filters {
			out = append(out, request.Filter{Column: base.ByID[f.Column], Op: request.Op(f.Op), Value: f.Value, Values: f.Values})
		}
	}
	return out
}
