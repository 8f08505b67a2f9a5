package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster"
	"github.com/helenusdb/helenus/cmd/helenus/config"
	"github.com/helenusdb/helenus/cmd/helenus/instance"
	"github.com/helenusdb/helenus/storage/vfs"
)

// initFiles are the *.cql files that a new node runs before it serves clients. A marker file in the data folder records
// the progress. It is created first and removed last, so that an interrupted start resumes where it stopped.
type initFiles struct {
	paths []string
	mark  string // "" for a node in memory
	log   *slog.Logger
}

// findInitFiles returns the files to run and creates the marker for a new node. An existing node runs them only if it
// still has the marker.
func findInitFiles(cfg *config.Config, f *startFlags, log *slog.Logger) (*initFiles, error) {
	if f.initDir == "" {
		return nil, nil
	}
	entries, err := os.ReadDir(f.initDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("files for the first start: %w", err)
	}
	i := &initFiles{log: log}
	for _, e := range entries {
		if path := filepath.Join(f.initDir, e.Name()); strings.HasSuffix(e.Name(), ".cql") {
			i.paths = append(i.paths, path)
		} else {
			log.Warn(path + " is not run: only *.cql files are")
		}
	}
	if len(i.paths) == 0 {
		return nil, nil
	}
	if f.Memory {
		return i, nil
	}
	i.mark = filepath.Join(cfg.DataDir, cluster.InitMark)
	if _, err := os.Stat(i.mark); err == nil {
		return i, nil
	}
	fresh, err := cluster.Vacant(vfs.OS{}, filepath.ToSlash(cfg.DataDir))
	if err != nil || !fresh {
		return nil, nil //nolint:nilerr // the node itself reports what is wrong with the folder
	}
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		return nil, err
	}
	if err := os.WriteFile(i.mark, nil, 0o600); err != nil {
		return nil, err
	}
	return i, vfs.OS{}.SyncDir(filepath.ToSlash(cfg.DataDir))
}

// run executes the files in name order. A node that joined an existing cluster skips them, because the first node ran
// them.
func (i *initFiles) run(ctx context.Context, r *instance.Instance) error {
	if i == nil {
		return nil
	}
	done, begun, err := i.progress()
	if err != nil {
		return err
	}
	if !begun {
		if r.Node.HasPeers() {
			i.log.Info("The files for the first start are not run: the cluster already exists")
			return i.finish()
		}
		if err := i.note(done); err != nil { // others may join from now on
			return err
		}
	}
	c, err := r.Inside(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	for _, path := range i.paths {
		name := filepath.Base(path)
		if name < done.file {
			continue
		}
		from := 0
		if name == done.file {
			from = done.statements
		}
		i.log.Info("Running "+path, slog.Int("from_statement", from+1))
		if err := i.runFile(c, path, from); err != nil {
			return err
		}
	}
	return i.finish()
}

// runFile runs a file's statements, starting at index from.
func (i *initFiles) runFile(c *instance.Insider, path string, from int) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	list, rest := splitCQL(strings.TrimPrefix(string(text), "\ufeff"))
	if rest.text != "" { // it may be a truncated statement
		return fmt.Errorf("%s:%d: the last statement has no semicolon. Nothing of the file was run", path, rest.line)
	}
	for n, st := range list {
		if n < from && !useStatement.MatchString(st.text) { // repeat USE, because this is a new connection
			continue
		}
		if err := c.Query(st.text); err != nil {
			return fmt.Errorf("%s:%w\nThe next start goes on with this statement", path, atLine(err, st.line))
		}
		if err := i.note(progress{filepath.Base(path), n + 1}); err != nil {
			return err
		}
	}
	return nil
}

var (
	useStatement = regexp.MustCompile(`(?i)^use\s`)
	errorLine    = regexp.MustCompile(`^line (\d+):\d+ `)
)

// atLine prefixes err with its line in the file. first is the statement's first line; a line number in err is relative
// to it.
func atLine(err error, first int) error {
	text := err.Error()
	if m := errorLine.FindStringSubmatch(text); m != nil {
		if n, err := strconv.Atoi(m[1]); err == nil && n > 0 {
			first += n - 1
		}
		text = text[len(m[0]):]
	}
	return fmt.Errorf("%d: %s", first, text)
}

// progress names a file and how many of its statements have run. All earlier files are complete.
type progress struct {
	file       string
	statements int
}

// progress reads the mark. begun is false until note has written it.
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

// note writes the mark.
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

// finish removes the mark.
func (i *initFiles) finish() error {
	if i.mark == "" {
		return nil
	}
	return os.Remove(i.mark)
}
