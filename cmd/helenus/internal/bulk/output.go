package bulk

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/parquetfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Destination says where an unload writes.
type Destination struct {
	// Stream, unless nil, is used in place of Path.
	Stream io.Writer
	Path   string
	// FileSize is 0 if Path is a file. Otherwise Path is a folder, and FileSize is the number of bytes after which its next file begins.
	FileSize int64
	// Overwrite replaces the files of an earlier run, whether that was finished or not.
	Overwrite bool

	// private says that only the user may read the files.
	private bool
	// lacksOverwrite says that the command has no flag for Overwrite.
	lacksOverwrite bool
	// truncated is when the target of a copy was last truncated, by the client's clock. A run that began earlier is not continued.
	truncated time.Time
}

// anew tells how to give up an interrupted run.
func (d *Destination) anew() string {
	if d.lacksOverwrite {
		return "To begin anew, remove " + d.Path + ".progress"
	}
	return "--overwrite begins anew"
}

const (
	// partialSuffix ends the name of each file until the whole unload is complete.
	partialSuffix = ".partial"
	// folderProgress is the name of the file with the progress in a folder. Other tools skip names that begin with an underscore.
	folderProgress = "_unload.progress"
)

// position says how far a query has been read. State is the paging state of its next page.
type position struct {
	State []byte `json:"state,omitempty"`
	Done  bool   `json:"done,omitempty"`
}

// segment is a part of a file with whole pages of rows.
type segment struct {
	content     []byte
	rows, tally int64
	// kinds counts the lines of a diff.
	kinds Kinds
	// size is the size of the rows' values, in bytes.
	size  int
	began time.Time
	// reached holds the positions after the segment, by the number of the query.
	reached map[int]position
}

func newSegment() segment {
	return segment{began: time.Now(), kinds: Kinds{}, reached: map[int]position{}}
}

// unloadState is the progress of an unload. The files before File, and the first Size bytes of that file, hold exactly the rows before
// Positions.
type unloadState struct {
	Job       string     `json:"job"`
	Positions []position `json:"positions"`
	Rows      int64      `json:"rows"`
	Tally     int64      `json:"tally,omitempty"`
	Kinds     Kinds      `json:"kinds"`
	File      int        `json:"file"`
	Size      int64      `json:"size"`
	// Segments lists the sizes of the segments in the current Parquet file.
	Segments []int64 `json:"segments,omitempty"`
	measuredScales
	// HasBareRows and HasTTLs add up the results of bareRows.find.
	HasBareRows bool `json:"bare_rows,omitempty"`
	HasTTLs     bool `json:"ttls,omitempty"`
	// Omissions covers at least the rows before Positions.
	Omissions omissions `json:"omissions"`
	// Complete says that the files only remain to be renamed.
	Complete bool `json:"complete,omitempty"`
	// Began is the start of the first run, and Saved is the time of this state. The states of version 0.3.0 lack both.
	Began time.Time `json:"began"`
	Saved time.Time `json:"saved"`
}

// isStale reports whether the unload has paused for so long that the next run must be a new one, such as that of the next night. An unload
// may pause for as long as it has taken so far, so that a night's pause does not undo the work of days.
func (s *unloadState) isStale() bool {
	return time.Since(s.Saved) > max(time.Hour, s.Saved.Sub(s.Began))
}

// output appends the segments of all jobs to the files.
type output struct {
	Destination
	layout rowfile.Layout
	lock   io.Closer // keeps a second unload away; nil for a stream
	// dropped is the time at which a stale run has stopped, if this run replaces one.
	dropped time.Time

	mu     sync.Mutex // guards the rest while the jobs run
	state  unloadState
	file   *os.File // nil for a stream
	held   []byte   // what a stream has not got yet
	joiner parquetfile.Joiner
	// broken is the error of a failed write. The state may then be ahead of the file, and is not saved again.
	broken error
}

