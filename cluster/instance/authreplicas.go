package instance

import (
	"context"
	"log/slog"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin/report"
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
	limit := func() int { return cfg.AuthReplicasLimit(node.Schemas.AuthFollowsRing()) }
	for limit() > 0 && pulse.Sleep(ctx, authLook) == nil {
		// Even a schema change that changes nothing takes a timestamp, which makes the node save its clock.
		if wantedFactor(node, node.Schema(), limit()) == "" {
			continue
		}
		_, err := node.Schemas.ResizeAuth(ctx, func(s *schema.Snapshot, env *schema.Env) (schema.Result, error) {
			want := wantedFactor(node, s, limit())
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

// ringSize counts the nodes that have tokens. It returns 0 while this node is joining or leaving, because its view of the ring may then be
// outdated.
func ringSize(v report.View) (count int) {
	if v.Mode != "NORMAL" {
		return 0
	}
	for x := range v.Members {
		if len(x.Tokens) > 0 {
			count++
		}
	}
	return count
}

// wantedFactor returns the replication factor that system_auth should get, or "" if the keyspace should stay as it is.
func wantedFactor(node *node.Node, s *schema.Snapshot, limit int) string {
	now, want := s.Keyspaces.At("system_auth").Replication, strconv.Itoa(min(limit, ringSize(node.Reporter.View())))
	if want == "0" || want == now["replication_factor"] || !strings.HasSuffix(now["class"], "SimpleStrategy") {
		return ""
	}
	return want
}
