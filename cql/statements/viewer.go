package statements

import (
	"context"
	"slices"
)

// Viewer is somebody who looks at the statistics. The zero value sees nothing.
type Viewer struct {
	// All is true if the viewer may see all activity. Otherwise the viewer sees the statements of Role.
	All  bool   `json:"all,omitempty"`
	Role string `json:"role,omitempty"`
	// Values is true if the viewer may see the messages of other roles' errors, which can quote values.
	Values bool `json:"values,omitempty"`
	// Cancels is true if the viewer may cancel the statements of other roles.
	Cancels bool `json:"cancels,omitempty"`
}

// Sees reports whether the viewer may see the statements of a role.
func (v Viewer) Sees(role string) bool { return v.All || v.Role != "" && v.Role == role }

// Visible removes the rows that the viewer must not see.
func (v Viewer) Visible(rows []Row) []Row {
	return slices.DeleteFunc(rows, func(r Row) bool { return !v.Sees(r.Role) })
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
