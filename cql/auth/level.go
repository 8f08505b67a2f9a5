package auth

import (
	"time"

	"github.com/helenusdb/helenus/internal/fair"
)

// DefaultShares is the number of shares of a role without a service level. It is also the most that a level can have.
const DefaultShares = fair.DefaultShares

// Level holds the options of a service level. A zero field means the default.
type Level struct {
	// Shares is a role's weight when roles compete for a node, from 1 to DefaultShares.
	Shares int
	// Timeout replaces the node's timeouts for reads, writes and batches.
	Timeout time.Duration
}
