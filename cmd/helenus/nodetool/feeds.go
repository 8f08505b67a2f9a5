package nodetool

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
)

func feeds(ctx context.Context, c *call) error {
	return show(ctx, c, admin.FeedsVerb, admin.Nothing{}, func(all admin.Feeds) {
		if len(all.Feeds) == 0 {
			c.printf("There are no change feeds.\n")
		}
		for _, f := range all.Feeds {
			c.printf("%s\n", f.Name)
			line := func(name, value string) {
				if value != "" {
					c.printf("  %-10s: %s\n", name, value)
				}
			}
			line("Tables", strings.Join(f.Tables, ", "))
			line("Sink", cmp.Or(f.Sink, "none, a consumer pulls"))
			line("State", f.State)
			line("Reason", f.Reason)
			line("Runner", cmp.Or(f.Runner, "none"))
			line("Term", fmt.Sprint(f.Term))
			line("Lag", (time.Duration(f.LagMS) * time.Millisecond).String())
			line("Level", f.Level)
			line("Sent", fmt.Sprint(f.Sent, " messages"))
			line("Backlog", size(int64(f.Backlog))) //nolint:gosec // it is small
			if f.Scans > 0 {
				line("Scan", fmt.Sprintf("%.0f %% of %d tables", f.ScanPercent, f.Scans))
			}
			if line("Error", f.Error); f.Error == "" {
				line("Last error", f.LastError)
			}
			line("Warning", f.Warning)
			line("Unchecked", f.Unchecked)
		}
	})
}
