package instance

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/console"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cql/statements"
)

var errNoCQL = errors.New("this node serves no CQL clients now: it starts, stops, or waits for nodetool enablebinary")

func newConsole(cfg *config.Config, node *node.Node, t *nativeTransport) *console.Console {
	port := clientPort{address: t.address.Addr()}
	if port.onlyTLS = t.certs != nil && !t.certs.optional && t.tlsPort == 0; port.onlyTLS {
		port.onlyCertificates = cfg.ClientEncryption.RequireClientAuth == "true"
	}
	o := console.Options{
		Node: node.Reporter, Inspector: node.Inspector, Repairs: node.Repairs.Repairs, Sample: node.Sampling.Sample, Insight: &t.insight,
		Memory: t.memory, Connect: t.connect, SlowReads: t.sessions.SlowReads, Migration: t.migration.Progress, Feeds: node.Feeds.Glance,
		Estimate: admin.CompressionEstimator(node.AdminParts()),
	}
	o.Reach = func(v admin.Visitor) error {
		if !t.Running() {
			return errNoCQL
		}
		return port.admit(v)
	}
	if l, ok := t.options.Auth.(*logins); ok {
		admitted := func(ctx context.Context, role string, from netip.Addr) bool {
			_, err := l.roles.Admit(ctx, role, from)
			return err == nil
		}
		o.Superuser = func(ctx context.Context, role string, from netip.Addr) (bool, error) {
			superuser, err := l.roles.Superuser(ctx, role)
			return superuser && admitted(ctx, role, from), err
		}
		o.Viewer = func(ctx context.Context, role string, from netip.Addr) (statements.Viewer, error) {
			if role == "" || !admitted(ctx, role, from) {
				return statements.Viewer{Role: role}, nil
			}
			return l.roles.Viewer(ctx, role)
		}
	}
	return console.New(o)
}

// clientPort describes which connections the CQL port accepts, apart from any login. The web console applies the same conditions to its
// users.
type clientPort struct {
	address                   netip.Addr
	onlyTLS, onlyCertificates bool
}

// admit returns an error if a user of the web console would not be able to connect to the CQL port directly.
func (p clientPort) admit(v admin.Visitor) error {
	switch {
	case !v.From.Addr().IsLoopback() && !p.address.IsUnspecified() && (p.address.IsLoopback() || p.address != v.To.Addr()):
		return fmt.Errorf("the CQL port listens on %s alone, so the console takes no statements at %s", p.address, v.To.Addr())
	case p.onlyCertificates:
		return errors.New("CQL clients must show a certificate, so the console takes no statements")
	case p.onlyTLS && !v.Encrypted:
		return errors.New("CQL clients must use TLS, so the console takes statements only over https: set admin_encryption_options")
	}
	return nil
}
