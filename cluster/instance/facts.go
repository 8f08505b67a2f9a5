package instance

import (
	"crypto/tls"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations/system"

	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/internal/latency"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner/access"
	"github.com/helenusdb/helenus/planner/session"
)

// clientFacts returns the rows of system_views.clients.
func clientFacts(clients []server.Client) []system.Client {
	var out []system.Client
	for _, c := range clients {
		if c.User == "" && c.Stage == "READY" {
			// The client has not logged in. Source: AuthenticatedUser.ANONYMOUS_USERNAME.
			c.User = "anonymous"
		}
		f := system.Client{
			Address: c.Address, Hostname: c.Address.Addr().String(), Username: c.User, Stage: strings.ToLower(c.Stage), ProtocolVersion: int32(c.Version),
			Options: c.Options, DriverName: c.Options["DRIVER_NAME"], DriverVersion: c.Options["DRIVER_VERSION"], Requests: int64(c.Requests),
			Keyspace: c.Keyspace, SSL: c.TLS.HandshakeComplete,
		}
		if f.SSL {
			f.SSLProtocol, f.SSLCipher = strings.Replace(tls.VersionName(c.TLS.Version), "TLS ", "TLSv", 1), tls.CipherSuiteName(c.TLS.CipherSuite)
		}
		out = append(out, f)
	}
	return out
}

// preparedFacts returns the rows of system.prepared_statements.
func preparedFacts(h *session.Handler) []system.Prepared {
	return sliceutil.Append(nil, h.PreparedStatements(), func(p session.PreparedStatement) system.Prepared {
		return system.Prepared{ID: p.ID[:], Keyspace: p.Keyspace, Query: p.Text}
	})
}

// metricFacts returns the rows of system_views.cql_metrics and batch_metrics.
func metricFacts(h *session.Handler) system.Metrics {
	m := h.Metrics()
	f := system.Metrics{
		PreparedCount: float64(m.PreparedCount), PreparedEvicted: float64(m.PreparedEvicted), PreparedExecuted: float64(m.PreparedExecuted),
		RegularExecuted: float64(m.RegularExecuted),
	}
	if all := m.PreparedExecuted + m.RegularExecuted; all > 0 {
		f.PreparedRatio = float64(m.PreparedExecuted) / float64(all)
	}
	for _, b := range []struct {
		kind  string
		sizes latency.Distribution
	}{{"counter", m.CounterBatches}, {"logged", m.LoggedBatches}, {"unlogged", m.UnloggedBatches}} {
		d := b.sizes
		f.Batches = append(f.Batches, system.BatchSizes{Kind: b.kind, Max: d.Max, P50: float64(d.P50), P99: float64(d.P99), P999: float64(d.P999)})
	}
	return f
}

// accessFacts returns the rows of system_views.*_cache_keys and cidr_filtering_metrics_*.
func accessFacts(roles *access.Manager, s *auth.Settings) system.Access {
	f := system.Access{Roles: roles.Cached(auth.RolesCache), Credentials: roles.Cached(auth.CredentialsCache), Permissions: roles.CachedResources()}
	if s.CheckDatacenters {
		f.Networks = f.Roles
	}
	if s.CheckCIDRs {
		stats := cidrGroups{roles}.stats()
		f.Counts, f.Latencies = stats.Counts, stats.Latencies
	}
	return f
}
