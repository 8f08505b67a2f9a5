package firststart

import (
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster"
	"github.com/helenusdb/helenus/storage/vfs"
)

// progress says how far the init files have run: the name of a file, and the number of its statements that have run. A shell script counts
// as one statement. All earlier files are complete.
type progress struct {
	file       string
	statements int
}

func (p progress) doneIn(file string) int {
	if file != p.file {
		return 0
	}
	return p.statements
}

// mark is the file in the data folder that records the progress. It is created before the node's own files, and is removed after the last
// init file. A node in memory has no folder, and keeps the progress only here.
type mark struct {
	fs  vfs.FS
	dir string
	progress
	// begun is set if an earlier start has begun to run the files. interrupted is set if that start may have applied the next statement.
	begun, interrupted bool
}

// rejectedWord begins the file if the server has rejected the next statement.
const rejectedWord = "rejected "

const maxMarkBytes = 1 << 16

func (m *mark) path() string { return path.Join(m.dir, cluster.InitMark) }

func (m *mark) exists() bool {
	_, err := m.fs.Stat(m.path())
	return m.dir != "" && err == nil
}

func (m *mark) create() error {
	if m.dir == "" {
		return nil
	}
	if err := m.fs.MkdirAll(m.dir); err != nil {
		return err
	}
	return errors.Join(vfs.WriteFile(m.fs, m.path(), nil), m.fs.SyncDir(m.dir))
}

func (m *mark) read() error {
	b, err := vfs.ReadFile(m.fs, m.path(), maxMarkBytes)
	if err != nil || len(b) == 0 {
		return err
	}
	text, rejected := strings.CutPrefix(string(b), rejectedWord)
	count, name, _ := strings.Cut(text, " ")
	if m.statements, err = strconv.Atoi(count); err != nil {
		return fmt.Errorf("%s is damaged: remove it to start the node without the files for its first start", m.path())
	}
	m.file, m.begun, m.interrupted = name, true, !rejected
	return nil
}

func (m *mark) note(p progress) error {
	m.progress = p
	return m.write("")
}

func (m *mark) noteRejection() error { return m.write(rejectedWord) }

// write does not sync the file, because a sync for each statement would take longer than the statement.
func (m *mark) write(prefix string) error {
	if m.dir == "" {
		return nil
	}
	next := m.path() + ".new"
	_ = m.fs.Remove(next) // only a kill leaves this file behind
	f, err := m.fs.Create(next)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(io.NewOffsetWriter(f, 0), "%s%d %s", prefix, m.statements, m.file)
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return m.fs.Rename(next, m.path())
}

// remove is durable, because a mark that came back after a power cut would run the files on the application's data.
func (m *mark) remove() error {
	if m.dir == "" {
		return nil
	}
	return errors.Join(m.fs.Remove(m.path()), m.fs.SyncDir(m.dir))
}
