package storage

import (
	"math"
	"testing"
)

// TestWritersWaitForLateCheck lets the maintenance loop miss its turn, as it does on a busy machine. Writers that it has only slowed down
// must stop too, or the memtables would grow far beyond their space. A refusal must stay a refusal.
func TestWritersWaitForLateCheck(t *testing.T) {
	for name, before := range map[string]*pressure{"free": nil, "slowed": {rate: fastRate}, "refused": {refuse: errDiskFull}} {
		throttle := &writeThrottle{space: maxUnseen * 1000}
		throttle.left.Store(math.MaxInt64)
		throttle.pressure.Store(before)
		if throttle.wrote(1000); throttle.pressure.Load() != before {
			t.Errorf("%s writers are stopped too early", name)
		}
		throttle.wrote(1)
		if p := throttle.pressure.Load(); p == nil || (p.relieved == nil) != (name == "refused") {
			t.Errorf("%s writers get %+v", name, p)
		}
	}
}
