package origin

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/backoff"
)

// lostAfter is the number of looks, one each second, after which a session that has lost a node is replaced.
const lostAfter = 3

// longestRequest returns how long gocql waits for an answer.
func longestRequest(t cql.Timeouts) time.Duration {
	return max(time.Minute, max(t.Range, t.Write, t.Counter, t.CAS+t.Read)+slack)
}

func (c *Cluster) session() *gocql.Session { return c.current.Load() }

// open returns a new session. Sessions cannot share a policy.
func (c *Cluster) open(config gocql.ClusterConfig) (*gocql.Session, error) {
	config.PoolConfig.HostSelectionPolicy = gocql.TokenAwareHostPolicy(gocql.DCAwareRoundRobinPolicy(c.o.DC))
	return config.CreateSession()
}

// keep replaces the session whenever it has lost a node, and closes it when ctx ends. Nobody waits for that, because the Close of
// gocql 2.1 never returns if it meets a reconnection.
func (c *Cluster) keep(ctx context.Context, config gocql.ClusterConfig) {
	for lost := 0; backoff.Sleep(ctx, time.Second) == nil; {
		if !hasLostNode(ctx, c.session()) {
			lost = 0
		} else if lost++; lost >= lostAfter {
			fresh := config
			fresh.Hosts = slices.Concat(config.Hosts, c.Addresses()) // the first contact may be the node that is lost
			if s, err := c.open(fresh); err == nil {                 // else the next look tries again
				old := c.current.Swap(s)
				go func() {
					_ = backoff.Sleep(ctx, config.Timeout) // its requests end either way
					old.Close()
				}()
				lost = 0
			}
		}
	}
	c.session().Close()
}

// hasLostNode reports whether no node is up, or one counts as up but has no connections. gocql 2.1 leaves a node so for good if it learns that the
// node is down while it connects to it. The canceled requests are never sent.
func hasLostNode(ctx context.Context, s *gocql.Session) bool {
	ctx, cancel := context.WithCancel(ctx)
	cancel()
	hosts := s.GetHosts()
	return !slices.ContainsFunc(hosts, (*gocql.HostInfo).IsUp) || slices.ContainsFunc(hosts, func(h *gocql.HostInfo) bool {
		return h.IsUp() && !errors.Is(s.Query("").SetHostID(h.HostID()).ExecContext(ctx), context.Canceled)
	})
}
