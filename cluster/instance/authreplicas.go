package instance

import (
	"context"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/pulse"
)

// authLook is how often a node compares the replication of system_auth with the size of the ring.
const authLook = time.Second

// followRing keeps the replication factor of system_auth equal to the number of nodes, but not above the limit of the settings. It runs
// while there is such a limit. A fixed factor would not work. With a factor of three, a single node could never reach a quorum. With a
// factor of one, the loss of one volume would lose the roles.
func followRing(ctx context.Context, node *node.Node, cfg *config.Config, log *slog.Logger) {
	for cfg.AuthReplicasLimit(node.Schemas.AuthFollowsRing()) > 0 && pulse.Sleep(ctx, authLook) == nil {
		// Even a schema change that changes nothing takes a timestamp, which makes the node save its clock.
		if node.WantedAuthFactor(node.Schema()) == "" {
			continue
		}
		_, err := node.Schemas.ResizeAuth(ctx, func(s *schema.Snapshot, env *schema.Env) (schema.Result, error) {
			want := node.WantedAuthFactor(s)
			if want == "" {
				return schema.Result{NoOp: true}, nil
			}
			return schema.AlterKeyspace(s, env, schema.KeyspaceDef{Name: "system_auth", With: []schema.Property{{
				Name: "replication", IsMap: true, Keys: []string{"class", "replication_factor"}, Values: []string{"SimpleStrategy", want},
			}}})
		})
		if err != nil && ctx.Err() == nil {
			log.Warn("system_auth does not follow the ring yet", slog.String("error", err.Error()))
			_ = backoff.Sleep(ctx, 10*authLook)
		}
	}
}
