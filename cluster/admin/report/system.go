package report

import (
	"context"
	"maps"

	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/statements"
)

// Facts supplies system tables with data from higher layers of the server. A nil function yields no rows.
type Facts struct {
	Settings map[string]string
	// Changed returns the current values of settings that can change at run time.
	Changed  func() map[string]string
	Clients  func() []system.Client
	Prepared func() []system.Prepared
	Metrics  func() system.Metrics
	Queries  func() []system.Query
	Log      func() []system.LogLine
	Access   func() system.Access
	// Statements returns the totals of the statistics by statement that the context's viewer may see.
	Statements func(context.Context) []statements.Judged
	// Errors returns the number of errors logged.
	Errors func() int64
	// Requests returns the numbers of active and completed client requests.
	Requests func() (active, completed int64)
	// LogLevels returns the level of each logger.
	LogLevels func() map[string]string
	// SetLogLevel sets the level of one logger. If "logger" and "level" are both empty, it resets all loggers.
	SetLogLevel func(logger, level string) error
}

// SystemSource returns the source of the system tables whose rows are generated on each read.
func (rep *Reporter) SystemSource() system.Source { return systemSource{rep} }

// systemSource adapts the reporter to system.Source.
type systemSource struct{ rep *Reporter }

func (s systemSource) Schema() *schema.Snapshot { return s.rep.opts.Cluster.Schema() }

func (s systemSource) Local() system.Local {
	c := s.rep.opts.Cluster.State().Cluster
	listen := s.rep.opts.Listen
	if !listen.IsValid() || listen.Addr().IsUnspecified() {
		listen = s.rep.opts.Self.Internode
	}
	bootstrapped := "COMPLETED"
	if s.rep.opts.Cluster.Joining() {
		bootstrapped = "IN_PROGRESS"
	}
	return system.Local{
		Bootstrapped: bootstrapped, Broadcast: s.rep.opts.Self.Internode, Listen: listen, RPC: s.rep.opts.Self.Native,
		ClusterName: c.Name, DataCenter: s.rep.opts.Self.DC, Rack: s.rep.opts.Self.Rack, GossipGeneration: int32(s.rep.opts.Life.Started().Unix()),
		HostID: s.rep.opts.Self.ID, Partitioner: c.Partitioner, Tokens: ringview.TokenTexts(s.rep.opts.Partitioner, s.rep.opts.Cluster.InRing()),
		SchemaVersion: s.rep.opts.Cluster.Schema().Version,
	}
}

func (s systemSource) Truncations() map[schema.UUID][]byte {
	return s.rep.opts.Events.Truncations(s.rep.opts.Cluster.Schema())
}

func (s systemSource) Peers() []system.Peer {
	st := s.rep.opts.Cluster.State()
	var out []system.Peer
	for _, x := range st.Topology.Nodes() {
		// Drivers read this list of peers. It must leave out this node, and any node that has no tokens or no address.
		if x.ID == s.rep.opts.Self.ID || len(x.Tokens) == 0 || metadata.Displaced(x) {
			continue
		}
		out = append(out, system.Peer{
			Peer: x.Internode, Native: x.Native, DataCenter: x.DC, Rack: x.Rack, HostID: x.ID, ReleaseVersion: cql.ReleaseVersion,
			SchemaVersion: s.schemaVersionOf(x.Internode, st.Snapshot), Tokens: ringview.TokenTexts(s.rep.opts.Partitioner, x),
		})
	}
	return out
}

// Settings returns the configured settings, with runtime changes applied.
func (s systemSource) Settings() map[string]string {
	all, above := map[string]string{}, s.rep.opts.Facts()
	if maps.Copy(all, above.Settings); above.Changed != nil {
		maps.Copy(all, above.Changed())
	}
	maps.Copy(all, s.rep.opts.Settings.Shown())
	return all
}

func (s systemSource) Access() system.Access          { return supplied(s.rep.opts.Facts().Access) }
func (s systemSource) Clients() []system.Client       { return supplied(s.rep.opts.Facts().Clients) }
func (s systemSource) Log() []system.LogLine          { return supplied(s.rep.opts.Facts().Log) }
func (s systemSource) Metrics() system.Metrics        { return supplied(s.rep.opts.Facts().Metrics) }
func (s systemSource) Prepared() []system.Prepared    { return supplied(s.rep.opts.Facts().Prepared) }
func (s systemSource) Queries() []system.Query        { return supplied(s.rep.opts.Facts().Queries) }
func (s systemSource) ThreadPools() []operations.Pool { return s.rep.PoolStats().Pools }

func (s systemSource) Statements(ctx context.Context) []statements.Judged {
	if judged := s.rep.opts.Facts().Statements; judged != nil {
		return judged(ctx)
	}
	return nil
}

// This function calls f, which is one of the function fields of Facts, and returns the result. If f is nil, it returns the zero value.
func supplied[T any](f func() T) (none T) {
	if f == nil {
		return none
	}
	return f()
}

func (s systemSource) Caches() map[string]operations.Cache {
	stats := s.rep.opts.Engine.Stats()
	key, row, chunk := s.rep.caches(&stats)
	return map[string]operations.Cache{"chunks": chunk, "counters": {}, "keys": key, "rows": row}
}
