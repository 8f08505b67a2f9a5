package exec

import (
	"encoding/binary"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// listPath returns the cell path of a new list element. The path sorts after all existing paths, or before them if "front" is true.
//
// A plain write derives the path from the node's timestamp for the request, so that the appends of one connection keep their order. A
// conditional write derives it from its Paxos ballot. The list then follows the order of the Paxos rounds, even if the nodes' clocks
// differ. Source: org.apache.cassandra.cql3.statements.CQL3CasRequest.CASUpdateParameters.
func (st *writeState) listPath(front bool) schema.UUID {
	st.elements++
	e := row.NewElement{Micros: st.timestamp, Front: front, Number: st.elements}
	if !st.conditional {
		e.Micros, e.Author = st.nodeTimestamp(), st.author()
	}
	return e.Path()
}

// authorOf returns a number that tells the node of a Writer from other nodes. It comes from the random part of the node's time UUIDs.
func authorOf(w Writer) uint32 {
	id := w.TimeUUID()
	return binary.BigEndian.Uint32(id[12:])
}
