// Package firststart takes a launched node to the point where the application can begin. A new node runs its init files, or waits for
// those of the node that founded the cluster. A start that is interrupted goes on at the next start.
package firststart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cqlsh"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// stopGrace is how long a stop waits for the running statement. Docker kills a container ten seconds after asking it to stop.
	stopGrace = 5 * time.Second
	// loginPatience is how long a new node waits for the nodes that hold the first role.
	loginPatience = 10 * time.Second
	look          = 100 * time.Millisecond
)

// Options say where the init files and the node's data are.
type Options struct {
	// Dir is the folder of the init files. It need not exist.
	Dir string
	// First lists the paths of extra files, which run before those of Dir. Their names must also sort before the others, because progress
	// is recorded by name.
	First []string
	// DataDir is the node's folder in FS, or "" if the node keeps its data in memory.
	FS      vfs.FS
	DataDir string
	// Boot changes with each start of the machine. If it is empty, each statement is synced.
	Boot string
	// Records makes the node remember which files have run, and warn of the others.
	Records bool
	// Library is the file with the shell functions of Bitnami's image, or "". With it, the files run as in that image: also those of all
	// subfolders, and at the first start that has some.
	Library string
	// Env has further variables for scripts, as NAME=VALUE.
	Env []string
	// DefaultRole makes a new node without logins create the default role, because scripts wait for the line that says so.
	DefaultRole bool

	Stdout, Stderr io.Writer
	Log            *slog.Logger
}

// Start is one start of a node.
type Start struct {
	opts Options
	// files is empty unless this node may have to run its init files.
	files []initFile
	mark  mark
	isNew bool
	// found has the files of Options.Dir, whether they run or not.
	found  []initFile
	record record

	// These fields are set by Complete.
	node   *instance.Instance
	accept func() error
}

// Prepare must be called before the node is launched, because only then does an empty folder show that the node is new.
func Prepare(o Options) (*Start, error) {
	files, err := findFiles(&o)
	if err != nil {
		return nil, err
	}
	s := &Start{opts: o, mark: mark{fs: o.FS, dir: o.DataDir, boot: o.Boot}, isNew: true}
	if o.DataDir != "" {
		s.isNew, _ = node.Vacant(o.FS, o.DataDir) // the node itself reports what is wrong with the folder
	}
	if s.found = files[len(o.First):]; o.Records && o.Dir != "" && o.DataDir != "" {
		s.record = readRecord(o.FS, o.DataDir)
	}
	if s.record.exists { // the first start is over
		files = s.found
	}
	switch {
	case len(files) == 0:
	case s.mark.exists():
		s.files = files
		return s, s.mark.read()
	case s.isNew, o.Library != "" && s.record.exists && len(s.record.names) == 0:
		s.files = files
		return s, s.mark.create()
	}
	return s, nil
}

// HasFiles is the value for instance.Options.HasInitFiles.
func (s *Start) HasFiles() bool { return len(s.files) > 0 }

