package messaging

import "fmt"

// Distance says how far a peer is from this node.
type Distance uint8

// These are the distances. A peer whose location is unknown counts as Remote.
const (
	SameRack Distance = iota
	SameDC            // another rack of the same data center
	Remote            // another data center
)

// Scope says to which peers something applies.
type Scope uint8

// These are the scopes that internode_compression and internode_encryption can have.
const (
	ScopeNone Scope = iota
	// ScopeDC covers the peers in other data centers.
	ScopeDC
	// ScopeRack covers the peers in other racks or other data centers.
	ScopeRack
	ScopeAll
)

// ParseScope returns the scope of a setting's value: none, dc, rack or all.
func ParseScope(text string) (Scope, error) {
	for s, name := range [...]string{"none", "dc", "rack", "all"} {
		if text == name {
			return Scope(s), nil
		}
	}
	return 0, fmt.Errorf("%q must be none, dc, rack or all", text)
}

// covers reports whether the scope includes a peer at distance d.
func (s Scope) covers(d Distance) bool {
	switch s {
	case ScopeAll:
		return true
	case ScopeRack:
		return d >= SameDC
	case ScopeDC:
		return d == Remote
	}
	return false
}
