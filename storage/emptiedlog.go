package storage

// Guides to restores and upgrades have the operator empty the commit log. After a drain that loses nothing. Otherwise
// the writes that were not flushed are gone, and the engine says so.

// openLog lets the commit log go on after an operator has emptied it, or has restored the data without it. It reports
// whether a log that had records is empty now.
func (e *Engine) openLog(stats *Stats) (emptied bool, err error) {
	first, found, err := e.log.First()
	if err != nil {
		return false, err
	}
	gone := e.manifest.state.reached
	switch {
	case found && e.opts.Restored && gone == 0 && first > 1: // the manifest was lost with the disk, the log was not
		gone = first - 1
	case found:
		return false, nil
	default:
		emptied = gone > 0 || e.before != nil && !e.before.flushed
		stats.LogLost = emptied && !e.opts.Restored && (e.before == nil || !e.before.flushed)
		if stats.LogLost && e.opts.LogLost != nil {
			if err := e.opts.LogLost(); err != nil {
				return false, err
			}
		}
		if e.before != nil { // the manifest may have been deleted too
			gone = max(gone, e.before.truncation.seq)
		}
		if e.changes != nil { // its positions are sequence numbers, and must not go back
			gone = max(gone, e.changes.Covered())
		}
		if emptied || e.opts.Restored || e.opts.Archive != nil { // an archive may hold segments of the former log
			e.log.NumberFrom(uint64(e.latest().UnixMilli()))
		}
	}
	if gone == 0 {
		return emptied, nil
	}
	e.log.Forgo(gone)
	return emptied, e.manifest.commit(edit(nil).released(gone))
}
