package hint

import (
	"errors"
	"io/fs"
	"log/slog"
	"math"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Hints give way to data, because a repair can make up for hints, whereas a full disk refuses the writes of clients. The room for hints is
// their own size plus the free space above a reserve. No more hints are stored once they take half of that room. If other files then grow
// until the hints take two thirds, stored hints are deleted.
const (
	// The reserve is 1/reservePart of the volume or maxReserve bytes, whichever is less. That is twice the free space at which the storage
	// engine refuses writes.
	reservePart = 10
	maxReserve  = 2 << 30
	// sparedBytes is how many bytes of hints each node may always get. Dropping them would not help the disk, and a node that is away
	// for a moment should not lose its hints to one that is dead.
	sparedBytes = 4 << 20
	// settleTime is the age below which a file is not deleted. A write at ANY may still turn out to have its only copy there.
	settleTime = 15 * time.Second
	// warnEvery is the shortest time between two warnings about refused hints.
	warnEvery = 10 * time.Minute
)

// measureRoom sets how many more bytes of hints may be stored. It returns the size of the hint files, and the room for hints.
func (k *Keeper) measureRoom() (stored, room int64) {
	stored = sliceutil.Sum(k.files, func(f *file) int64 { return f.size })
	free, total, err := k.opts.Space(k.opts.Dir)
	if errors.Is(err, fs.ErrNotExist) { // the first flush creates the folder
		free, total, err = k.opts.Space(path.Dir(k.opts.Dir))
	}
	if room = stored + free - min(total/reservePart, maxReserve); err != nil {
		room = math.MaxInt64 // no hint is given up because the free space is unknown
	} else if stored > 0 && k.opts.Owed != nil {
		room -= k.opts.Owed()
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.allowed = room/2 - stored - k.buffered
	return stored, room
}

// giveWay deletes hints whose room the data need, and logs what was deleted or refused.
func (k *Keeper) giveWay() {
	if stored, room := k.measureRoom(); stored > room/3*2 && !k.holdsLastCopy() {
		for f := k.expendable(); f != nil && stored > room/2; f = k.expendable() {
			k.opts.Log.Warn("Hints were deleted because the disk is filling up, so their writes wait for a repair",
				slog.String("for", f.host.String()), slog.Int64("bytes", f.size-f.read))
			k.remove(f)
			stored -= f.size
			k.mu.Lock()
			if len(k.buffers[f.host]) == 0 && !slices.ContainsFunc(k.files, func(x *file) bool { return x.host == f.host }) {
				// No delivery will end this hint window.
				delete(k.oldest, f.host)
			}
			k.mu.Unlock()
		}
		k.measureRoom()
	}
	// An idle node must not read the Env's clock, because that clock saves itself while it is in use.
	if k.crowdedOut.Load() > 0 && k.env.Now().Sub(k.warned) >= warnEvery {
		k.warned = k.env.Now()
		k.opts.Log.Warn("Hints were dropped because the disk is filling up, so their writes wait for a repair",
			slog.Int64("hints", k.crowdedOut.Swap(0)))
	}
}

// expendable returns the file that should be deleted first, or nil. That is the oldest file of the node with the most hints.
func (k *Keeper) expendable() (worst *file) {
	now := k.env.Now()
	k.mu.Lock()
	defer k.mu.Unlock()
	for i, f := range k.files {
		delivering := k.sending[f.host] && !slices.ContainsFunc(k.files[:i], func(x *file) bool { return x.host == f.host })
		if !delivering && now.Sub(f.written) >= settleTime && k.bytes[f.host] > sparedBytes && (worst == nil || k.bytes[f.host] > k.bytes[worst.host]) {
			worst = f
		}
	}
	return worst
}
