package cqlsh

import (
	"cmp"
	"context"
	"fmt"
	"math/big"
	"net"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
)

func (sh *shell) show(ctx context.Context, c call) error {
	switch what := c.OneOf("VERSION", "HOST", "SESSION", "REPLICAS"); {
	case what == "VERSION" && c.Done():
		sh.showVersion()
		return nil
	case what == "HOST" && c.Done():
		sh.showHost()
		return nil
	case what == "SESSION":
		if id, ok := types.ParseUUID(c.Joined()); ok && c.Done() {
			return sh.showSession(ctx, id[:])
		}
	case what == "REPLICAS":
		token, ok := new(big.Int).SetString(c.Joined(), 10)
		if keyspace, _ := c.Name(); ok && c.Done() {
			return sh.showReplicas(ctx, token, cmp.Or(keyspace, sh.session.Keyspace()))
		}
	}
	return errImproper
}

func (sh *shell) showHost() {
	s := sh.session
	fmt.Fprintf(sh.out, "Connected to %s at %s:%s\n", sh.resultFormat().Paint(display.Blue, s.Server.Cluster), s.Target.Host, s.Target.Port)
}

func (sh *shell) showVersion() {
	s := sh.session
	fmt.Fprintf(sh.out, "[cqlsh %s | Cassandra %s | CQL spec %s | Native protocol v%d]\n", version, s.Server.Release, s.Server.CQL, s.Target.Client.Version)
}

// showReplicas prints the replicas of a token, after asking the server for the token ranges of the keyspace. For a keyspace that does not
// exist it prints an empty list.
func (sh *shell) showReplicas(ctx context.Context, token *big.Int, keyspace string) error {
	var ranges []ownedRange
	if keyspace != "" {
		defer sh.session.Restore(sh.session.Keyspace())
		_, err := sh.session.Lookup(ctx, "USE "+cql.QuoteIdent(keyspace))
		if !remote.Refused(err, cql.CodeInvalid) {
			res, failure := sh.session.Execute(ctx, "DESCRIBE CLUSTER", wire.QueryParams{Consistency: cql.LocalOne}, 0)
			if err = cmp.Or(err, failure); err != nil {
				return sh.session.Explain(err)
			}
			ranges = ownership(res)
		}
	}
	// Sort the ranges by their end tokens. The first range is the one that wraps around the ring, so it also owns the tokens above the
	// highest end.
	end := func(r ownedRange) *big.Int {
		n, _ := new(big.Int).SetString(r.end, 10)
		return cmp.Or(n, new(big.Int))
	}
	slices.SortFunc(ranges, func(a, b ownedRange) int { return end(a).Cmp(end(b)) })
	var hosts []string
	if len(ranges) > 0 {
		for _, replica := range ranges[max(0, slices.IndexFunc(ranges, func(r ownedRange) bool { return end(r).Cmp(token) >= 0 }))].replicas {
			replica = replica[strings.IndexByte(replica, '/')+1:]
			host, _, _ := net.SplitHostPort(replica)
			hosts = append(hosts, display.Quote(cmp.Or(host, replica)))
		}
	}
	fmt.Fprintf(sh.out, "[%s]\n", strings.Join(hosts, ", "))
	return nil
}
