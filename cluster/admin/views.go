package admin

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// ViewChecker has the method behind the admin operation that compares materialized views with their tables.
type ViewChecker interface {
	operations.Schemer
	// CheckView compares a view with its table on all nodes, and rebuilds it if it differs.
	CheckView(ctx context.Context, view *schema.Table) (operations.ViewOutcome, error)
}

// CheckViewsVerb calls the method of the interface ViewChecker for the named views, and for the views of the named tables.
var CheckViewsVerb = query("checkviews", logged|detached|undrained, checkViews)

// CheckedViews is the answer to checkviews.
type CheckedViews struct {
	Views []CheckedView `json:"views"`
}

// CheckedView describes the check of one view. It has either an outcome or an error.
type CheckedView struct {
	View    string                 `json:"view"`
	Outcome operations.ViewOutcome `json:"outcome,omitempty"`
	Error   string                 `json:"error,omitempty"`
}

func checkViews(ctx context.Context, n ViewChecker, a operations.Names) (CheckedViews, error) {
	tables, err := a.Find(n.Schema(), operations.Argument)
	var views []*schema.Table
	for _, t := range tables {
		for _, view := range append([]*schema.Table{t}, t.Views...) {
			if view.View != nil && !slices.ContainsFunc(views, func(v *schema.Table) bool { return v.ID == view.ID }) {
				views = append(views, view)
			}
		}
	}
	checked := []CheckedView{}
	for _, view := range views {
		c := CheckedView{View: view.Keyspace + "." + view.Name}
		if outcome, err := n.CheckView(ctx, view); err != nil {
			c.Error = err.Error()
		} else {
			c.Outcome = outcome
		}
		checked = append(checked, c)
	}
	return CheckedViews{checked}, err
}
