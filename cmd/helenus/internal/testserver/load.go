package testserver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cqlsh"
	"github.com/helenusdb/helenus/cql"
)

// loader runs the scripts of a new database as the first superuser.
type loader struct {
	db    *database
	batch *cqlsh.Batch
	// keyspace is the value of the option "keyspace" until the loader's session uses it, and is empty afterwards.
	keyspace string
}

// load runs the scripts, and stops at the first statement that fails.
func (db *database) load(ctx context.Context, o *options, log io.Writer) error {
	if len(o.cql) == 0 && o.keyspace == "" {
		return nil
	}
	inside := db.Nodes[0].Inside()
	defer inside.Close()
	batch, err := cqlsh.NewBatch(ctx, inside.Connect, log, log)
	if err != nil {
		return err
	}
	defer batch.Close()
	// A single node and named data centers stay at ONE, because a schema from production may ask for more replicas than the test has nodes.
	if len(db.Nodes) > 1 && o.datacenters == nil {
		batch.Consistency = cql.All
	}
	l := &loader{db, batch, o.keyspace}
	for _, s := range o.cql {
		if err := l.run(ctx, s); hasCode(err, cql.CodeConfig) && o.datacenters == nil {
			return fmt.Errorf("%w. If the schema names data centers, give them as an option of the database", err)
		} else if err != nil {
			return err
		}
	}
	if err := l.enterKeyspace(ctx); err != nil {
		return err
	}
	db.ClearStatements()
	db.TakeRefused()
	// The test may kill any node right after the start, so every replica must have its rows by then.
	settling, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return db.Settle(settling)
}

// run runs one script. A script may create the test's keyspace itself, so the loader creates and uses that keyspace only when a statement
// has been refused without it.
func (l *loader) run(ctx context.Context, s script) (err error) {
	done := 0
	ran := func(count int) error {
		done = count
		return nil
	}
	for {
		if s.isFile {
			err = l.batch.Run(ctx, s.name, done, ran)
		} else {
			err = l.batch.RunText(ctx, s.name, s.text, done, ran)
		}
		if l.keyspace == "" || !hasCode(err, cql.CodeInvalid) {
			return err
		}
		if err := l.enterKeyspace(ctx); err != nil {
			return err
		}
	}
}

// enterKeyspace uses the test's keyspace. If that is missing, it is created with up to three replicas in each data center.
func (l *loader) enterKeyspace(ctx context.Context) error {
	if l.keyspace == "" {
		return nil
	}
	nodes := map[string]int{}
	for _, n := range l.db.Nodes {
		nodes[n.Datacenter()]++
	}
	var factors strings.Builder
	for name, count := range nodes {
		fmt.Fprintf(&factors, ", '%s': %d", strings.ReplaceAll(name, "'", "''"), min(count, 3))
	}
	text := fmt.Sprintf("CREATE KEYSPACE IF NOT EXISTS %q WITH replication = {'class': 'NetworkTopologyStrategy'%s}; USE %[1]q;", l.keyspace, &factors)
	l.keyspace = ""
	return l.batch.RunText(ctx, "the option keyspace", text, 0, func(int) error { return nil })
}

func hasCode(err error, code cql.ErrorCode) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && e.Code == code
}
