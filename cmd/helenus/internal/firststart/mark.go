package firststart

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/storage/smallfile"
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

// mark records the progress in the data folder. A node in memory has no folder, and keeps the progress only here.
//
// A sync would take longer than an INSERT, so there are two files. The saved file never counts a statement that a power cut could undo. It
// is created before the node's own files, and is removed after the last init file. The quick file counts each statement without a sync,
// and is believed only until the machine starts again.
type mark struct {
	fs  vfs.FS
	dir string
	// boot is Options.Boot.
	boot string
	// syncRows makes the node's writes durable.
	syncRows func() error
	// inserting is set while the files are in a series of INSERT statements.
	inserting bool
	progress
	// begun is set if an earlier start has begun to run the files. interrupted is set if that start may have applied the next statement.
	begun, interrupted bool
	// rejected is set when the server has rejected the next statement, which ends this start.
	rejected bool
}

// rejectedWord begins the file if the server has rejected the next statement.
const rejectedWord = "rejected "

const maxMarkBytes = 1 << 16

func (m *mark) path() string { return path.Join(m.dir, smallfile.InitMark) }

func (m *mark) quickPath() string { return path.Join(m.dir, smallfile.InitProgressMark) }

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
	quick, _ := vfs.ReadFile(m.fs, m.quickPath(), maxMarkBytes) // the saved file serves if this one is missing
	if record, sameBoot := bytes.CutPrefix(quick, []byte(m.boot+"\n")); sameBoot && m.boot != "" {
		b = record
	}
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

func (m *mark) record() string {
	text := fmt.Sprintf("%d %s", m.statements, m.file)
	if m.rejected {
		return rejectedWord + text
	}
	return text
}

// before is called with the first word of each statement. A series of INSERT statements is not interrupted by syncs, because it can run
// again after a power cut.
func (m *mark) before(verb string) error {
	continues := m.inserting && m.boot != ""
	if m.inserting = verb == "INSERT"; m.inserting && continues {
		return nil
	}
	return m.save()
}

// save makes the rows durable, and then the progress.
func (m *mark) save() error {
	if m.dir == "" {
		return nil
	}
	if err := m.syncRows(); err != nil {
		return err
	}
	return vfs.ReplaceFile(m.fs, m.path(), []byte(m.record()))
}

func (m *mark) noteRejection() error {
	m.rejected = true
	return m.note(m.progress)
}

// note writes the quick file.
func (m *mark) note(p progress) error {
	if m.progress = p; m.dir == "" {
		return nil
	}
	next := m.quickPath() + ".new"
	_ = m.fs.Remove(next) // only a kill leaves this file behind
	f, err := m.fs.Create(next)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(io.NewOffsetWriter(f, 0), "%s\n%s", m.boot, m.record())
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return m.fs.Rename(next, m.quickPath())
}

// remove is durable, because a mark that came back after a power cut would run the files on the application's data.
func (m *mark) remove() error {
	if m.dir == "" {
		return nil
	}
	_ = m.fs.Remove(m.quickPath()) // without the saved file, nothing reads it
	return errors.Join(m.fs.Remove(m.path()), m.fs.SyncDir(m.dir))
}

// Boot returns the value for Options.Boot. Only Linux has one.
func Boot() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id))
}
