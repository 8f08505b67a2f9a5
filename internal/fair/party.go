package fair

import (
	"cmp"
	"hash/crc32"
	"net/netip"
)

// DefaultShares is the weight of a role without a service level.
const DefaultShares = 1000

// Party says for whom work is done. Its numbers mean the same on all nodes, so that a replica can share its work as the coordinator does.
// The zero value stands for the node's own background work.
type Party struct {
	// Role and Address are checksums of the role's name and the client's address. Conn identifies the connection, and is not 0.
	Role, Address, Conn uint32
	// Shares is the weight of the role. 0 means DefaultShares.
	Shares uint16
	// Deep is true if the connection has many requests under way, which shows that its client wants throughput more than quick answers.
	Deep bool
}

// NewParty returns the party of a client's connection. The role is "" without a login.
func NewParty(role string, address netip.Addr, conn uint32) Party {
	return Party{Role: crc32.ChecksumIEEE([]byte("role " + role)), Address: crc32.ChecksumIEEE(address.AsSlice()), Conn: conn}
}

// group identifies the connections that have the same role and address.
func (p Party) group() uint64 { return uint64(p.Role)<<32 | uint64(p.Address) }

func (p Party) weight() int64 { return int64(cmp.Or(p.Shares, DefaultShares)) }

// Tag identifies a client's request on all nodes that work for it.
type Tag struct {
	Party
	// Request is the number of the request on its connection, and is not 0.
	Request uint32
}

// ID identifies a request, or all requests of a connection if its lower half is 0.
type ID uint64

// ID returns the number by which the request is cancelled.
func (t Tag) ID() ID { return ID(t.Conn)<<32 | ID(t.Request) }

// All returns the ID that stands for all requests of the party's connection.
func (p Party) All() ID { return Tag{Party: p}.ID() }
