package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/transfer"
)

const (
	// fileTries is how many times the receiver asks for a file that keeps arriving with a wrong checksum.
	fileTries = 3
	// maxAhead limits the files on one connection that have been requested but are not yet stored. The requests must fit into the sockets'
	// buffers, because the sender reads no requests while it sends a file.
	maxAhead = 64
	// maxReceiving is how many sessions may receive files at once. Further sessions open their connections and then wait.
	maxReceiving = 3
)

// receiving is the receiver's state of one session.
type receiving struct {
	*tracker
	control *link
	data    []*link
	// This channel is the semaphore Service.turns, which limits how many sessions receive files at once.
	turns   chan struct{}
	endTurn func()
}

// Pull copies the tables and ranges in "wants" from another node. Whenever the files of a table have become live, Pull calls the callback
// "committed" with the table's index in "wants". A retry can then leave that table out.
func (s *Service) Pull(ctx context.Context, from netip.AddrPort, host schema.UUID, plan Plan, wants []Want, committed func(i int)) (err error) {
	if !s.opts.Engine.HasFiles() {
		return ErrNoFiles
	}
	id := s.opts.NewID()
	var links []*link
	for i := range 1 + s.opts.Connections {
		c, err := s.opts.Dial(ctx, from, host)
		if err != nil {
			return err
		}
		l := &link{rw: c}
		defer l.keepAlive(s.opts.KeepAlive)()
		hangUp := func() { _ = c.Close() }
		defer hangUp()
		defer context.AfterFunc(ctx, hangUp)()
		a, err := l.ask(&message{Kind: kindInit, Plan: plan, Session: id, Control: i == 0}, nil)
		if err != nil {
			return err
		}
		if a.NoFiles {
			return ErrNoFiles
		}
		links = append(links, l)
	}
	s.mu.Lock()
	r := &receiving{s.trackLocked(id, plan, from, false), links[0], links[1:], s.turns, sync.OnceFunc(func() { <-s.turns })}
	s.mu.Unlock()
	if err = r.run(ctx, wants, committed); err != nil && ctx.Err() == nil {
		// This message is only for the sender's log. Closing the connection ends the session in any case.
		_ = r.control.send(failed(err))
	}
	r.ended(err)
	return err
}

func (r *receiving) run(ctx context.Context, wants []Want, committed func(i int)) error {
	wants = slices.Clone(wants)
	tables := make([]*transfer.Incoming, len(wants))
	for i, w := range wants {
		var err error
		if tables[i], err = r.opts.Engine.Transfers().Incoming(w.Table); err != nil {
			return err
		}
		defer tables[i].Close()
		wants[i].Largest = tables[i].Largest()
	}
	if err := r.receive(ctx, tables, wants, committed); err != nil || ctx.Err() != nil {
		return cmp.Or(ctx.Err(), err)
	}
	_, err := r.control.ask(&message{Kind: kindComplete}, nil)
	return err
}

// receive waits until fewer than maxReceiving other sessions are receiving, and then receives the files if the disk has room for them.
func (r *receiving) receive(ctx context.Context, tables []*transfer.Incoming, wants []Want, committed func(i int)) error {
	select {
	case r.turns <- struct{}{}:
		defer r.endTurn()
	case <-ctx.Done():
		return ctx.Err()
	}
	a, err := r.control.ask(&message{Kind: kindPrepare, Wants: wants}, nil)
	if err != nil {
		return err
	}
	if len(a.Parts) != len(wants) {
		return errMalformed
	}
	need := r.prepared(a.Parts)
	for _, in := range tables {
		room, err := in.Room()
		if err != nil {
			return err
		}
		if need > max(room, 0) {
			return fmt.Errorf("the stream has %d bytes, but the disk has room for only %d", need, room)
		}
	}
	return r.files(ctx, tables, a.Parts, committed)
}

