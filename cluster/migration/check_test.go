package migration

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// unsupportedWithTrigger returns the unsupported objects of an origin whose system_schema lists one trigger.
func unsupportedWithTrigger(t *testing.T) []string {
	t.Helper()
	_, left, err := schemaOf(schema.Records{"triggers": {{"keyspace_name": []byte("k"), "table_name": []byte("rows"), "trigger_name": []byte("audit")}}})
	if err != nil {
		t.Fatal(err)
	}
	return left
}

// TestTriggerStopsCheck checks that no flag lets a migration begin while the origin has a trigger, whose writes Helenus would lack.
func TestTriggerStopsCheck(t *testing.T) {
	for _, skip := range []bool{false, true} {
		if err := checkUnsupported(unsupportedWithTrigger(t), skip); err == nil || !strings.Contains(err.Error(), "triggers: k.rows") {
			t.Errorf("a trigger, with --skip-unsupported=%v: %v", skip, err)
		}
		if err := checkUnsupported([]string{"functions: f"}, skip); (err == nil) != skip {
			t.Errorf("a function, with --skip-unsupported=%v: %v", skip, err)
		}
	}
}

// TestNewTriggerStopsStep gives the origin a trigger after the migration has begun.
func TestNewTriggerStopsStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMove(t, 1)
		defer m.stop()
		var l *life
		for _, h := range m.hosts {
			l = m.start(h)
		}
		if !m.runUntil(time.Minute, func() bool { return l.service.current.Load() != nil }) {
			t.Fatal("the node does not reach the origin")
		}
		checkOrigin := func() error {
			var got atomic.Pointer[error]
			m.tasks.Go(func() { got.Store(new(l.service.current.Load().checkOrigin(l.ctx, m.record()))) })
			if !m.runUntil(time.Minute, func() bool { return got.Load() != nil }) {
				t.Fatal("the check of the origin does not end")
			}
			return *got.Load()
		}
		if err := checkOrigin(); err != nil {
			t.Fatal("without a trigger:", err)
		}
		m.unsupported = unsupportedWithTrigger(t)
		if err := checkOrigin(); err == nil || !strings.Contains(err.Error(), "triggers: k.rows") {
			t.Error("with a trigger:", err)
		}
	})
}
