package admin

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// slowNode needs an hour for each piece of work, unless its context ends first.
type slowNode struct{ *fakeNode }

func work(ctx context.Context) error {
	select {
	case <-ctx.Done():
	case <-time.After(time.Hour):
	}
	return ctx.Err()
}

func (slowNode) Flush(ctx context.Context, _ []*schema.Table) error { return work(ctx) }

func (slowNode) VerifyTables(ctx context.Context, _ operations.Verify, _ []*schema.Table) error {
	return work(ctx)
}

func (slowNode) ViewBuildStatus(ctx context.Context, _, _ string) (map[string]string, error) {
	return nil, work(ctx)
}

func (slowNode) SnapshotSpace() (map[[2]string]int64, error) { return nil, nil }

func (slowNode) TableStats(*schema.Table) (operations.TableStats, error) {
	time.Sleep(time.Minute + time.Second)
	return operations.TableStats{}, nil
}

// TestWorkOfVerbsEnds checks when the work of a verb ends, for a caller that leaves after some time.
func TestWorkOfVerbsEnds(t *testing.T) {
	const late = "has not ended within 1m0s"
	for _, v := range []struct {
		verb         string
		waits, works time.Duration
		answer       string
	}{
		{"viewbuildstatus", time.Second, time.Second, ""}, {"viewbuildstatus", 2 * time.Hour, time.Minute, late},
		{"tablestats", 2 * time.Hour, time.Minute + time.Second, late},
		{"verify", time.Second, time.Second, ""}, {"verify", 2 * time.Hour, time.Hour, "{}"}, {"flush", time.Second, time.Hour, "{}"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, leave := context.WithCancel(t.Context())
			defer time.AfterFunc(v.waits, leave).Stop()
			s, began := New(slowNode{newFake()}, Options{Log: slog.New(slog.DiscardHandler)}), time.Now()
			_, answer := send(s, func(r *http.Request) { *r = *r.WithContext(ctx) }, v.verb, "{}")
			if took := time.Since(began); took != v.works || !strings.Contains(answer, v.answer) {
				t.Errorf("%s for a caller that waits %v: %s after %v", v.verb, v.waits, answer, took)
			}
		})
	}
}
