package console

import (
	"context"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/insight"
	"github.com/helenusdb/helenus/cql/statements"
)

// viewer says whose statements the caller may see. With an error, that is nobody's.
func (k *call) viewer(ctx context.Context) (statements.Viewer, error) {
	if k.opts.Superuser == nil {
		return statements.Viewer{All: true}, nil
	}
	l, err := k.session()
	if err != nil {
		return statements.Viewer{}, err
	}
	return statements.Viewer{All: k.isSuperuser(ctx, l), Role: l.role}, nil
}

// past returns the history for the plots. Like the vitals it needs no login, but only a superuser gets the events that are not about health.
func (k *call) past(ctx context.Context, a admin.QuerySelection) (insight.Past, error) {
	v, _ := k.viewer(ctx)
	return k.opts.Insight.Past(ctx, a, v), nil
}

func (k *call) statements(ctx context.Context, a admin.QuerySelection) (admin.TopQueries, error) {
	v, err := k.viewer(ctx)
	if err != nil {
		return admin.TopQueries{}, err
	}
	return k.opts.Insight.TopQueries(ctx, a, v)
}
