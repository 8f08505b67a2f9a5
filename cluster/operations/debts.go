package operations

import "fmt"

// Debt describes rows that a node keeps because their ranges have changed their replicas without a copy.
type Debt struct {
	HostID   string `json:"host_id"`
	Address  string `json:"address"`
	Keyspace string `json:"keyspace"`
	// Ranges is the number of token ranges.
	Ranges int `json:"ranges"`
	// Advice says what the delivery waits for, and how to end the wait.
	Advice string `json:"advice"`
}

// Summary says in one sentence what is owed.
func (d Debt) Summary() string {
	return fmt.Sprintf("Node %s owes rows of keyspace %s to their owners (token ranges: %d).", d.Address, d.Keyspace, d.Ranges)
}

func (d Debt) String() string { return d.Summary() + " " + d.Advice }
