package messaging

import "github.com/helenusdb/helenus/internal/workers"

// One goroutine reads all requests from a peer, and another reads all replies from that peer. A busy peer sends more than one core can
// handle. So each time these goroutines read from the socket, they collect the messages that read or write data, and share that work with
// idle cores. All other messages are handled in the order of their arrival.

// mostTasks limits how many messages are collected before the first of them is handled.
const mostTasks = 1024

// task is a request with its handler, or a reply with the callback of its call.
type task struct {
	handler Handler
	request *Request
	reply   func([]byte, error)
	body    []byte
	err     error
}

func (t *task) run() {
	if t.handler != nil {
		t.handler(t.request, t.reply)
	} else {
		t.reply(t.body, t.err)
	}
}

// tasks holds the messages that the goroutine of one connection has collected. It belongs to that goroutine.
type tasks struct {
	m    *Messenger
	list []task
	// This optional callback is called each time the connection's goroutine has run another replyBatch tasks.
	pause func()
	ran   int
}

// This method collects a task of the given verb. If the verb's messages must be handled in order, it instead runs the collected tasks and
// then the new task, at once.
func (s *tasks) add(v Verb, t task) {
	if !v.trait().shared {
		s.run()
		s.runOwn(&t)
	} else if s.list = append(s.list, t); len(s.list) == mostTasks {
		s.run()
	}
}

// This method runs the collected tasks. It returns when each has either ended or been taken by a helper goroutine.
func (s *tasks) run() {
	if len(s.list) < workers.WorthSharing {
		for i := range s.list {
			s.runOwn(&s.list[i])
		}
		clear(s.list)
		s.list = s.list[:0]
		return
	}
	b := workers.Share(s.list, s.m.running.Go, func(b *workers.Backlog[task]) {
		for t := b.Take(); t != nil; t = b.Take() {
			t.run()
		}
	})
	s.list = make([]task, 0, len(s.list))
	for t := b.Take(); t != nil; t = b.Take() {
		s.runOwn(t)
	}
}

func (s *tasks) runOwn(t *task) {
	t.run()
	if s.ran++; s.ran%replyBatch == 0 && s.pause != nil {
		s.pause()
	}
}
