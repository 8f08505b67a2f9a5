package clock

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// saveEvery is how often the clock is saved while it is in use.
	saveEvery = int64(5 * time.Second / time.Microsecond)
	// After a crash, the node assumes that it kept using the clock for this long after the last save.
	margin = 2 * saveEvery
)

// Past is what a clock remembers across restarts, as JSON in the file smallfile.Clock.
type Past struct {
	// Own is the node's own estimate of the time. Count is the value of the node's counter.
	Own   int64 `json:"own"`
	Count int64 `json:"count"`
	// Jump is the size of a forward jump of the wall clock that was not yet accepted as right. Jumped says when that jump happened,
	// according to the node's own estimate of the time.
	Jump   int64 `json:"jump,omitempty"`
	Jumped int64 `json:"jumped,omitempty"`
	// Doubt is what remains of the doubt about a long absence.
	Doubt Doubt `json:"doubt,omitzero"`
	// Stopped is true if the node shut down cleanly. The clock was then not used after this save.
	Stopped bool `json:"stopped,omitempty"`
	// KeepsMarks is set once the node has a record of what it has purged (see package refill). It is in this file because an older version
	// rewrites the file without it, so that a downgrade is noticed too.
	KeepsMarks bool `json:"keeps_marks,omitempty"`
	// LeavesNoFiles is set once a start has set aside the SSTables that it did not load. It is in this file for the same reason.
	LeavesNoFiles bool `json:"leaves_no_files,omitempty"`
}

// KeepsMarks returns Past.KeepsMarks.
func (c *Clock) KeepsMarks() bool { return c.keepsMarks.Load() }

// SetKeepsMarks sets Past.KeepsMarks from the next save on.
func (c *Clock) SetKeepsMarks() {
	if !c.keepsMarks.Swap(true) {
		c.expire()
	}
}

// SetLeavesNoFiles sets Past.LeavesNoFiles from the next save on.
func (c *Clock) SetLeavesNoFiles() {
	if !c.leavesNoFiles.Swap(true) {
		c.expire()
	}
}

// ReadPast reads the saved state of the clock from a node's folder. It returns the zero value if the file does not exist, and the zero
// value with an error if the file is damaged.
func ReadPast(fsys vfs.FS, dir string) (p Past, err error) {
	err = smallfile.Clock.LoadJSON(fsys, dir, &p)
	if errors.Is(err, fs.ErrNotExist) {
		return Past{}, nil
	}
	if err != nil {
		return Past{}, err
	}
	return p, nil
}

// This method returns the first reading of the clocks in a new run. It combines the saved state with the given current wall time.
func (p Past) resume(wall int64) reading {
	r, unsaved := reading{wall: wall, own: wall, count: max(wall, leastCount)}, margin
	if p.Stopped {
		unsaved = 0
	}
	switch {
	case wall < p.Own-tolerance:
		r.own = p.Own + unsaved
	case wall-p.Jump >= p.Own:
		r.own = wall - p.Jump
	}
	if p.Count != 0 {
		r.count = p.Count + unsaved
	}
	return r
}

// This method is called whenever the clock is used, with the current value of the node's counter. It requests a save if the last save is
// older than saveEvery.
func (c *Clock) use(count int64) {
	if due := c.saveDue.Load(); count >= due && c.saveDue.CompareAndSwap(due, count+saveEvery) {
		c.expire()
	}
}

// idle reports whether the clock is steady, and has not been used for a while.
func (c *Clock) idle() bool {
	r, _ := c.read()
	return r.step() == 0 && r.count > c.saveDue.Load()+saveEvery
}

// expire asks for the clock to be saved.
func (c *Clock) expire() {
	wake.Up(c.unsaved)
}

// past returns the state to save for the node's next run.
func (c *Clock) past() Past {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, now := c.lookLocked()
	p := Past{Own: r.own, Count: max(r.count, c.count.Load()), KeepsMarks: c.KeepsMarks(), LeavesNoFiles: c.leavesNoFiles.Load()}
	p.Doubt = c.doubtLocked(now)
	if r.step() > 0 {
		p.Jump, p.Jumped = r.step(), r.own-(c.uptimeLocked(now)-c.changed)
	}
	return p
}

// Keep regularly saves the clock's state in the folder "dir", until ctx ends. It does so only while the clock is in use, so an idle node
// writes nothing.
func (c *Clock) Keep(ctx context.Context, fsys vfs.FS, dir string, log *slog.Logger) {
	var again <-chan time.Time
	for {
		select {
		case <-c.unsaved:
		case <-again:
		case <-ctx.Done():
			return
		}
		err := smallfile.Clock.SaveJSON(fsys, dir, c.past())
		if err != nil && again == nil {
			log.Warn("Cannot save the time: a start with a clock that is behind might not notice that", slog.Any("reason", err))
		}
		if again = nil; err != nil {
			again = time.After(time.Second)
		}
	}
}

// Close saves the clock for the last time. Keep must have returned.
func (c *Clock) Close(fsys vfs.FS, dir string) error {
	p := c.past()
	p.Stopped = true
	return smallfile.Clock.SaveJSON(fsys, dir, p)
}
