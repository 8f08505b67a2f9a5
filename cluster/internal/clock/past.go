package clock

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"path"
	"time"

	"github.com/helenusdb/helenus/cql/wake"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Name is the file in a node's folder that holds its Past.
const Name = "node.clock"

const (
	// saveEvery is how often a clock that is in use is saved. After a crash, it may have run on for margin.
	saveEvery = int64(5 * time.Second / time.Microsecond)
	margin    = 2 * saveEvery
	maxPast   = 1 << 10 // bytes
)

// Past is what a clock remembers across restarts, as JSON.
type Past struct {
	// Own is the node's own reckoning, and Count its counter.
	Own   int64 `json:"own"`
	Count int64 `json:"count"`
	// Jump is how far the wall clock had jumped ahead, if that was not settled. Jumped is when, by the node's own reckoning.
	Jump   int64 `json:"jump,omitempty"`
	Jumped int64 `json:"jumped,omitempty"`
	// Stopped says that the clock was not used afterwards.
	Stopped bool `json:"stopped,omitempty"`
}

// ReadPast returns the zero value for a folder without the file. So it does with an error, for a file that is damaged.
func ReadPast(fsys vfs.FS, dir string) (p Past, err error) {
	b, err := vfs.ReadSealed(fsys, path.Join(dir, Name), maxPast)
	if errors.Is(err, fs.ErrNotExist) {
		return Past{}, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &p)
	}
	if err != nil {
		return Past{}, err
	}
	return p, nil
}

// resume returns the first reading of a run.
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

// use notes that the clock is in use at a count.
func (c *Clock) use(count int64) {
	if due := c.saveDue.Load(); count >= due && c.saveDue.CompareAndSwap(due, count+saveEvery) {
		c.expire()
	}
}

// expire asks for the clock to be saved.
func (c *Clock) expire() {
	wake.Up(c.unsaved)
}

// past returns what a later run has to know.
func (c *Clock) past() Past {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, now := c.lookLocked()
	p := Past{Own: r.own, Count: max(r.count, c.count.Load())}
	if r.step() > 0 {
		p.Jump, p.Jumped = r.step(), r.own-(c.uptimeLocked(now)-c.changed)
	}
	return p
}

// Keep saves the clock in a folder while it is in use, until ctx ends. An idle node writes nothing.
func (c *Clock) Keep(ctx context.Context, fsys vfs.FS, dir string, log *slog.Logger) {
	var again <-chan time.Time
	for {
		select {
		case <-c.unsaved:
		case <-again:
		case <-ctx.Done():
			return
		}
		err := save(fsys, dir, c.past())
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
	return save(fsys, dir, p)
}

func save(fsys vfs.FS, dir string, p Past) error {
	b, _ := json.Marshal(p) // it has nothing that could fail
	return vfs.ReplaceFile(fsys, path.Join(dir, Name), vfs.Seal(b))
}
