package report

import (
	"context"
	"encoding/json"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cluster/operations/checkup"
)

// SettingsOfOthers returns the checkup.SharedSettings of each other member that answers. It may be called before Open.
func (in *Inspector) SettingsOfOthers(ctx context.Context) []map[string]string {
	members := in.rep.opts.Cluster.Nodes()
	all := make([]map[string]string, len(members))
	var asking sync.WaitGroup
	for i, x := range members {
		if x.ID == in.rep.opts.Self.ID || !in.rep.opts.Cluster.Alive(x) {
			continue
		}
		asking.Go(func() {
			var facts checkup.Facts
			if body, err := in.ask(ctx, x, askFacts, factsTime); err == nil && json.Unmarshal(body, &facts) == nil {
				all[i] = facts.Settings
			}
		})
	}
	asking.Wait()
	return slices.DeleteFunc(all, func(settings map[string]string) bool { return settings == nil })
}
