package coordinator

import (
	"encoding/binary"
	"errors"
	"net/netip"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// serveRelays registers the handlers for writes that are relayed to another data center. The handler for Relay forwards the writes of
// remote coordinators to the local replicas. The handler for Relayed receives the results of the writes that remote nodes have forwarded
// for this node.
func (c *Coordinator) serveRelays(s Server) {
	s.Handle(messaging.Relay, c.forward)
	s.Handle(messaging.Relayed, func(q *messaging.Request, reply func([]byte, error)) {
		if c.takeReport(q.From, q.Body); reply != nil {
			reply(nil, nil)
		}
	})
}

// This method runs on the node that receives a write for its whole data center. It sends the write to the replicas there, as an ordinary
// request with the coordinator's epoch and deadline. The first of those replicas is this node, whose result becomes the reply to the Relay
// request. The result of each other replica goes back to the coordinator in a Relayed message.
func (c *Coordinator) forward(q *messaging.Request, reply func([]byte, error)) {
	if reply == nil {
		return
	}
	report := func(body []byte) {
		c.net.Call(q.From, messaging.Message{Verb: messaging.Relayed, Body: body, Timeout: c.timeouts.Load().Write}, nil)
	}
	// An empty request is a probe, with which a coordinator asks whether this node forwards writes.
	if len(q.Body) == 0 {
		// Send an empty report now. It opens the connection to the coordinator, so that the connection is ready for later reports.
		report(nil)
		reply(nil, nil)
		return
	}
	body, r, err := decodeRoute(q.Body)
	if err != nil {
		reply(nil, err)
		return
	}
	m := messaging.Message{Verb: r.verb, Body: body, Timeout: q.Deadline.Sub(c.clock.Now()), Epoch: q.Epoch}
	for i, s := range r.stops {
		m.To = s.host
		c.net.Call(s.addr, m, func(_ []byte, err error) {
			switch {
			// A timeout of the replica is not reported to the coordinator, because the coordinator's own deadline has passed by then too.
			case !isEarly(err):
			case i == 0:
				reply(appendResult(nil, err), nil)
			default:
				report(appendResult(append(binary.LittleEndian.AppendUint64(nil, r.ticket), byte(i)), err))
			}
		})
	}
}

// A route lists the replicas in a remote data center that must get a relayed write. One of them, the forwarder, sends the write to the
// others. In the body of a Relay request the route comes after the write, so that it can be appended without copying the write:
//
//	verb (uvarint) | ticket (8 bytes) | for each replica: host id, address with its length | size of the route (4 bytes)
//
// A Relayed report has the ticket, the replica's position in the route (1 byte), and the replica's result.
type route struct {
	verb   messaging.Verb
	ticket uint64
	stops  []stop
}

// A stop is one replica to which a relayed write must be delivered.
type stop struct {
	host schema.UUID
	addr netip.AddrPort
}

// maxStops is the largest number of replicas that one relayed write can name.
const maxStops = 256

// routeRoom returns an upper bound on the size of the route in a relayed write, in bytes. The route tells the forwarding node which of the
// given replicas must get the write. The result is 0 if all replicas are in the local data center.
func (c *Coordinator) routeRoom(replicas []*ring.Node) (bytes int) {
	const frameBytes, stopBytes = 3 + 8 + 4, 16 + 1 + 18
	for _, n := range replicas {
		if n.DC != c.self.DC {
			bytes = max(bytes, frameBytes) + stopBytes
		}
	}
	return bytes
}

func (r *route) append(dst []byte) []byte {
	start := len(dst)
	dst = binary.LittleEndian.AppendUint64(binary.AppendUvarint(dst, uint64(r.verb)), r.ticket)
	for _, s := range r.stops {
		addr, _ := s.addr.MarshalBinary() // it cannot fail
		dst = append(binary.AppendUvarint(append(dst, s.host[:]...), uint64(len(addr))), addr...)
	}
	return binary.LittleEndian.AppendUint32(dst, uint32(len(dst)-start))
}

// decodeRoute splits the body of a Relay request into the write and its route. It refuses all verbs except Write and PaxosCommit.
func decodeRoute(b []byte) (write []byte, r route, err error) {
	end := len(b) - 4
	if end < 0 || uint64(binary.LittleEndian.Uint32(b[end:])) > uint64(end) {
		return nil, r, row.ErrEncoding
	}
	start := end - int(binary.LittleEndian.Uint32(b[end:]))
	in := row.Reader{B: b[start:end]}
	verb := in.Uvarint()
	r.verb, r.ticket = messaging.Verb(verb), uint64(in.Int64())
	for len(in.B) > len(schema.UUID{}) && len(r.stops) < maxStops {
		var s stop
		if in.B = in.B[copy(s.host[:], in.B):]; s.addr.UnmarshalBinary(in.Bytes()) != nil {
			in.Fail()
		}
		r.stops = append(r.stops, s)
	}
	if in.Bad || len(in.B) > 0 || len(r.stops) == 0 || verb != uint64(messaging.Write) && verb != uint64(messaging.PaxosCommit) {
		return nil, r, row.ErrEncoding
	}
	return b[:start:start], r, nil
}

func decodeReport(b []byte) (ticket uint64, at int, result []byte, ok bool) {
	if len(b) < 9 {
		return 0, 0, nil, false
	}
	return binary.LittleEndian.Uint64(b), int(b[8]), b[9:], true
}

// A forwarder reports a result for each replica. These are the possible values of the result's first byte.
const (
	resultApplied   byte = iota
	resultFailed         // the replica's reason (2 bytes) and text follow
	resultNotPassed      // the forwarder could not reach the replica
)

// errNotPassed is the result for a replica that the forwarder could not reach.
var errNotPassed = errors.New("the write was not passed on")

func appendResult(dst []byte, err error) []byte {
	if err == nil {
		return append(dst, resultApplied)
	}
	if f, ok := errors.AsType[*messaging.Failure](err); ok {
		return append(binary.LittleEndian.AppendUint16(append(dst, resultFailed), uint16(f.Reason)), f.Text...)
	}
	return append(dst, resultNotPassed)
}

// decodeResult decodes a replica's result that appendResult has encoded. It returns nil if the replica has applied the write, the
// replica's error if it has failed, and errNotPassed otherwise.
func decodeResult(b []byte) error {
	switch {
	case len(b) == 1 && b[0] == resultApplied:
		return nil
	case len(b) >= 3 && b[0] == resultFailed:
		return &messaging.Failure{Reason: cql.FailureReason(binary.LittleEndian.Uint16(b[1:])), Text: string(b[3:])}
	}
	return errNotPassed
}
