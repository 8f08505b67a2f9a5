package checkup

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
)

// viewsCheck is the name of a check that appears only in a cluster that has materialized views.
const viewsCheck = "views"

// views says of each materialized view when it last agreed with its table. The views that need attention come first.
func views(c *Cluster) []operations.Finding {
	byName := map[string]operations.ViewState{}
	for _, n := range c.answered() {
		for _, v := range n.Facts.Views {
			name := v.Keyspace + "." + v.Name
			known := byName[name]
			v.Agreed, v.Failure = max(v.Agreed, known.Agreed), cmp.Or(known.Failure, v.Failure)
			v.Differs, v.Late = v.Differs || known.Differs, v.Late || known.Late
			byName[name] = v
		}
	}
	var bad, good []operations.Finding
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		v := byName[name]
		agreed := "has not been found to agree with its table yet."
		if v.Agreed > 0 {
			agreed = "last agreed with its table at " + time.UnixMilli(v.Agreed).UTC().Format(time.RFC3339) + "."
		}
		if v.Failure != "" {
			agreed += " The last attempt at a check has failed: " + v.Failure + "."
		}
		switch command := "nodetool checkviews " + v.Keyspace + " " + v.Name; {
		case v.Differs:
			bad = append(bad, unsafe("The view "+name+" differs from its table. It "+agreed, "Wait for its rebuild, or start that now.", command))
		case v.Late:
			bad = append(bad, unsafe("The check of the view "+name+" is overdue. The view "+agreed, "Check it now.", command))
		default:
			good = append(good, operations.Finding{Verdict: operations.Safe, Problem: "The view " + name + " " + agreed})
		}
	}
	return append(bad, good...)
}
