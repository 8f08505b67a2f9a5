package console

import (
	"context"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/insight"
	"github.com/helenusdb/helenus/cql/statements"
)

// viewer says whose statements the caller may see. With an error, that is at most its own. Values need a session even without logins.
func (k *call) viewer(ctx context.Context) (statements.Viewer, error) {
	l, err := k.session()
	if k.opts.Viewer == nil {
		return statements.Viewer{All: true, Values: err == nil, Cancels: true}, nil
	}
	if err != nil {
		return statements.Viewer{}, err
	}
	return k.opts.Viewer(ctx, l.role, l.from)
}

// past returns the history for the plots. Like the vitals it needs no login, except for the events that are not about health.
func (k *call) past(ctx context.Context, a admin.QuerySelection) (insight.Past, error) {
	v, _ := k.viewer(ctx)
	return k.opts.Insight.Past(ctx, a, v), nil
}

// asViewer answers a call whose result depends on whose statements the caller may see.
func asViewer[A, R any](ctx context.Context, k *call, f func(context.Context, A, statements.Viewer) (R, error)) (any, error) {
	v, err := k.viewer(ctx)
	if err != nil {
		return nil, err
	}
	return with(ctx, k.body, func(ctx context.Context, a A) (R, error) { return f(ctx, a, v) })
}

// cancel cancels a running statement. It needs a session even without logins, as everything does that changes something.
func (k *call) cancel(ctx context.Context) (any, error) {
	if _, err := k.session(); err != nil {
		return nil, err
	}
	return asViewer(ctx, k, k.opts.Insight.Cancel)
}
