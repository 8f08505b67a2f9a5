package nodetool

import (
	"context"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// viewOutcomes holds the words with which checkviews reports each outcome.
var viewOutcomes = map[operations.ViewOutcome]string{
	operations.ViewAgrees:       "agrees with its table",
	operations.ViewRebuilt:      "differed from its table, was rebuilt, and agrees now",
	operations.ViewDiffersAgain: "was rebuilt, and differs from its table again",
}

// checkViews implements checkviews. It fails unless each view agrees in the end.
func checkViews(ctx context.Context, c *call) error {
	var names operations.Names
	if len(c.params) > 0 {
		names.Keyspace, names.Tables = c.params[0], c.params[1:]
	}
	checked, printed, err := ask(ctx, c, admin.CheckViewsVerb, names)
	if err != nil {
		return err
	}
	if len(checked.Views) == 0 && !printed {
		c.printf("There is no materialized view to check\n")
	}
	for _, v := range checked.Views {
		text := viewOutcomes[v.Outcome]
		if v.Error != "" {
			text = "was not checked to the end: " + v.Error
		}
		if !printed {
			c.printf("%s %s\n", v.View, text)
		}
		if v.Error != "" || v.Outcome == operations.ViewDiffersAgain {
			err = exitCode(exitFailed)
		}
	}
	return err
}
