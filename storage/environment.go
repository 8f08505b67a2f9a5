package storage

import (
	"errors"
	"log/slog"
	"sync"
	"time"
)

// environment is what all parts of an engine share. Open sets it.
type environment struct {
	opts Options
	dir  string         // "" in memory
	stop chan struct{}  // closed by Close
	kept sync.WaitGroup // the goroutines that Close waits for
}

// now returns the time that decides what has expired.
func (env *environment) now() time.Time {
	if f := env.opts.Compaction.Now; f != nil {
		return f()
	}
	return time.Now()
}

// stopped reports whether the engine is closing.
func (env *environment) stopped() bool {
	select {
	case <-env.stop:
		return true
	default:
		return false
	}
}

// report logs an error of background work, unless it is nil.
func (env *environment) report(err error, doing string) {
	if err != nil && !errors.Is(err, ErrClosed) {
		env.opts.Log.Error("Storage: "+doing+" failed", slog.Any("error", err))
	}
}

func (env *environment) latest() time.Time {
	if f := env.opts.Compaction.Latest; f != nil {
		return f()
	}
	return env.now()
}