// This method receives all files, and commits each table after the table's last file has arrived. It spreads the files so that each data
// connection carries about the same number of bytes.
func (r *receiving) files(ctx context.Context, tables []*transfer.Incoming, parts [][]transfer.Part, committed func(i int)) error {
	queues, loads, missing := make([][]asked, len(r.data)), make([]int64, len(r.data)), make([]int, len(tables))
	for table, list := range parts {
		for file, p := range list {
			least := slices.Index(loads, slices.Min(loads))
			queues[least] = append(queues[least], asked{message: &message{Kind: kindFile, Table: table, File: file, Indexes: true}, part: p})
			loads[least] += p.Bytes
		}
		missing[table] = len(list)
	}
	group, running := errgroup.WithContext(ctx)
	var committing sync.Mutex // guards missing
	arrived := func(table int) error {
		committing.Lock()
		defer committing.Unlock()
		if missing[table]--; missing[table] > 0 || running.Err() != nil {
			return running.Err()
		}
		err := tables[table].Commit(ctx)
		if err == nil {
			committed(table)
		}
		if slices.Max(missing) == 0 {
			// All files have arrived, so another session may begin to receive now. It need not wait for this session's last answers.
			r.endTurn()
		}
		return err
	}
	for i, l := range r.data {
		group.Go(func() error { return r.drain(running, l, queues[i], tables, arrived) })
	}
	return group.Wait()
}

// The type "asked" is a request that the receiver sends on a data connection.
type asked struct {
	*message
	part  transfer.Part
	tries int
}

// drain receives the queued files on one connection. Syncing, indexing and committing the files can take minutes, so another goroutine
// does that work. Otherwise nobody would read the connection meanwhile, and the sender would give up.
func (r *receiving) drain(ctx context.Context, l *link, queue []asked, tables []*transfer.Incoming, arrived func(table int) error) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	written, room := make(chan writtenFile, maxAhead), make(chan struct{}, maxAhead)
	var keeping sync.WaitGroup
	keeping.Go(func() {
		for f := range written {
			err := f.keep(ctx)
			if err == nil {
				r.update(func(p *operations.StreamProgress) { p.FilesDone++ })
				err = arrived(f.table)
			}
			if err != nil {
				fail(err)
			}
			room <- struct{}{}
		}
	})
	for range maxAhead {
		room <- struct{}{}
	}
	err := r.fetch(ctx, l, queue, tables, written, room)
	close(written)
	keeping.Wait()
	return cmp.Or(context.Cause(ctx), err)
}

// writtenFile is a file that has arrived but is not yet durable. The function "keep" syncs and indexes the file, and comes from
// transfer.Incoming.Receive.
type writtenFile struct {
	table int
	keep  func(context.Context) error
}

// fetch requests and receives the queued files. It sends requests ahead, so that the sender does not wait between two files. The channel
// "room" is a semaphore that limits how many files are outstanding: each file takes one element from the channel.
func (r *receiving) fetch(ctx context.Context, l *link, queue []asked, tables []*transfer.Incoming, written chan<- writtenFile, room <-chan struct{}) error {
	var sent []asked
	for len(queue)+len(sent) > 0 && ctx.Err() == nil {
		for ; len(queue) > 0; queue = queue[1:] {
			if q := queue[0]; q.Kind == kindFile && q.tries == 0 {
				if len(room) == 0 && len(sent) > 0 {
					break
				}
				<-room
			}
			if err := l.send(queue[0].message); err != nil {
				return err
			}
			sent = append(sent, queue[0])
		}
		q := sent[0]
		if sent = sent[1:]; q.Kind == kindReceived {
			if _, err := l.answer(q.message, nil); err != nil {
				return err
			}
			continue
		}
		keep, err := r.file(l, tables[q.Table], q)
		if q.tries++; errors.Is(err, errChecksum) && q.tries < fileTries {
			queue = slices.Insert(queue, 0, q)
			continue
		}
		if err != nil {
			return err
		}
		written <- writtenFile{q.Table, keep}
		queue = slices.Insert(queue, 0, asked{message: &message{Kind: kindReceived, Table: q.Table, File: q.File}})
	}
	return nil
}

// file receives the answer to a request for a file.
func (r *receiving) file(l *link, in *transfer.Incoming, q asked) (keep func(context.Context) error, err error) {
	return in.Receive(q.part, func(sink sstable.Sink) error {
		_, err := l.answer(q.message, func(component string, offset int64, b []byte) error {
			r.moved(len(b))
			return sink(component, offset, b)
		})
		return err
	})
}
