// Package redact keeps users' data out of the server's log while a node encrypts its files. The log is not encrypted, and some warnings
// quote a row key or a statement. Their authors log them with the context that Quoting returns, and Hide replaces them.
package redact

import (
	"context"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"sync"
)

type insteadKey struct{}

// Quoting returns the context for a log record whose message or attributes may quote users' data. The parameter "instead" is a message
// that quotes nothing.
func Quoting(instead string) context.Context {
	return context.WithValue(context.Background(), insteadKey{}, instead)
}

// harmless lists the attributes that a quoting record keeps.
var harmless = []string{"keyspace", "table", "kind", "sampler", "count", "took_ms", "rows", "consistency", "client", "not_logged"}

// Hide wraps a log handler. While the callback "hiding" returns true, a record that was logged with Quoting gets its other message, and
// loses the attributes that may quote users' data.
func Hide(h slog.Handler, hiding func() bool) slog.Handler {
	return hider{h, hiding, "hidden by encryption_at_rest"}
}

// Always is Hide for a handler that must never see users' data.
func Always(h slog.Handler) slog.Handler { return hider{h, func() bool { return true }, "hidden"} }

type hider struct {
	slog.Handler
	hiding func() bool
	note   string
}

// Handle implements slog.Handler.
func (h hider) Handle(ctx context.Context, r slog.Record) error {
	instead, quoting := ctx.Value(insteadKey{}).(string)
	if !quoting || !h.hiding() {
		return h.Handler.Handle(ctx, r)
	}
	hidden := slog.NewRecord(r.Time, r.Level, instead, r.PC)
	r.Attrs(func(a slog.Attr) bool {
		if slices.Contains(harmless, a.Key) {
			hidden.AddAttrs(a)
		}
		return true
	})
	hidden.AddAttrs(slog.String("details", h.note))
	return h.Handler.Handle(ctx, hidden)
}

// WithAttrs implements slog.Handler.
func (h hider) WithAttrs(attrs []slog.Attr) slog.Handler {
	return hider{h.Handler.WithAttrs(attrs), h.hiding, h.note}
}

// WithGroup implements slog.Handler.
func (h hider) WithGroup(name string) slog.Handler {
	return hider{h.Handler.WithGroup(name), h.hiding, h.note}
}

// Foreign prepares the text of another program for an error message. That text may hold a token, so the operator may see it, but it must
// never be exported. Foreign puts it in quotes, which makes WithoutValues remove it, even after the error has crossed the network as a text.
func Foreign(text string) string { return `"` + text + `"` }

// Hidden stands for a text that was removed.
const Hidden = "(hidden)"

// valuePattern matches everything from the first opening quote on, a blob, and a URL, which may hold a login.
var valuePattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?s)(\B'|").*|\b0x[0-9a-fA-F]+|\w+://[^\s"]+`) })

// WithoutValues removes the texts of other programs, and what looks like a value, from a message that may leave the operator's hands.
func WithoutValues(text string) string {
	if !strings.ContainsAny(text, `'"`) && !strings.Contains(text, "0x") && !strings.Contains(text, "://") {
		return text
	}
	return valuePattern().ReplaceAllString(text, Hidden)
}
