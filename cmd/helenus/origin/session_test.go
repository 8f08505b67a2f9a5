package origin_test

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/origin"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/helenustest"
)

// TestSessionIsReplaced takes the connections from a session whose node still counts as up. Requests must work again by themselves.
func TestSessionIsReplaced(t *testing.T) {
	c, err := origin.Connect(origin.Options{
		Hosts: []string{helenustest.Start(t).Address()}, DC: "datacenter1", Dialer: &origin.Dialer{},
		Timeouts: func() cql.Timeouts { return cql.Timeouts{Range: time.Minute} },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if origin.HasLostNode(t.Context(), c.Session()) {
		t.Fatal("a sound session counts as having lost a node")
	}
	c.Session().Close()
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		if _, _, err := c.Clocks(t.Context()); err == nil {
			return
		} else if time.Since(began) > time.Minute {
			t.Fatal(err)
		}
	}
}
