package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster"
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/secret"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cqlsh"
	"github.com/helenusdb/helenus/storage/vfs"
)

// initFiles are the *.cql, *.cql.gz and *.sh files that a new node runs before it serves clients. A marker file in the data folder records
// the progress. The marker is created before any init file runs and removed after all have run, so that an interrupted start resumes where
// it stopped.
type initFiles struct {
	files []initFile
	// The field "mark" is the path of the marker file, or "" if the node keeps its data in memory.
	mark string
	log  *slog.Logger
}

// initFile is one init file. Its name is relative to the folder of init files. The files run in the order of their names.
type initFile struct{ name, path string }

// findInitFiles returns the init files to run, and creates the marker file if the node is new. An existing node runs the files only if it
// still has the marker.
//
// The parameter "first" lists the paths of extra files, which run before the files of the init folder. The names of the extra files must
// also sort before the other names, because progress is recorded by name.
func findInitFiles(cfg *config.Config, f *startFlags, log *slog.Logger, first ...string) (*initFiles, error) {
	i := &initFiles{log: log}
	for _, path := range first {
		i.files = append(i.files, initFile{filepath.Base(path), path})
	}
	if err := i.list(f.initDir, ""); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("files for the first start: %w", err)
	}
	if len(i.files) == 0 {
		return nil, nil
	}
	slices.SortFunc(i.files[len(first):], func(a, b initFile) int { return strings.Compare(a.name, b.name) })
	if f.Memory {
		return i, nil
	}
	i.mark = filepath.Join(cfg.DataDir, cluster.InitMark)
	if _, err := os.Stat(i.mark); err == nil {
		return i, nil
	}
	fresh, err := cluster.Vacant(vfs.OS{}, vfs.Slashed(cfg.DataDir))
	if err != nil || !fresh {
		return nil, nil //nolint:nilerr // the node itself reports what is wrong with the folder
	}
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		return nil, err
	}
	if err := os.WriteFile(i.mark, nil, 0o600); err != nil {
		return nil, err
	}
	return i, vfs.OS{}.SyncDir(vfs.Slashed(cfg.DataDir))
}

// list adds the init files in dir, and puts prefix before their names. It descends into a subfolder if Kubernetes has mounted the
// subfolder, or if dir has no init files of its own. Other subfolders are skipped, because they may hold files that the init files read
// with SOURCE.
func (i *initFiles) list(dir, prefix string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	hasOwn := slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return isInitFile(e.Name()) })
	for _, e := range entries {
		switch path := filepath.Join(dir, e.Name()); {
		// In a Kubernetes volume, the folders whose names begin with ".." hold the same files again.
		case strings.HasPrefix(e.Name(), "..") && secret.IsKubernetesVolume(dir):
		case e.IsDir() && !strings.HasPrefix(e.Name(), ".") && e.Name() != "lost+found" && (!hasOwn || secret.IsKubernetesVolume(path)):
			if err := i.list(path, prefix+e.Name()+"/"); err != nil {
				return err
			}
		case isInitFile(path):
			i.files = append(i.files, initFile{prefix + e.Name(), path})
		default:
			i.log.Warn(path + " is not run: only *.cql, *.cql.gz and *.sh files are")
		}
	}
	return nil
}

// isInitFile reports whether path names a *.cql, *.cql.gz or *.sh file. It excludes the ._* files, in which macOS keeps the attributes of
// other files.
func isInitFile(path string) bool {
	name := filepath.Base(path)
	return !strings.HasPrefix(name, "._") && (strings.HasSuffix(name, ".cql") || strings.HasSuffix(name, ".cql.gz") || strings.HasSuffix(name, ".sh"))
}

// This method executes the init files in the order of their names. A node that has joined an existing cluster skips the files, because the
// cluster's first node has run them. A shell script connects like any other client. So before each script, the method calls the callback
// "accept", which makes the node accept clients.
func (i *initFiles) run(ctx context.Context, r *instance.Instance, accept func() error) error {
	if i == nil {
		return nil
	}
	done, begun, err := i.progress()
	if err != nil {
		return err
	}
	if !begun {
		// The node that founded the cluster runs the files even if other nodes have joined by now.
		if r.Node.HasPeers() && !r.Node.Members.Founded() {
			i.log.Info("The files for the first start are not run: the cluster already exists")
			return i.finish()
		}
		// Record that this node has begun to run the init files. Other nodes may join from now on, and a restart must not skip the files
		// because of them.
		if err := i.note(done); err != nil {
			return err
		}
	}
	inside := r.Inside()
	defer inside.Close()
	batch, err := cqlsh.NewBatch(ctx, inside.Connect, os.Stdout, os.Stderr)
	if err != nil {
		return err
	}
	defer batch.Close()
	for _, file := range i.files {
		name, path := file.name, file.path
		if name < done.file {
			continue
		}
		from := 0
		if name == done.file {
			from = done.statements
		}
		i.log.Info("Running "+path, slog.Int("from_statement", from+1))
		ran := func(count int) error { return i.note(progress{name, count}) }
		if !strings.HasSuffix(name, ".sh") {
			err = batch.Run(ctx, path, from, ran)
		} else if from == 0 {
			if err = accept(); err == nil {
				err = runInitScript(ctx, path, r.Address())
			}
			if err == nil {
				err = ran(1)
			}
		}
		if _, ok := errors.AsType[*cqlsh.StatementError](err); ok {
			return fmt.Errorf("%w\nThe next start goes on with this statement", err)
		} else if err != nil {
			return err
		}
	}
	return i.finish()
}

// progress records how far the init files have run: the name of a file, and the number of its statements that have run. A shell script
// counts as one statement. All earlier files are complete.
type progress struct {
	file       string
	statements int
}

// This method reads from the marker file how far the init files have run. The result "begun" is false if no progress has been recorded
// yet.
func (i *initFiles) progress() (p progress, begun bool, err error) {
	if i.mark == "" {
		return p, false, nil
	}
	text, err := os.ReadFile(i.mark)
	if err != nil || len(text) == 0 {
		return p, false, err
	}
	count, name, _ := strings.Cut(string(text), " ")
	if p.statements, err = strconv.Atoi(count); err != nil {
		return p, false, fmt.Errorf("%s is damaged: remove it to start the node without the files for its first start", i.mark)
	}
	p.file = name
	return p, true, nil
}

// note records the progress p in the marker file.
func (i *initFiles) note(p progress) error {
	if i.mark == "" {
		return nil
	}
	next := i.mark + ".new"
	if err := os.WriteFile(next, []byte(strconv.Itoa(p.statements)+" "+p.file), 0o600); err != nil {
		return err
	}
	return os.Rename(next, i.mark)
}

// finish removes the marker file, so that no later start runs the init files.
func (i *initFiles) finish() error {
	if i.mark == "" {
		return nil
	}
	return os.Remove(i.mark)
}
