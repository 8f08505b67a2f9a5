package coordinator

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/request"
)

// A write that all replicas would refuse must be refused before any of it is stored. Afterwards a hint, a batch log or a vote
// has it, and brings it to the replicas as decided.

// messageOverhead is more than a message holds besides its mutations and their keys, in bytes.
const messageOverhead = 4 << 10

// checkWrite returns an error if the replicas would refuse one of the partitions, or if no message could carry it.
func (c *Coordinator) checkWrite(ms []request.Mutation) error {
	limit := c.maxMessage - messageOverhead
	if c.check(ms, limit) == nil {
		return nil
	}
	for _, partition := range byPartition(ms) { // each goes into a message and a log record of its own
		if err := c.check(partition, limit); err != nil {
			return err
		}
	}
	return nil
}

// CheckProposal returns an error if mutations must not be proposed in a conditional write or a transaction. They may take
// half of a message, because a promise carries the last committed change beside the accepted one.
func (c *Coordinator) CheckProposal(ms []request.Mutation) error {
	return c.check(ms, (c.maxMessage-messageOverhead)/2)
}

// check returns an error if the local replica would refuse the mutations, or if they have more than limit bytes.
func (c *Coordinator) check(ms []request.Mutation, limit int) error {
	if err := c.local.Check(ms); err != nil {
		return err
	}
	if size := request.EncodedSize(ms); size > limit {
		return cql.Invalidf("The write has %d bytes, and internode_max_message_size leaves room for %d", size, limit)
	}
	return nil
}
