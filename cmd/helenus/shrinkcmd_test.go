package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/admin"
)

// endAtRetry is an output that ends a shrink when the shrink begins to wait.
type endAtRetry func()

func (end endAtRetry) Write(p []byte) (int, error) {
	if strings.HasPrefix(string(p), "Trying again") {
		end()
	}
	return len(p), nil
}

// TestShrinkOutcome keeps two pods. Only pod 1 has an admin port, and no name resolves unless a case says so.
func TestShrinkOutcome(t *testing.T) {
	for _, c := range []struct {
		name string
		// ring is the status of pod 1, with a letter for each pod: up, down, or a blank for no member.
		ring     string
		from     int
		resolves bool
		want     error
	}{
		{name: "all have left", ring: "UU", from: 3},
		{name: "no answer in a shrink", from: 3, want: context.Canceled},
		{name: "no answer and no earlier size", want: context.Canceled},
		{name: "no answer at the same size", from: 2},
		{name: "no answer, and a pod added by hand", from: 2, resolves: true, want: context.Canceled},
		{name: "a pod that is cut off", ring: "DU", from: 3, want: context.Canceled},
		{name: "a pod that is no member", ring: "U ", from: 3, want: context.Canceled},
		{name: "a member added by hand", ring: "DUD", from: 2, want: context.Canceled},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := onePod(t, c.ring)
			n.keep, n.from, n.isUnknown = 2, c.from, func(context.Context, string) bool { return !c.resolves }
			ctx, end := context.WithCancel(t.Context())
			defer end()
			if err := n.shrink(ctx, endAtRetry(end)); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}

// onePod serves the admin port of pod 1. It answers status unless ring is empty, and all else with an error.
func onePod(t *testing.T, ring string) *numbered {
	n := &numbered{pattern: "127.0.0.%d"}
	var status admin.Status
	for i, state := range ring {
		if mark := sha256.Sum256([]byte(n.name(i))); state != ' ' {
			status.Members = append(status.Members, admin.Member{HostID: fmt.Sprintf("00000000-0000-4000-8000-%x", mark[:6]), Up: state == 'U'})
		}
	}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if ring != "" && path.Base(r.URL.Path) == admin.StatusVerb.Name {
			json.NewEncoder(w).Encode(status)
			return
		}
		w.WriteHeader(http.StatusInternalServerError)
		json.NewEncoder(w).Encode(admin.Failed("the node is starting"))
	}))
	t.Cleanup(s.Close)
	n.port = s.Listener.Addr().(*net.TCPAddr).Port
	return n
}