// Complete returns when the node serves clients, and the init files of the cluster are done.
func (s *Start) Complete(ctx context.Context, node *instance.Instance) error {
	s.node, s.accept = node, sync.OnceValue(node.Accept)
	founding := node.Node.Founding
	s.mark.syncRows = founding.Sync
	if err := s.runOwnFiles(ctx); err != nil {
		return err
	}
	s.warnOfIdleFiles()
	if err := founding.Report(ctx, metadata.InitDone); err != nil {
		return err
	}
	if err := founding.Await(ctx, metadata.InitScripts); err != nil {
		return err
	}
	if s.isNew {
		poll(ctx, loginPatience, func() bool { return node.EnsureLogins(ctx) })
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := s.accept(); err != nil {
		return err
	}
	if s.isNew && s.opts.DefaultRole { // after accept, because a script connects as soon as it has seen the line
		poll(ctx, loginPatience, func() bool { return node.EnsureDefaultRole(ctx) })
	}
	return founding.Await(ctx, metadata.InitDone)
}

// poll waits for a limited time until a condition holds, and reports whether it does.
func poll(ctx context.Context, limit time.Duration, holds func() bool) bool {
	for begun := time.Now(); !holds(); {
		if time.Since(begun) >= limit || backoff.Sleep(ctx, look) != nil {
			return false
		}
	}
	return true
}

// runOwnFiles runs the init files in the order of their names, unless another node has founded the cluster.
func (s *Start) runOwnFiles(ctx context.Context) error {
	if !s.HasFiles() {
		if s.isNew {
			return s.record.save(nil)
		}
		return nil
	}
	if n := s.node.Node; !s.mark.begun && n.HasPeers() && !n.Founding.IsMine() {
		s.opts.Log.Info("The files for the first start are not run: the cluster already exists")
		if !s.record.exists { // the founder has run them
			if err := s.record.save(s.found); err != nil {
				return err
			}
		}
		return s.mark.remove()
	}
	// A stop lets the running statement end, so that the next start need not repeat it.
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(stopGrace, cancel) })()
	inside := s.node.Inside()
	defer inside.Close()
	batch, err := cqlsh.NewBatch(ctx, inside.Connect, s.opts.Stdout, s.opts.Stderr)
	if err != nil {
		return err
	}
	defer batch.Close()
	batch.Repeats = s.mark.interrupted
	batch.Before = s.mark.before
	if err := s.mark.note(s.mark.progress); err != nil {
		return err
	}
	for _, file := range s.files {
		switch {
		case strings.HasSuffix(file.name, ".sh"):
			err = s.runScript(ctx, file)
		case file.name < s.mark.file:
			_ = batch.Run(ctx, file.path, math.MaxInt, nil) // the file is done, but its USE still counts
		default:
			err = s.runStatements(ctx, lasting, batch, file)
		}
		if err = cmp.Or(err, s.mark.save(), ctx.Err()); err != nil {
			return err
		}
	}
	if err := s.node.Node.Founding.Spread(ctx); err != nil {
		return err
	}
	if err := s.record.save(s.found); err != nil {
		return err
	}
	return s.mark.remove()
}

// runScript opens the client ports first, because a script connects like any other client.
func (s *Start) runScript(ctx context.Context, file initFile) error {
	if file.name <= s.mark.file {
		return nil
	}
	founding := s.node.Node.Founding
	if err := founding.Report(ctx, metadata.InitScripts); err != nil {
		return err
	}
	// A script cannot be resumed in its middle, so it should not begin while other nodes are starting.
	poll(ctx, loginPatience, func() bool { return founding.Unrest() == nil && s.node.EnsureLogins(ctx) })
	s.opts.Log.Info("Running "+file.path, slog.Int("from_statement", 1))
	if err := s.accept(); err != nil {
		return err
	}
	if err := execScript(ctx, file.path, s.node.Address(), &s.opts); err != nil {
		return err
	}
	return s.mark.note(progress{file.name, 1})
}

// runStatements runs a CQL file from where it has stopped. The statements get the context "lasting", and ctx stops the file between two.
func (s *Start) runStatements(ctx, lasting context.Context, batch *cqlsh.Batch, file initFile) error {
	s.opts.Log.Info("Running "+file.path, slog.Int("from_statement", s.mark.doneIn(file.name)+1))
	attempt := s.newAttempt()
	for {
		err := batch.Run(lasting, file.path, s.mark.doneIn(file.name), func(count int) error {
			attempt = s.newAttempt()
			return cmp.Or(s.mark.note(progress{file.name, count}), ctx.Err())
		})
		failure, ok := errors.AsType[*cqlsh.StatementError](err)
		if !ok {
			return err
		}
		batch.Repeats = batch.Repeats || !isRejection(failure)
		if s.awaitRetry(ctx, &attempt, failure) {
			continue
		}
		if !batch.Repeats {
			err = errors.Join(err, s.mark.noteRejection())
		}
		return fmt.Errorf("%w\nThe next start goes on with this statement", err)
	}
}
