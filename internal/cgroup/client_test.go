package cgroup

import (
	"context"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

func TestQuota(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		q := &Quota{limit: 100}
		reserve := func(bytes int64, want bool) func() {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			release, err := q.Reserve(ctx, bytes)
			if (err == nil) != want {
				t.Fatalf("reserving %d bytes: %v", bytes, err)
			}
			return release
		}
		first, second := reserve(60, true), reserve(40, true)
		reserve(1, false)
		first()
		reserve(1000, false)
		second()
		reserve(1000, true)
	})
}
