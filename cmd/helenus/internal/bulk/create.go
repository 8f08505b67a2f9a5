package bulk

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/backoff"
)

const (
	// guessedComment is the comment of a table that a load has created. It tells a later run of the same command that nobody has chosen
	// the table's types. The progress could not tell that, because a pipe or a finished load leaves none.
	guessedComment = "helenus load has guessed the types"
	// creationTime is how long a load waits for a table that a hosted server, such as Amazon Keyspaces, creates in the background.
	creationTime = 5 * time.Minute
)

// create creates the proposed table, unless the first rows would overwrite each other in it.
func (r *loading) create(ctx context.Context, session *remote.Session) (err error) {
	if r.first, err = r.openInput(ctx, r.inputs[0]); err != nil {
		return err
	}
	statements, key, err := r.propose(r.first)
	for i, watch := 0, newKeyWatch(key); i < len(r.first.ahead) && err == nil; i++ {
		err = watch.check(&r.first.ahead[i], &r.first.input)
	}
	for i := 0; i < len(statements) && err == nil; i++ {
		if i == len(statements)-1 {
			statements[i] = strings.TrimSuffix(statements[i], ";") + " WITH comment = '" + guessedComment + "';"
		}
		r.printf("%s", statements[i])
		_, err = session.Execute(ctx, statements[i], wire.QueryParams{Consistency: r.Level}, 0)
		session.AwaitSchema(ctx)
	}
	return err
}

// hasGuessedTypes reports whether the load asks for a table to be created, and a load has indeed created it.
func (l *Load) hasGuessedTypes(ctx context.Context, session *remote.Session) (bool, error) {
	if l.Key == "" {
		return false, nil
	}
	rows, err := session.Lookup(ctx, "SELECT comment FROM system_schema.tables WHERE keyspace_name = ? AND table_name = ?", l.Keyspace, l.Table)
	return len(rows) > 0 && string(rows[0][0]) == guessedComment, err
}

// awaitTable sets r.table, and returns the table's id. If a load has created the table, it waits until the server accepts statements for
// the table. The parameter "created" says that this run has.
func (r *loading) awaitTable(ctx context.Context, session *remote.Session, created bool) ([]byte, error) {
	guessed, err := r.hasGuessedTypes(ctx, session)
	if err != nil {
		return nil, err
	}
	guessed = guessed || created
	for began, waiting := time.Now(), false; ; waiting = true {
		id, err := r.id(ctx, session)
		if err != nil {
			return nil, err
		}
		if err = errors.New("the server does not list it"); id != nil {
			if r.table, err = r.readTable(ctx, session); err == nil {
				r.table.guessed = guessed
			}
			if !guessed || !remote.Refused(err, cql.CodeInvalid) {
				return id, err
			}
		}
		if !waiting {
			r.printf("Waiting until the server has created the table")
		}
		if time.Since(began) > creationTime || backoff.Sleep(ctx, time.Second) != nil {
			return nil, fmt.Errorf("table %v is not ready: %w\nThe same command tries again", r.TableName, err)
		}
	}
}
