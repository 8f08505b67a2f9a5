package server

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/internal/fair"
)

// Running describes a request that Request.Go has moved to another goroutine, and that is still running there.
type Running struct {
	ID fair.ID
	// Task is the opcode with the beginning of Text, which is the statement.
	Task, Text string
	Arrived    time.Time
	Client     netip.AddrPort
	User       string
	// Waiting is true if the request waits for a turn, or for its client to read earlier answers.
	Waiting bool
}

// eachWatched calls f for each unanswered request that has left its connection's goroutine. The request cannot end during the call.
func (s *Server) eachWatched(f func(*Conn, *watched)) {
	for _, c := range s.all() {
		c.watches.mu.Lock()
		for w := c.watches.first; w != nil; w = w.next {
			if w.end.Load() == unanswered {
				f(c, w)
			}
		}
		c.watches.mu.Unlock()
	}
}

// Running lists the requests that run on other goroutines, oldest first. It shortens long texts.
func (s *Server) Running() (out []Running) {
	s.eachWatched(func(c *Conn, w *watched) {
		out = append(out, Running{
			ID: w.task.Tag().ID(), Task: strings.TrimSpace(fmt.Sprintf("%v %.1000s", w.request.Opcode, w.watch.Text)), Arrived: w.request.Arrived,
			Text: w.watch.Text, Client: c.remote, User: c.User(), Waiting: w.waiting(),
		})
	})
	slices.SortFunc(out, func(a, b Running) int { return a.Arrived.Compare(b.Arrived) })
	return out
}

// These are the errors of Server.Cancel.
var (
	ErrNotRunning = errors.New("no statement with this id runs on this node")
	ErrMustFinish = errors.New("the statement has begun to change something, so it runs to its end")
)

// Cancel answers a request with an error, and ends its work on all nodes. A request that changes something can be cancelled only before it
// has begun, because a part of a change must not be left behind.
func (s *Server) Cancel(id fair.ID) error {
	err := ErrNotRunning
	s.eachWatched(func(_ *Conn, w *watched) {
		switch {
		case w.task.Tag().ID() != id:
		case w.begun.Swap(true) && !w.watch.Reads:
			err = ErrMustFinish
		case w.end.CompareAndSwap(unanswered, late):
			w.request.answerInstead(fair.ErrCancelled)
			err = nil
		}
	})
	if err == nil {
		s.scheduler.Cancel(id)
	}
	return err
}

// Disconnect closes the connections that f selects, and returns their number.
func (s *Server) Disconnect(f func(from netip.AddrPort, user string) bool) (closed int) {
	for _, c := range s.all() {
		if f(c.remote, c.User()) {
			c.Close()
			closed++
		}
	}
	return closed
}
