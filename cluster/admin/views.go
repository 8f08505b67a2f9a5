package admin

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
)

// ViewChecker has the method behind the admin operation that compares materialized views with their tables.
type ViewChecker interface {
	Schemer
	// CheckView compares a view with its table on all nodes, and rebuilds it if it differs.
	CheckView(ctx context.Context, view *schema.Table) (ViewOutcome, error)
}

// CheckViewsVerb calls the method of the interface ViewChecker for the named views, and for the views of the named tables.
var CheckViewsVerb = query("checkviews", logged|detached|undrained, checkViews)

// ViewOutcome is how the check of a view has ended.
type ViewOutcome string

// These are the outcomes of a check.
const (
	ViewAgrees       ViewOutcome = "agrees"
	ViewRebuilt      ViewOutcome = "rebuilt"
	ViewDiffersAgain ViewOutcome = "differs again"
)

// CheckedViews is the answer to checkviews.
type CheckedViews struct {
	Views []CheckedView `json:"views"`
}

// CheckedView describes the check of one view. It has either an outcome or an error.
type CheckedView struct {
	View    string      `json:"view"`
	Outcome ViewOutcome `json:"outcome,omitempty"`
	Error   string      `json:"error,omitempty"`
}

func checkViews(ctx context.Context, n ViewChecker, a Names) (CheckedViews, error) {
	tables, err := a.find(n.Schema(), Argument)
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

// ViewState is what a node knows about the checks of a view.
type ViewState struct {
	Keyspace string `json:"keyspace"`
	Name     string `json:"name"`
	// Agreed is when the view last agreed with its table, in Unix milliseconds, or 0.
	Agreed int64 `json:"agreed,omitempty"`
	// Differs says that a check has found a difference since then. Late says that a check has been due for over a day.
	Differs bool `json:"differs,omitempty"`
	Late    bool `json:"late,omitempty"`
	// Failure says why the node's last attempt at a check has failed, or is empty.
	Failure string `json:"failure,omitempty"`
}
