package bench

import (
	"context"
	"encoding/binary"
	"net/netip"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
)

// peersOf returns the client addresses of the other nodes in a server's cluster. It returns nil if the server does not report them.
func peersOf(s *stream) (addresses []string) {
	const text = "SELECT native_address, native_port FROM system.peers_v2"
	r := s.do(wire.OpQuery, appendQuery(nil, text, cql.One))
	if r.op != wire.OpResult {
		return nil
	}
	result, err := wire.DecodeResult(r.body, cql.V4)
	if err != nil || result.Columns != 2 {
		return nil
	}
	for row, more := result.NextRow(nil); more; row, more = result.NextRow(row) {
		if host, ok := netip.AddrFromSlice(row[0]); ok && len(row[1]) == 4 {
			addresses = append(addresses, netip.AddrPortFrom(host, uint16(binary.BigEndian.Uint32(row[1]))).String())
		}
	}
	slices.Sort(addresses)
	return addresses
}

// successor returns a connection to another node that replaces the lost connection, as a driver would fail over. All workers of the lost
// connection get the same successor. It returns nil if no other node accepts a connection.
func (l *load) successor(ctx context.Context, lost *conn) *conn {
	lost.replacing.Do(func() {
		i := slices.Index(l.nodes, lost.addr)
		for _, addr := range slices.Concat(l.nodes[i+1:], l.nodes[:i]) {
			c, err := dial(ctx, addr, len(lost.streams))
			if err != nil {
				continue
			}
			// The new ids are not needed, because the id of a prepared statement is a hash of its text and so is the same on every node.
			if _, _, err := l.prepare(c.streams[0]); err != nil {
				c.close()
				continue
			}
			lost.successor = c
			l.failovers.Add(1)
			return
		}
	})
	return lost.successor
}