// openOutput claims the destination, and opens the current file. If the layout has MeasuredScale, the callback "measure" supplies its scales,
// unless an interrupted run has found them.
func openOutput(d Destination, layout rowfile.Layout, job string, queries int, measure func() (measuredScales, error)) (_ *output, err error) {
	o := &output{Destination: d, layout: layout, state: unloadState{Job: job, Kinds: Kinds{}, Positions: make([]position, queries), Began: time.Now()}}
	if d.Stream == nil {
		err = o.claim()
	}
	if err == nil && layout.Scale == MeasuredScale && o.state.Scales == nil {
		if o.state.measuredScales, err = measure(); err != nil && d.Stream == nil {
			os.Remove(o.progressFile()) // nothing is written yet, so the next run may have other flags
		}
	}
	o.layout.Scales, o.layout.Uniform = o.state.Scales, o.state.Uniform
	if err == nil && !o.state.Complete {
		if err = o.beginFile(); err != nil && o.state.Rows > 0 {
			err = fmt.Errorf("%w\n%s", err, d.anew())
		}
	}
	if err != nil {
		o.close()
	}
	return o, err
}

func (o *output) progressFile() string {
	if o.FileSize > 0 {
		return filepath.Join(o.Path, folderProgress)
	}
	return o.Path + ".progress"
}

func (o *output) fileName(number int) string {
	if o.FileSize > 0 {
		return filepath.Join(o.Path, fmt.Sprintf("part-%05d%s", number, o.layout.Extension()))
	}
	return o.Path
}

// claim locks the destination, and takes over the progress of an interrupted run.
func (o *output) claim() (err error) {
	if o.FileSize > 0 {
		if err := os.MkdirAll(o.Path, 0o777); err != nil {
			return err
		}
	}
	if o.lock, err = (vfs.OS{}).Lock(vfs.Slashed(o.progressFile() + ".lock")); err != nil {
		return fmt.Errorf("cannot write %s: %w", o.Path, err)
	}
	if !o.Overwrite {
		earlier := unloadState{Kinds: Kinds{}}
		found, err := readProgress(o.progressFile(), &earlier)
		if err != nil || found && earlier.Job != o.state.Job {
			return fmt.Errorf("%w\n%s", cmp.Or(err, fmt.Errorf("%s has an unfinished unload of other rows or with other flags", o.Path)), o.anew())
		}
		if info, err := os.Stat(o.progressFile()); err == nil && earlier.Saved.IsZero() {
			earlier.Began, earlier.Saved = info.ModTime(), info.ModTime()
		}
		switch _, err := os.Stat(o.Path); {
		case found && earlier.Began.Before(o.truncated): // the target has lost the rows that were copied
		case found && !earlier.isStale():
			o.state = earlier
			return nil
		case found:
			o.dropped = earlier.Saved
		case err == nil && o.FileSize == 0 || len(o.parts()) > 0:
			return fmt.Errorf("%s has data already: --overwrite replaces them", o.Path)
		}
	}
	return o.save()
}

// parts lists the files in the folder that have the names which an unload gives.
func (o *output) parts() (names []string) {
	ours := regexp.MustCompile(`^part-\d{5,}\.(csv|jsonl|parquet)(\.gz|\.zst)?(\.partial)?$`)
	entries, _ := os.ReadDir(o.Path) // a file has none
	for _, e := range entries {
		if ours.MatchString(e.Name()) {
			names = append(names, filepath.Join(o.Path, e.Name()))
		}
	}
	return names
}

// beginFile opens the current file at the recorded size.
func (o *output) beginFile() (err error) {
	if o.joiner = (parquetfile.Joiner{}); o.Stream == nil {
		if o.file, err = continueFile(o.fileName(o.state.File)+partialSuffix, o.state.Size, fileMode(o.private)); err != nil {
			return err
		}
	}
	var offset int64
	for _, size := range o.state.Segments {
		if err := o.joiner.Add(io.NewSectionReader(o.file, offset, size), offset); err != nil {
			return err
		}
		offset += size
	}
	head, err := o.layout.Head()
	if err != nil || o.state.Size > 0 {
		return err
	}
	return o.append(head)
}

// write appends bytes. A stream gets their last one only with the next call. Its reader then notices if the unload fails, although a
// series of whole segments would be valid gzip or zstd.
func (o *output) write(b []byte) (err error) {
	if o.Stream == nil {
		_, err = o.file.Write(b)
		return err
	}
	last := max(len(b)-1, 0)
	_, err = (&net.Buffers{o.held, b[:last]}).WriteTo(o.Stream)
	o.held = bytes.Clone(b[last:])
	return err
}

