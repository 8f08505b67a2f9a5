package guardrail

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/redact"
)

// Rails holds the guardrails in force on a node. It is safe for concurrent use.
type Rails struct {
	config atomic.Pointer[Config]
	disks  atomic.Pointer[Disks]
	log    *slog.Logger

	mu       sync.Mutex // serialises changes, and guards the fields below
	logged   [ruleCount][capacity]window
	diskTold [2]window
}

// window counts the reports in a period of time, to limit their rate.
type window struct {
	began time.Time
	used  int
}

func (w *window) allow(n int, period time.Duration) bool {
	if time.Since(w.began) >= period {
		*w = window{began: time.Now()}
	}
	w.used = min(w.used+1, n+1)
	return w.used <= n
}

// New returns the guardrails of a node. It logs violations to log.
func New(c Config, log *slog.Logger) *Rails {
	r := &Rails{log: log}
	r.config.Store(&c)
	return r
}

// Config returns the current settings. The caller must not change them.
func (r *Rails) Config() *Config { return r.config.Load() }

// Change calls edit with a copy of the settings. The copy takes effect unless edit returns an error.
func (r *Rails) Change(edit func(*Config) error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	old := r.Config()
	c := *old
	if err := edit(&c); err != nil {
		return err
	}
	r.config.Store(&c)
	for _, s := range Settings {
		if from, to := old.Get(s), c.Get(s); from != to {
			r.log.Info(fmt.Sprintf("Updated %s from %s to %s", s.Name, from, to))
		}
	}
	return nil
}

// Request returns the Guard for a request.
func (r *Rails) Request(c Client) Guard { return Guard{rails: r, config: r.Config(), client: c} }

// SSTable returns the Guard for writing an SSTable. It returns nil if r is nil, or if no guardrail on partitions or collections is set.
func (r *Rails) SSTable() *Guard {
	if r == nil || !slices.ContainsFunc([]Rule{PartitionSize, PartitionTombstones, CollectionSize, CollectionItems}, r.Config().On) {
		return nil
	}
	return &Guard{rails: r, config: r.Config()}
}

// Indexes checks an index search over n SSTables against the guardrail. The result "warns" is true if n exceeds the warning threshold, and
// "fails" is true if n exceeds the failure threshold. This guardrail applies to all roles, including superusers. r may be nil.
func (r *Rails) Indexes(n int) (warns, fails bool) {
	if r == nil {
		return false, false
	}
	v := &r.Config().values[SSTableIndexes]
	return v[warn].on && int64(n) > v[warn].n, v[fail].on && int64(n) > v[fail].n
}

// linesPerMinute limits the log lines of each rule and level, because clients can cause any number of violations.
const linesPerMinute = 20

func (r *Rails) logViolation(rule Rule, l level, text string) {
	n, period := linesPerMinute, time.Minute
	if rule == DiskUsage {
		n, period = 1, diskNotice
	}
	r.mu.Lock()
	allowed := r.logged[rule][l].allow(n, period)
	r.mu.Unlock()
	if !allowed {
		return
	}
	ctx := redact.Quoting("Guardrail " + cmp.Or(rules[rule].name, rules[rule].stem) + " violated")
	if l == fail {
		r.log.ErrorContext(ctx, text)
	} else {
		r.log.WarnContext(ctx, text)
	}
}
