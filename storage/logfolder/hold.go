package logfolder

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"path"

	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Hold is the folder of a commit log while a node has it to itself.
type Hold struct {
	// Moved says that the log was brought here from another folder.
	Moved bool
	pair  *pair
	log   *slog.Logger
	// lock is nil if the disk had no room for its file.
	lock io.Closer
}

// Take locks the log's folder, and leaves only the node's own segments there. If the node's log is somewhere else, Take moves it. The
// caller must have locked the data folder. After a crash at any step, the next call goes on.
func (f Folders) Take(log *slog.Logger) (*Hold, error) {
	h := &Hold{pair: f.open(), log: log}
	if err := h.take(); err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return h, nil
}

func (h *Hold) take() error {
	p := h.pair
	if !p.isBlank() {
		if err := h.lockFolder(); err != nil {
			return err
		}
	}
	next, err := p.plan()
	if err != nil {
		return err
	}
	if next.from != nil && p.place.value.Names == nil { // the next start must know which segments a broken move has copied
		if err := p.savePlace(p.placeOf(next.from)); err != nil {
			return err
		}
	}
	if err := h.unlink(); err != nil {
		return err
	}
	if err := p.clear(&next.at); err != nil {
		return p.refuseUnusable(err)
	}
	if next.from == nil {
		return nil
	}
	if err := p.move(next.from, next.at.hasLastStart && next.at.mark.found(), h.log); err != nil {
		return fmt.Errorf("moving the commit log from %s to %s: %w", next.from.dir, p.Log, err)
	}
	h.log.Info("Moved the commit log", slog.String("from", next.from.dir), slog.String("to", p.Log))
	h.Moved = true
	return nil
}

func (h *Hold) lockFolder() (err error) {
	p := h.pair
	if !vfs.Exists(p.FS, p.Log) {
		if err := errors.Join(p.FS.MkdirAll(p.Log), p.FS.SyncDir(path.Dir(p.Log))); err != nil {
			return p.refuseUnusable(err)
		}
	}
	h.lock, err = p.lock(p.Log)
	return h.unlessFull(err)
}

// unlessFull only logs a lack of room, because a node with a full disk must still start.
func (h *Hold) unlessFull(err error) error {
	if !vfs.IsFull(err) {
		return err
	}
	h.log.Warn("The node cannot record where its commit log is", slog.Any("reason", err))
	return nil
}

// unlink removes the link that an image of version 0.4.0 has made.
func (h *Hold) unlink() error {
	p := h.pair
	if p.linked == "" {
		return nil
	}
	if err := errors.Join(p.FS.Remove(p.inside()), p.FS.SyncDir(p.Data)); err != nil || !p.isBlank() {
		return err
	}
	return h.lockFolder()
}

// clear deletes what other starts have left in a log's folder. Their undo history would show rows that this data folder has never had.
func (p *pair) clear(c *contents) error {
	names := c.empty
	if c.hasForeignMark {
		if err := vfs.RemoveAll(p.FS, path.Join(c.dir, folder.UndoDir)); err != nil {
			return err
		}
		names = append(names, smallfile.LogMark.Name)
	}
	for _, name := range names {
		if err := p.FS.Remove(path.Join(c.dir, name)); err != nil {
			return err
		}
	}
	if len(names) == 0 {
		return nil
	}
	return p.FS.SyncDir(c.dir)
}

// Claim draws the name of this start, and records it in both folders. The engine calls it after the replay and before its first write, so
// a start that the replay refuses has not made the right log a stranger.
func (h *Hold) Claim() (start string, err error) {
	p := h.pair
	c := contents{dir: p.Log, mark: loadMark(p.FS, p.Log)}
	if c.own, err = listSegments(p.FS, p.Log); err != nil {
		return "", err
	}
	start = commitlog.StartName(rand.Uint32() | 1<<31) // the segments of earlier versions have small ids
	next := p.placeOf(&c)
	next.Names, next.Starts = append(next.Names, start), append(next.Starts, start)
	if err := p.savePlace(next); err != nil {
		return p.lastName(), h.unlessFull(err)
	}
	next.Starts = []string{start}
	err = vfs.InOrder(func() error { return p.saveMark(start) }, func() error { return p.savePlace(next) })
	if err = h.unlessFull(err); err != nil {
		return "", p.refuseUnusable(err)
	}
	if p.givenUp {
		err = errors.Join(p.FS.Remove(path.Join(p.Data, smallfile.LostLogMark)), p.FS.SyncDir(p.Data))
	}
	return start, err
}

// lastName returns the newest name that the data folder has recorded, or "".
func (p *pair) lastName() string {
	if names := p.place.value.Names; len(names) > 0 {
		return names[len(names)-1]
	}
	return ""
}

// Close lets other nodes use the folder. The Hold may be nil.
func (h *Hold) Close() error {
	if h == nil || h.lock == nil {
		return nil
	}
	return h.lock.Close()
}