func (o *output) append(content []byte) error {
	size := int64(len(content))
	if o.layout.Name == rowfile.Parquet {
		if err := o.joiner.Add(io.NewSectionReader(bytes.NewReader(content), 0, size), o.state.Size); err != nil {
			return err
		}
		o.state.Segments = append(o.state.Segments, size)
	}
	o.state.Size += size
	return o.write(content)
}

// add appends a segment, and from time to time saves the progress.
func (o *output) add(s segment) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.broken == nil && s.rows > 0 && o.state.Rows > 0 && o.FileSize > 0 && o.state.Size >= o.FileSize {
		if o.broken = o.endFile(); o.broken == nil {
			o.state.File, o.state.Size, o.state.Segments = o.state.File+1, 0, nil
			o.broken = o.beginFile()
		}
	}
	if o.broken == nil && s.rows > 0 {
		o.broken = o.append(s.content)
	}
	o.state.Rows += s.rows
	o.state.Tally += s.tally
	for kind, n := range s.kinds {
		o.state.Kinds[kind] += n
	}
	for query, p := range s.reached {
		o.state.Positions[query] = p
	}
	if o.Stream == nil && time.Since(o.state.Saved) >= saveEvery {
		return o.save()
	}
	return o.broken
}

// noteBareRows adds a result of bareRows.find to the state. It reports whether the unload has now met both bare rows and TTLs.
func (o *output) noteBareRows(bare, expiring bool) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	s := &o.state
	s.HasBareRows, s.HasTTLs = s.HasBareRows || bare, s.HasTTLs || expiring
	return s.HasBareRows && s.HasTTLs
}

// noteExpiring records that a column has TTLs which the files lack.
func (o *output) noteExpiring(column string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if list := &o.state.Omissions.Expiring; !slices.Contains(*list, column) {
		*list = append(*list, column)
	}
}

// writeOmissions puts the omissions beside a file of text, or removes those of an earlier unload.
func (o *output) writeOmissions(path string) error {
	text := o.state.Omissions.text()
	if text != "" && o.layout.Name != rowfile.Parquet {
		return vfs.ReplaceFile(vfs.OS{}, vfs.Slashed(omissionsFile(path)), []byte(text+"\n"))
	}
	_ = os.Remove(omissionsFile(path)) // most files have none
	return nil
}

// save records the progress, after the rows that it covers are on the disk.
func (o *output) save() error {
	if o.broken == nil && o.file != nil {
		o.broken = o.file.Sync()
	}
	if o.state.Saved = time.Now(); o.broken != nil {
		return o.broken
	}
	return saveProgress(o.progressFile(), o.state)
}

func (o *output) endFile() (err error) {
	if o.layout.Name == rowfile.Parquet {
		var footer []byte
		if footer, err = o.joiner.Footer(o.state.Omissions.text()); err == nil {
			err = o.write(footer)
		}
	}
	if o.file != nil {
		err, o.file = cmp.Or(err, o.file.Sync(), o.file.Close()), nil
	} else if err == nil {
		err = o.write(nil)
	}
	return err
}

// finish ends the last file, and gives all files their names. Only then are the files of an earlier run removed.
func (o *output) finish() error {
	if !o.state.Complete {
		if err := o.endFile(); err != nil || o.Stream != nil {
			return err
		}
	}
	o.state.Complete = true
	err, own := o.save(), map[string]bool{}
	for i := 0; i <= o.state.File && err == nil; i++ {
		name := o.fileName(i)
		if err := o.writeOmissions(name); err != nil {
			return err
		}
		if own[name], err = true, os.Rename(name+partialSuffix, name); errors.Is(err, fs.ErrNotExist) {
			_, err = os.Stat(name) // an interrupted run has renamed it
		}
	}
	for _, name := range o.parts() {
		if err == nil && !own[name] {
			err = os.Remove(name)
			_ = os.Remove(omissionsFile(name)) // most files have none
		}
	}
	if err = cmp.Or(err, vfs.OS{}.SyncDir(vfs.Slashed(filepath.Dir(o.progressFile())))); err != nil {
		return err
	}
	return os.Remove(o.progressFile())
}

func (o *output) close() {
	if o.file != nil {
		o.file.Close()
	}
	if o.lock != nil {
		o.lock.Close()
		os.Remove(o.progressFile() + ".lock")
	}
}
