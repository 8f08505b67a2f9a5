package cql

import (
	"context"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
)

// TableGuard limits a client's writes to one table, until that table is truncated or dropped. A client needs it if it writes with
// timestamps of the past, because such a write would bring back a part of a removed row.
type TableGuard struct {
	Table [16]byte
	// Since is the time after which a TRUNCATE or DROP counts, in Unix milliseconds.
	Since int64
}

// String returns the text that ParseTableGuard reads.
func (g TableGuard) String() string { return fmt.Sprintf("%x:%d", g.Table, g.Since) }

// ParseTableGuard reads a table's id in hexadecimal digits, a colon, and a time.
func ParseTableGuard(text string) (*TableGuard, error) {
	var g TableGuard
	digits, since, _ := strings.Cut(text, ":")
	id, err := hex.DecodeString(digits)
	if err == nil {
		g.Since, err = strconv.ParseInt(since, 10, 64)
	}
	if err != nil || len(id) != len(g.Table) {
		return nil, Protocolf("A table guard must be the 32 hexadecimal digits of a table's id, a colon, and a time in milliseconds")
	}
	copy(g.Table[:], id)
	return &g, nil
}

type tableGuardKey struct{}

// WithTableGuard returns a context whose writes obey the guard.
func WithTableGuard(ctx context.Context, g *TableGuard) context.Context {
	return context.WithValue(ctx, tableGuardKey{}, g)
}

// TableGuardOf returns the guard of a context, or nil.
func TableGuardOf(ctx context.Context) *TableGuard {
	g, _ := ctx.Value(tableGuardKey{}).(*TableGuard)
	return g
}
