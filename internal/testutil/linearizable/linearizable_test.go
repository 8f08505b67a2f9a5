package linearizable

import (
	"testing"
	"time"
)

// TestCheck checks that linearizable histories pass and others fail.
func TestCheck(t *testing.T) {
	for _, c := range []struct {
		name string
		run  func(h *History)
		good bool
	}{
		{"a read behind a write", func(h *History) {
			h.Begin(Step{Key: "a", To: 1}, 0)(Result{Applied: true}, 1)
			h.Begin(Step{Key: "a", Read: true}, 2)(Result{Value: 1}, 3)
		}, true},
		{"a read that misses it", func(h *History) {
			h.Begin(Step{Key: "a", To: 1}, 0)(Result{Applied: true}, 1)
			h.Begin(Step{Key: "a", Read: true}, 2)(Result{}, 3)
		}, false},
		{"a write that nobody heard of, read later", func(h *History) {
			h.Begin(Step{Key: "a", To: 1}, 0)
			h.Begin(Step{Key: "a", Read: true}, 2)(Result{}, 3)
			h.Begin(Step{Key: "a", Read: true}, 4)(Result{Value: 1}, 5)
		}, true},
		{"a write that came and went", func(h *History) {
			h.Begin(Step{Key: "a", To: 1}, 0)
			h.Begin(Step{Key: "a", Read: true}, 2)(Result{Value: 1}, 3)
			h.Begin(Step{Key: "a", Read: true}, 4)(Result{}, 5)
		}, false},
		{"two that found the same", func(h *History) {
			h.Begin(Step{Key: "a", To: 1}, 0)(Result{Applied: true}, 5)
			h.Begin(Step{Key: "a", To: 2}, 0)(Result{Applied: true}, 5)
		}, false},
		{"a refusal that saw what was there", func(h *History) {
			h.Begin(Step{Key: "a", To: 1}, 0)(Result{Applied: true}, 5)
			h.Begin(Step{Key: "a", To: 2}, 0)(Result{Value: 1}, 5)
			h.Begin(Step{Key: "b", Read: true}, 6)(Result{}, 7)
		}, true},
	} {
		var h History
		c.run(&h)
		if err := h.Check(time.Second); (err == nil) != c.good {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}
