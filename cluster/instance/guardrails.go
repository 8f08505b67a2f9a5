package instance

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/pulse"
)

// This struct connects the guardrails with the node's disks and with nodetool.
type guardrails struct {
	*guardrail.Rails
	node *node.Node

	mu sync.Mutex // held during checkDisks
}

// diskInterval is the time between two checks of the disk usage.
const diskInterval = 5 * time.Second

// watchDisks calls checkDisks until ctx ends.
func (g *guardrails) watchDisks(ctx context.Context) {
	for period := diskInterval; pulse.Sleep(ctx, period) == nil; {
		g.checkDisks()
		if period = diskInterval; !g.node.HasPeers() && !g.Config().On(guardrail.DiskUsage) {
			period = pulse.RestAlone
		}
	}
}

// checkDisks measures this node's disk usage, exchanges it with the other nodes through gossip, and passes the states of all disks to the
// guardrails.
func (g *guardrails) checkDisks() {
	g.mu.Lock()
	defer g.mu.Unlock()
	own := guardrail.DiskUnknown
	if g.Config().On(guardrail.DiskUsage) {
		used, total, err := g.node.Reporter.DiskUsage()
		if err != nil {
			return // keep the last known state of the disks
		}
		own = g.LocalDisk(used, total)
	}
	g.SetDisks(g.node.Gossiper.ExchangeDisks(own))
}

// bind lets nodetool setsetting change the guardrails, and system_views.settings show them.
func (g *guardrails) bind(settings *tuning.Store) {
	for _, s := range guardrail.Settings {
		settings.BindText(s.Name, tuning.TextOwner{
			Get: func() string { return g.Config().Get(s) },
			Set: func(text string) error {
				if s.Category() == "flags" && (text == "0" || text == "1") {
					text = strconv.FormatBool(text == "1")
				}
				return g.set(context.Background(), admin.Guardrails{Settings: map[string]string{s.Name: text}})
			},
		})
	}
}

func (*guardrails) settings() map[string]string { return nil }

func (g *guardrails) values() map[string]string {
	all, c := map[string]string{}, g.Config()
	for _, s := range guardrail.Settings {
		all[s.Name] = c.Get(s)
	}
	return all
}

func (g *guardrails) verbs() []admin.Handler {
	return []admin.Handler{
		admin.GetGuardrailsConfigVerb.By(func(context.Context, admin.Nothing) (admin.Guardrails, error) {
			return admin.Guardrails{Settings: g.values()}, nil
		}),
		admin.Do(admin.SetGuardrailsConfigVerb, g.set),
	}
}

// This method changes the given guardrail settings. If any of them is invalid, it changes none.
func (g *guardrails) set(_ context.Context, a admin.Guardrails) error {
	err := g.Change(func(c *guardrail.Config) error {
		// The settings are applied in reverse alphabetical order, so that each warn threshold is set before the matching fail threshold.
		for _, name := range slices.Backward(slices.Sorted(maps.Keys(a.Settings))) {
			s, ok := guardrail.Find(name)
			if !ok {
				//lint:ignore ST1005 the text is Cassandra's
				return fmt.Errorf("Guardrail %s not found.", name)
			}
			if err := c.Set(s, a.Settings[name]); err != nil {
				return err
			}
		}
		return c.Check(g.node.Schemas.KeyspaceRF())
	})
	if err != nil {
		return operations.Argument("%v", err)
	}
	g.checkDisks()
	return nil
}
