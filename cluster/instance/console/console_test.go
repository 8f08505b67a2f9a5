package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/admin"
)

func TestBoundsOfCalls(t *testing.T) {
	c := New(Options{})
	status := func(bytes int) int {
		w := httptest.NewRecorder()
		c.ServeCall(w, httptest.NewRequest(http.MethodPost, "/console/logout", strings.NewReader(strings.Repeat(" ", bytes))), admin.Visitor{})
		return w.Code
	}
	if fits, over := status(maxBody), status(maxBody+1); fits != http.StatusOK || over != http.StatusRequestEntityTooLarge {
		t.Errorf("the largest body: %d, a byte more: %d", fits, over)
	}
	c.calls.Add(maxCalls)
	if got := status(0); got != http.StatusServiceUnavailable {
		t.Errorf("one call too many: %d", got)
	}
	c.calls.Add(-1)
	if got := status(0); got != http.StatusOK {
		t.Errorf("after a call has ended: %d", got)
	}
}
