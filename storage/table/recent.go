package table

import (
	"sync"
	"time"
)

// recentWindow is the length of a time window for recent statistics. These statistics cover two such windows, the current one and the
// previous one.
const recentWindow = 5 * time.Minute

// This type keeps the mean and the maximum of the values that were added in the current and the previous time window. Each window lasts
// for recentWindow. The zero value is empty. It is safe for concurrent use.
type recent struct {
	mu          sync.Mutex // guards the rest
	began       time.Time  // start of the current window
	now, before sums
}

type sums struct{ count, sum, most int64 }

// turn starts a new time window if the current one has lasted for recentWindow.
func (r *recent) turn(at time.Time) {
	if age := at.Sub(r.began); age >= recentWindow {
		if r.before = r.now; age >= 2*recentWindow {
			r.before = sums{}
		}
		r.now, r.began = sums{}, at
	}
}

func (r *recent) add(v int64, at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.turn(at)
	r.now.count++
	r.now.sum += v
	r.now.most = max(r.now.most, v)
}

// Recent holds the number of recent values, which may be 0, together with their mean and their maximum.
type Recent struct {
	Count, Max int64
	Mean       float64
}

func (r *recent) get(at time.Time) Recent {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.turn(at)
	n := r.now.count + r.before.count
	if n == 0 {
		return Recent{}
	}
	return Recent{Count: n, Max: max(r.now.most, r.before.most), Mean: float64(r.now.sum+r.before.sum) / float64(n)}
}
