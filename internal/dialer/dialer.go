// Package dialer opens the connections of the tools, such as nodetool, cqlsh and backups. A context can name the network to use, so that a
// test can run any tool against nodes on a network in memory, without a parameter in each function between the command and the socket.
package dialer

import (
	"context"
	"net"
	"time"
)

// Func opens a connection, as net.Dialer.DialContext does.
type Func = func(ctx context.Context, network, address string) (net.Conn, error)

type contextKey struct{}

// With returns a context whose connections are opened by dial, and not by the operating system.
func With(ctx context.Context, dial Func) context.Context {
	return context.WithValue(ctx, contextKey{}, dial)
}

// Within returns a function that connects through the network of its context, and gives up after the timeout.
func Within(timeout time.Duration) Func {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return Dial(ctx, network, address)
	}
}

// Dial connects through the network that With has put into the context, or else through the operating system.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if dial, ok := ctx.Value(contextKey{}).(Func); ok {
		return dial(ctx, network, address)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}
