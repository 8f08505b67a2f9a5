package admin

import (
	"context"
	"maps"
	"slices"
)

// Extra is a verb for a part of the server that is above the Node, such as guardrails and logins.
type Extra struct{ verb verb }

// Query returns a verb that changes nothing.
func Query[A, R any](f func(context.Context, A) (R, error)) Extra {
	return Extra{verb{call: with(func(ctx context.Context, _ Node, a A) (any, error) { return f(ctx, a) })}}
}

// Command returns a verb that changes something and has no result.
func Command[A any](f func(context.Context, A) error) Extra {
	return Extra{verb{changes: true, call: with(func(ctx context.Context, _ Node, a A) (any, error) { return nil, f(ctx, a) })}}
}

func (s *Server) verb(name string) (verb, bool) {
	if x, ok := s.opts.Extra[name]; ok {
		return x.verb, true
	}
	v, ok := verbs[name]
	return v, ok
}

func (s *Server) verbNames() []string {
	names := slices.AppendSeq(Verbs(), maps.Keys(s.opts.Extra))
	slices.Sort(names)
	return names
}

// Guardrails holds the values of guardrails by their names in cassandra.yaml.
type Guardrails struct {
	Settings map[string]string `json:"settings"`
}

// Probability is the share of requests that are traced.
type Probability struct {
	Value float64 `json:"probability"`
}
