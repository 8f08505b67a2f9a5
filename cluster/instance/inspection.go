package instance

import (
	"context"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/admin/report"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/internal/fair"
)

// inspection handles the admin operations that concern all nodes.
type inspection struct{ *report.Inspector }

// newInspection makes the node answer its peers' requests for nodetool checkup and vitals. From then on, peers can ask for the node's
// settings. So the caller must first register every part of the server that has settings (see the type "controls").
func newInspection(cfg *config.Config, f *Options, b *Budget, n *node.Node, listens bool, native *nativeTransport, r *recovery) inspection {
	l, _ := native.options.Auth.(*logins)
	n.Inspector.Open(report.Inspected{
		Version: f.Version, InMemory: f.Memory, MemoryLimit: b.limit, Spelling: config.Spelling,
		Recovery: r.facts, BackupAge: r.backups.Age, Answer: native.insight.Answer, Errors: native.history.Errors,
		Guards: func(facts *checkup.Facts) {
			facts.Logins, facts.Permissions, facts.OpenPort = l != nil, cfg.Authorizer == "CassandraAuthorizer", listens && !guardsPeers(cfg)
			facts.PlainTraffic = listens && !encryptsPeers(cfg)
			facts.NoZone = cfg.RackUnknown()
		},
		NoRole: func(ctx context.Context) (bool, error) {
			if l == nil {
				return false, nil
			}
			some, err := l.roles.HasRoles(ctx)
			return err == nil && !some, err
		},
		FirstPassword: func() (bool, error) {
			if l == nil || l.password == nil {
				return false, nil
			}
			if _, exists, err := l.roles.Login("cassandra"); !exists {
				return false, err
			}
			_, refusal := l.password.Login(context.Background(), []byte("\x00cassandra\x00cassandra"), fair.Party{})
			return refusal == nil, nil
		},
	})
	return inspection{n.Inspector}
}

func (in inspection) verbs() []admin.Handler {
	return []admin.Handler{
		admin.CheckupVerb.By(func(ctx context.Context, _ admin.Nothing) (operations.Checkup, error) { return in.Checkup(ctx), nil }),
		admin.VitalsVerb.By(func(ctx context.Context, _ admin.Nothing) (admin.ClusterVitals, error) { return in.Vitals(ctx), nil }),
		admin.NodeGroupsVerb.By(func(context.Context, admin.Nothing) (admin.NodeGroups, error) { return in.NodeGroups(), nil }),
	}
}
