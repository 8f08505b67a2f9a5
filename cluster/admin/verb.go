package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"reflect"

	"github.com/helenusdb/helenus/cluster/operations"
)

// Each verb is declared once, together with its name, its argument type and its answer type. The declaration is in the file for the verb's
// group, such as repair.go. The server and nodetool both use that declaration.

// traits are flags that say how the server treats an admin operation (a verb).
type traits uint16

const (
	// This flag marks a verb that only reports on the node, shows no rows or keys, and changes nothing. If the node requires logins, only
	// such verbs can be called without a login.
	harmless traits = 1 << iota
	// This flag marks a verb whose calls are logged, because they change something.
	logged
	// This flag marks a verb that keeps running after its caller has disconnected.
	detached
	// This flag marks a verb that may run for as long as its caller waits. A verb that has neither this flag nor the flag "detached" is
	// cancelled after verbTime.
	lasting
	// This flag marks a verb that runs only on a node that is not drained. The verb is cancelled when a drain begins.
	undrained
	// This flag marks a verb that runs only while other nodes can see this node. Such a verb is refused while gossip is off. This flag
	// implies the flag "undrained".
	reachable
	// This flag lets nodetool --all-nodes call a verb that changes something. Such a verb must neither take a node out of service, nor
	// change the ring.
	relayed
	// This flag lets nodetool --all-nodes call a verb that changes nothing. The flag "harmless" implies it.
	relayedReport
	// This flag marks a verb that reads or rewrites whole tables. nodetool --all-nodes calls it on one group of nodes at a time.
	heavy
)

// Spec is the part of a Verb that does not depend on the Verb's type parameters.
type Spec struct {
	Name string
	// Summary is the verb's line in nodetool's help. If it is set, nodetool offers the verb as a command. The command's parameters and
	// flags then come from the verb's argument struct: from an embedded Names, and from the struct tags "param", "flag" and "help".
	Summary   string
	Arguments reflect.Type
	traits    traits
	// onNode returns the handler that runs the verb on a node. It is nil for a verb whose handler comes from Options.Extra.
	onNode func(node any) Handler
}

// Harmless reports whether the verb only reports on the node, without showing data or changing anything.
func (s *Spec) Harmless() bool { return s.traits&harmless != 0 }

// Verb is an admin operation that takes arguments of type A and answers with an R.
type Verb[A, R any] struct{ *Spec }

// Nothing is the type for a verb that takes no arguments, or returns no answer.
type Nothing struct{}

// Specs lists all verbs.
var Specs []*Spec

func declare[A, R any](name string, t traits) Verb[A, R] {
	s := &Spec{Name: name, Arguments: reflect.TypeFor[A](), traits: t}
	Specs = append(Specs, s)
	return Verb[A, R]{s}
}

// This function declares an admin operation (a verb) that is carried out by the callback f. The callback receives the node as a value of
// the interface N. If the node has the type Parts, the callback receives the element that implements N.
func query[N, A, R any](name string, t traits, f func(context.Context, N, A) (R, error)) Verb[A, R] {
	v := declare[A, R](name, t)
	v.onNode = func(node any) Handler {
		return v.By(func(ctx context.Context, a A) (r R, err error) {
			if n, ok := partOf[N](node); ok {
				return pastDrops(node, a, func() (R, error) { return f(ctx, n, a) })
			}
			return r, operations.Unsupported("this node is no %v", reflect.TypeFor[N]())
		})
	}
	return v
}

// This function declares a verb that changes something on the node and returns no answer. Each call of such a verb is logged.
func command[N, A any](name string, t traits, f func(context.Context, N, A) error) Verb[A, Nothing] {
	return query(name, t|logged, func(ctx context.Context, n N, a A) (Nothing, error) { return Nothing{}, f(ctx, n, a) })
}

// Warned is the answer of a verb that has succeeded, but may have something to tell the operator.
type Warned struct {
	Warning string `json:"warning,omitempty"`
}

// warningCommand declares a verb that changes something on the node, and answers with at most a warning. Each call is logged.
func warningCommand[N, A any](name string, t traits, f func(context.Context, N, A) (string, error)) Verb[A, Warned] {
	return query(name, t|logged, func(ctx context.Context, n N, a A) (Warned, error) {
		warning, err := f(ctx, n, a)
		return Warned{warning}, err
	})
}

// This function wraps the getter f so that it can be passed to the function "query". The getter takes only the node, and returns no error.
func reading[N, R any](f func(N) R) func(context.Context, N, Nothing) (R, error) {
	return func(_ context.Context, n N, _ Nothing) (R, error) { return f(n), nil }
}

// This method makes the verb a command of nodetool, with the given help text.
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
				return nil, operations.Argument("arguments: %v", err)
			}
			if d.More() {
				return nil, operations.Argument("arguments: more than one object")
			}
		}
		return f(ctx, a)
	}}
}

// Do returns the handler for a verb that has no answer. The handler decodes the arguments and calls f.
func Do[A any](v Verb[A, Nothing], f func(context.Context, A) error) Handler {
	return v.By(func(ctx context.Context, a A) (Nothing, error) { return Nothing{}, f(ctx, a) })
}
