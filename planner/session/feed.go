package session

import (
	"context"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
)

// Feeds carries out the statements about change feeds.
type Feeds interface {
	// ChangeFeed creates, alters or drops a feed. It returns warnings for the client.
	ChangeFeed(ctx context.Context, d *schema.FeedDef) ([]string, error)
	// DescribeFeeds returns the statement that creates each feed.
	DescribeFeeds() []schema.Description
}

// changeFeed executes a statement about a change feed. Only a superuser may do that, because a feed ignores permissions and masks.
func (k *call) changeFeed(ctx context.Context, p *planner.FeedPlan) (res exec.Result, err error) {
	if k.h.o.Feeds == nil {
		return res, cql.Invalidf("This node has no change feeds")
	}
	if user := k.c.c.User(); user != "" {
		superuser, err := k.h.o.Access.Superuser(ctx, user)
		if err != nil {
			return res, err
		}
		if !superuser {
			return res, cql.Unauthorizedf("Only superusers can create, alter or drop a change feed")
		}
	}
	res.Warnings, err = k.h.o.Feeds.ChangeFeed(ctx, &p.Def)
	return res, err
}

// describe executes DESCRIBE.
func (k *call) describe(p *planner.DescribePlan) (exec.Result, error) {
	var feeds []schema.Description
	if k.h.o.Feeds != nil {
		feeds = k.h.o.Feeds.DescribeFeeds()
	}
	return exec.Describe(k.h.o.Backend, p, feeds, k.c.current(), &k.opts, &k.out)
}
