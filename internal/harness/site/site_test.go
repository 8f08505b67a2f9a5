package site_test

import (
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
)

// TestDeadNodeIsShown is the example in CONTRIBUTING.md.
func TestDeadNodeIsShown(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := site.Start(t, 3, "num_tokens: 4")
		s.Nodes[2].CutOff()
		took := harness.Await(t, "the node is down", func() bool { return strings.Contains(s.Tool(0, "status"), "\nDN ") })
		if took > 10*time.Second {
			t.Errorf("the failure is noticed after %v", took)
		}
	})
}
