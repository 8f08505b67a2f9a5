package testserver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/localring"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cqlsh"
	"github.com/helenusdb/helenus/cql"
)

// database is the set of nodes that a test has started.
type database struct {
	ring   *localring.Ring
	folder *folder // nil if the data stay in memory
}

// openDatabase starts the nodes, and runs the CQL files if the database is new. The nodes and the files write their output to log.
func openDatabase(ctx context.Context, version string, o *options, log io.Writer) (_ *database, err error) {
	db := &database{}
	defer func() {
		if err != nil && db.ring != nil {
			err = errors.Join(err, db.ring.Kill())
		}
		if err != nil && db.folder != nil {
			err = errors.Join(err, db.folder.close())
		}
	}()
	if o.dir != "" {
		if db.folder, err = openFolder(o.dir, o.nodes); err != nil {
			return nil, err
		}
	}
	logger := slog.New(instance.NewLogHandler(log))
	db.ring, err = localring.New(localring.Options{Version: version, Nodes: o.nodes, Alone: o.nodes == 1, Dir: o.dir, Log: logger, Set: o.configure})
	if err != nil {
		return nil, err
	}
	starting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := db.ring.Start(starting); err != nil {
		return nil, err
	}
	if db.folder != nil && !db.folder.isNew {
		logger.Info("The folder already holds a database, so no CQL files are run")
		return db, nil
	}
	if err := db.runFiles(ctx, o.cqlFiles, log); err != nil {
		return nil, err
	}
	if db.folder != nil {
		if err := db.folder.markComplete(); err != nil {
			return nil, err
		}
	}
	return db, nil
}

// runFiles runs CQL files as the first superuser, and stops at the first statement that fails.
func (db *database) runFiles(ctx context.Context, paths []string, log io.Writer) error {
	if len(paths) == 0 {
		return nil
	}
	inside := db.ring.Nodes[0].Inside()
	defer inside.Close()
	batch, err := cqlsh.NewBatch(ctx, inside.Connect, log, log)
	if err != nil {
		return err
	}
	defer batch.Close()
	// The test may kill any node right after the start, so every replica must have the files' rows by then. A single node stays at ONE,
	// which also works for a schema that asks for three replicas.
	if len(db.ring.Nodes) > 1 {
		batch.Consistency = cql.All
	}
	for _, path := range paths {
		if err := batch.Run(ctx, path, 0, func(int) error { return nil }); err != nil {
			return err
		}
	}
	return nil
}

// close saves the data of a database that has a folder. Nodes in memory have nothing to save, and simply end with the process.
func (db *database) close() error {
	if db.folder == nil {
		return nil
	}
	closed := make(chan error, 1)
	go func() { closed <- errors.Join(db.ring.Close(), db.folder.close()) }()
	select {
	case err := <-closed:
		return err
	case <-time.After(patience):
		return fmt.Errorf("the nodes have not stopped within %v", patience)
	}
}
