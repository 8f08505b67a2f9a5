package session

import (
	"encoding/binary"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/parser/ast"
)

// A schema change can give a prepared statement other types, while its id stays the same. A client that still has the old types would
// encode values and decode rows wrongly. It is not enough to forget the statement, because the first client that prepares it again would
// hide the change from all others. So once the types of a statement have changed, each connection must prepare it for itself. Drivers
// prepare a statement on the connection that has answered Unprepared.

// signature identifies the names and types of a statement's bind markers and result columns.
type signature struct{ markers, result [16]byte }

// typeHistory is shared by all plans that have had one prepared id.
type typeHistory struct {
	first signature
	// changed is true once any of the plans has had another signature than the first.
	changed atomic.Bool
}

// typeHistories finds the history of a prepared id, also after the statement has left the cache. It is safe for concurrent use.
type typeHistories struct {
	mu sync.Mutex
	// When "recent" is full, it replaces "older". So at least the last maxHistories ids are known.
	recent, older map[[16]byte]*typeHistory
}

// maxHistories is about the number of statements that fit into a cache of the default size.
const maxHistories = defaultCacheBytes / entryBytes

// keep stores the history of an id unless one is known already, and returns the stored history.
func (t *typeHistories) keep(id [16]byte, history *typeHistory) *typeHistory {
	t.mu.Lock()
	defer t.mu.Unlock()
	if known := t.recent[id]; known != nil {
		return known
	}
	if known := t.older[id]; known != nil {
		history = known
	}
	if t.recent == nil || len(t.recent) >= maxHistories {
		t.older, t.recent = t.recent, map[[16]byte]*typeHistory{}
	}
	t.recent[id] = history
	return history
}

// noteTypes gives a new plan of a prepared statement its signature and its history.
func (h *Handler) noteTypes(st *statement) {
	st.signature = signature{markers: wire.MetadataID(st.variables), result: st.resultID}
	history := &typeHistory{first: st.signature}
	if cached := h.prepared.get(st.id); cached != nil {
		history = cached.history
	}
	st.history = h.histories.keep(st.id, history)
	if st.signature != st.history.first {
		st.history.changed.Store(true)
	}
}

// retyped reports whether clients may know the prepared statement s with other types than it has now.
func (s *statement) retyped() bool { return s.history.changed.Load() }

// learnTypes records that the client gets the types of st in the answer to a PREPARE.
func (c *conn) learnTypes(st *statement) {
	if st.result != nil {
		c.results.add(st)
	}
	if !st.retyped() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.learned == nil || len(c.learned) >= maxHistories {
		c.learned = map[[16]byte]signature{}
	}
	c.learned[st.id] = st.signature
}

// knowsTypes reports whether the client may execute st without preparing it again.
func (c *conn) knowsTypes(st *statement) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.learned[st.id] == st.signature
}

// A node knows only the types that it has seen since its start. A client may have prepared a statement earlier, or on another node. From
// protocol v5 on, it says which result columns it knows. An older client is spared their description only if it must know them.

// preparedResults remembers some of the statements that a connection has prepared, with their result columns. A statement takes the
// place of an earlier one that has the same position. It is safe for concurrent use.
type preparedResults [64]atomic.Uint64

// place returns the position of a statement, and the value that stands for its id and its result columns.
func (p *preparedResults) place(st *statement) (*atomic.Uint64, uint64) {
	return &p[int(st.id[0])%len(p)], binary.BigEndian.Uint64(st.id[8:]) ^ binary.BigEndian.Uint64(st.resultID[:])
}

func (p *preparedResults) add(st *statement) {
	place, mark := p.place(st)
	place.Store(mark)
}

func (p *preparedResults) has(st *statement) bool {
	place, mark := p.place(st)
	return place.Load() == mark
}

// knowsResult reports whether a client before protocol v5 can decode the rows of st without their description. Some drivers keep the
// old result columns when they prepare again, so a PREPARE proves nothing if the columns have changed, or if any added column changes them.
func (c *conn) knowsResult(st *statement) bool {
	return !st.retyped() && !st.selectsAll && c.results.has(st)
}

// selectsAll reports whether a statement returns the rows of a SELECT *.
func selectsAll(st ast.Statement) bool {
	switch st := st.(type) {
	case *ast.Select:
		return len(st.Items) == 0 && !st.JSON
	case *ast.Transaction:
		return st.Select != nil && selectsAll(st.Select.Statement)
	}
	return false
}
