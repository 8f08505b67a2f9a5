package origin

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/cql/schema"
)

const allowFiltering = " ALLOW FILTERING"

// guardrails is what the origin's refusals have shown of its guardrails. The statements that are made here may have more than the
// client's had, and must do without it where the origin forbids it. It is safe for concurrent use.
type guardrails struct {
	noFiltering atomic.Bool
	// mostRows is a size of pages below the one that was refused; 0 if none was.
	mostRows atomic.Int64
}

// violates reports whether err is the refusal by a guardrail with this name, or by any if the name is "".
func violates(err error, name string) bool {
	e, ok := errors.AsType[*gocql.RequestErrInvalid](err)
	return ok && strings.Contains(e.Message(), "Guardrail "+name)
}

// learn reports whether a SELECT has failed for something that the next attempt will leave out.
func (g *guardrails) learn(err error, x *text, rows int) bool {
	switch {
	case violates(err, "allow_filtering") && bytes.HasSuffix(x.b, []byte(allowFiltering)):
		g.noFiltering.Store(true)
	case violates(err, "page_size") && rows > 1:
		g.mostRows.Store(int64(rows / 2))
	default:
		return false
	}
	return true
}

// pageRows returns the size to ask for in place of a wanted one.
func (g *guardrails) pageRows(wanted int) int {
	if most := int(g.mostRows.Load()); most > 0 {
		return min(wanted, most)
	}
	return wanted
}

// CheckReadable returns an error if the origin refuses the reads by which a table is compared. It reads no rows, and a node that is
// down is no error.
func (c *Cluster) CheckReadable(ctx context.Context, t *schema.Table) error {
	ctx, cancel := context.WithTimeout(ctx, c.o.Timeouts().Range+slack)
	defer cancel()
	x := new(text).add("SELECT ", keyNames(t), " FROM ", tableName(t), " WHERE token(", keyNames(t), ") = ")
	x.value(nil, c.o.Partitioner.Append([]byte{}, c.o.Partitioner.Max()))
	_, err := readPage(c.session().Query(string(x.b), x.values...).Consistency(gocql.All).PageSize(1).NoSkipMetadata().IterContext(ctx))
	if violates(err, "") {
		return fmt.Errorf("a guardrail of the origin refuses the reads of a comparison: %w. Let --origin-username name a superuser, to whom no guardrail applies", err)
	}
	if _, refused := errors.AsType[*gocql.RequestErrUnauthorized](err); refused {
		return err
	}
	return nil
}
