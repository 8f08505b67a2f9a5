package statements

import (
	"context"
	"slices"
)

// Viewer is somebody who looks at the statistics. The zero value sees nothing.
type Viewer struct {
	// All is true for a superuser, and for everybody on a node without logins. Otherwise the viewer sees the statements of Role.
	All  bool   `json:"all,omitempty"`
	Role string `json:"role,omitempty"`
}

// Visible removes the rows that the viewer must not see.
func (v Viewer) Visible(rows []Row) []Row {
	return slices.DeleteFunc(rows, func(r Row) bool { return !v.All && (v.Role == "" || r.Role != v.Role) })
}

type viewerKey struct{}

// WithViewer returns the context for a read of system_views.statements.
func WithViewer(ctx context.Context, v Viewer) context.Context {
	return context.WithValue(ctx, viewerKey{}, v)
}

// ViewerOf returns the viewer that WithViewer has set.
func ViewerOf(ctx context.Context) Viewer {
	v, _ := ctx.Value(viewerKey{}).(Viewer)
	return v
}
