package commitlog

// syncPoint stands for one sync of the log.
type syncPoint struct {
	log *Log
	// number counts the syncs of the log.
	number uint64
	// done is closed when the sync has ended. The field err then holds its result.
	done chan struct{}
	err  error
	// then holds the callbacks of Commit.Then. Log.mu guards it.
	then []func(error)
}

// newSyncPoint returns the sync after Log.point.
func (l *Log) newSyncPoint() *syncPoint {
	p := &syncPoint{log: l, done: make(chan struct{})}
	if l.point != nil {
		p.number = l.point.number + 1
	}
	return p
}

// end reports the result of the sync. The callbacks get a goroutine of their own, because one that appends may have to wait for the syncer.
func (p *syncPoint) end(err error) {
	p.log.mu.Lock()
	then := p.then
	p.then, p.err = nil, err
	close(p.done)
	p.log.mu.Unlock()
	if len(then) > 0 {
		go func() {
			for _, f := range then {
				f(err)
			}
		}()
	}
}

// Commit lets the caller of an append wait until the record is as durable as the mode promises. The zero value has nothing to wait for.
//
// An append does not start a sync, but Wait and Then do. So a caller can append several records, and then pay for one sync.
type Commit struct{ point *syncPoint }

// Wait returns when the record is durable, or with the error that prevents it.
func (c Commit) Wait() error {
	p := c.point
	if p == nil {
		return nil
	}
	p.log.mu.Lock()
	p.log.wantLocked(p)
	p.log.mu.Unlock()
	<-p.done
	return p.err
}

// Then passes the result of Wait to f, and does not wait itself. If the result is known already, it calls f before it returns. The
// callbacks of one sync run one after another, so f should not block.
func (c Commit) Then(f func(error)) {
	if c.point == nil || c.point.log.opts.InStep || !c.enlist(f) {
		f(c.Wait())
	}
}

// enlist adds a callback to the sync, unless the sync has ended.
func (c Commit) enlist(f func(error)) (added bool) {
	p := c.point
	p.log.mu.Lock()
	defer p.log.mu.Unlock()
	if c.Done() {
		return false
	}
	p.then = append(p.then, f)
	p.log.wantLocked(p)
	return true
}

// Later returns the one of two Commits of a log that includes the other.
func (c Commit) Later(other Commit) Commit {
	if c.point == nil || (other.point != nil && other.point.number > c.point.number) {
		return other
	}
	return c
}

// Done reports whether Wait would return at once.
func (c Commit) Done() bool {
	if c.point == nil {
		return true
	}
	select {
	case <-c.point.done:
		return true
	default:
		return false
	}
}

// wantLocked tells the syncer that somebody waits for a sync, unless that sync has begun.
func (l *Log) wantLocked(p *syncPoint) {
	if p == l.point && !l.wanted {
		l.wanted = true
		l.wake()
	}
}

// waitsLocked reports whether an append is acknowledged only after a sync.
func (l *Log) waitsLocked() bool { return l.opts.Mode != Periodic || l.late || l.full }

// Tail returns a Commit for all records so far. It causes no sync if they are synced already.
func (l *Log) Tail() Commit {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case !l.waitsLocked():
		return Commit{}
	case l.seq == l.taken:
		return Commit{l.begun}
	}
	return Commit{l.point}
}
