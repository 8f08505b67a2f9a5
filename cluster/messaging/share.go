package messaging

import "github.com/helenusdb/helenus/cql/workers"

// One goroutine reads all requests of a peer, and one reads all of its replies. A busy peer sends more than one core can handle. So these
// goroutines first collect the reads and writes of one read from the socket, and then share them with idle cores. All other messages are
// handled in the order of their arrival.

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
	// pause, unless nil, is called after every replyBatch tasks that the connection's goroutine has run.
	pause func()
	ran   int
}

// add collects a task of the given verb. If the order matters for the verb, add runs the task at once, after the collected ones.
func (s *tasks) add(v Verb, t task) {
	if !v.trait().shared {
		s.run()
		s.runOwn(&t)
	} else if s.list = append(s.list, t); len(s.list) == mostTasks {
		s.run()
	}
}

// run returns when each collected task has either ended or been taken by a helper goroutine.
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
		for some := b.TakeSome(); len(some) > 0; some = b.TakeSome() {
			for i := range some {
				some[i].run()
			}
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
