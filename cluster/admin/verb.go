package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"reflect"
)

// Each verb is declared once, in the file of its group, with its name and the types of its arguments and its answer.
// The server and nodetool both use that declaration.

// traits say how the server treats a verb.
type traits uint8

const (
	// harmless verbs tell of the node, show no rows or keys, and change nothing. All others need a login.
	harmless  traits = 1 << iota
	logged           // each call is logged, because it changes something
	detached         // a call goes on after its caller has left
	lasting          // a call may take as long as its caller waits; others that are not detached end after verbTime
	undrained        // a drained node refuses the verb, and a drain ends it
	reachable        // the same, and the verb is refused without gossip, because it needs other nodes to see this one
)

// Spec is the part of a Verb that does not depend on its types.
type Spec struct {
	Name string
	// Summary, if set, makes the verb a command of nodetool. Embedded Names and the tags param, flag and help of the
	// fields of Arguments make its command line.
	Summary   string
	Arguments reflect.Type
	traits    traits
	// onNode returns the handler for a node. It is nil for a verb that is answered above the node.
	onNode func(node any) Handler
}

// Harmless reports whether the verb only tells of the node.
func (s *Spec) Harmless() bool { return s.traits&harmless != 0 }

// Verb takes arguments of type A and answers with an R.
type Verb[A, R any] struct{ *Spec }

// Nothing is the arguments or the answer of a verb that has none.
type Nothing struct{}

// Specs lists all verbs.
var Specs []*Spec

func declare[A, R any](name string, t traits) Verb[A, R] {
	s := &Spec{Name: name, Arguments: reflect.TypeFor[A](), traits: t}
	Specs = append(Specs, s)
	return Verb[A, R]{s}
}

// query declares a verb that asks a node by the interface N.
func query[N, A, R any](name string, t traits, f func(context.Context, N, A) (R, error)) Verb[A, R] {
	v := declare[A, R](name, t)
	v.onNode = func(node any) Handler {
		return v.By(func(ctx context.Context, a A) (r R, err error) {
			if n, ok := partOf[N](node); ok {
				return pastDrops(node, a, func() (R, error) { return f(ctx, n, a) })
			}
			return r, Unsupported("this node is no %v", reflect.TypeFor[N]())
		})
	}
	return v
}

// command is query for a verb that changes something and has no answer.
func command[N, A any](name string, t traits, f func(context.Context, N, A) error) Verb[A, Nothing] {
	return query(name, t|logged, func(ctx context.Context, n N, a A) (Nothing, error) { return Nothing{}, f(ctx, n, a) })
}

// reading adapts a method that takes nothing and cannot fail.
func reading[N, R any](f func(N) R) func(context.Context, N, Nothing) (R, error) {
	return func(_ context.Context, n N, _ Nothing) (R, error) { return f(n), nil }
}

// offered sets the Summary.
func (v Verb[A, R]) offered(summary string) Verb[A, R] {
	v.Summary = summary
	return v
}

// Handler carries out a verb.
type Handler struct {
	*Spec
	call func(ctx context.Context, body []byte) (any, error)
}

// By returns the handler that decodes the arguments and calls f. Unknown fields are an error.
func (v Verb[A, R]) By(f func(context.Context, A) (R, error)) Handler {
	return Handler{v.Spec, func(ctx context.Context, body []byte) (any, error) {
		var a A
		if len(bytes.TrimSpace(body)) > 0 {
			d := json.NewDecoder(bytes.NewReader(body))
			d.DisallowUnknownFields()
			if err := d.Decode(&a); err != nil {
				return nil, Argument("arguments: %v", err)
			}
			if d.More() {
				return nil, Argument("arguments: more than one object")
			}
		}
		return f(ctx, a)
	}}
}

// Do is By for a verb without an answer.
func Do[A any](v Verb[A, Nothing], f func(context.Context, A) error) Handler {
	return v.By(func(ctx context.Context, a A) (Nothing, error) { return Nothing{}, f(ctx, a) })
}
