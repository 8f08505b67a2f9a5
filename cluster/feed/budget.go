package feed

import (
	"cmp"

	"github.com/helenusdb/helenus/storage/request"
)

// budget bounds the memory of a runner. Nobody knows the size of a row before it is read, so each read is allowed some bytes, and the
// replicas refuse a larger answer. Such a read is repeated alone with a far higher limit, and at last for a single row.
type budget struct {
	// batch is the size at which a round sends its messages, and only then reads on.
	batch int
	// answer and message are the expected sizes of an answer and of a message.
	answer, message int
	// largest is what a read is allowed that runs alone. single says that the next read asks for one row.
	largest int
	single  bool
}

const (
	// usualBatch is shared by the runners of a node.
	usualBatch = 1 << 20
	// A read is allowed "margin" times the expected answer. All reads together are allowed "margin" times the batch.
	margin = 4
	// maxReads is how many reads may be under way.
	maxReads = 64
	// leastRows is the fewest rows that a read asks for.
	leastRows = 8
	// rowCopies is how many times its size a row takes on its way from the replicas' answers to the sink.
	rowCopies = 8
)

// newBudget returns a budget whose first read runs alone, and asks for few rows.
func newBudget() budget { return budget{answer: usualBatch, message: usualBatch} }

func (b *budget) allowance() int { return margin * min(max(b.answer, b.batch/maxReads), b.batch) }

// admits reports whether a read may begin beside others, which were allowed so many bytes.
func (b *budget) admits(reserved int) bool { return reserved+b.allowance() <= margin*b.batch }

// limit gives a read its limits, and returns the bytes that it is allowed. Its rows are limited too, because a message with a schema may be a
// hundred times as large as its row.
func (b *budget) limit(rd *request.Read) int {
	rows := max(b.batch/b.message, leastRows)
	if rd.RefuseAbove = b.largest; b.single {
		rows = 1
	}
	if rd.RowLimit = min(cmp.Or(rd.RowLimit, rows), rows); b.answer < b.batch {
		rd.RefuseAbove = b.allowance()
	}
	return b.allowance()
}

// refused makes the next read run alone. It reports false if the replicas have refused a single row, for which there is no more room.
func (b *budget) refused(rd *request.Read) bool {
	b.answer, b.single = b.batch, rd.RefuseAbove == b.largest
	return !b.single || rd.RowLimit > 1
}

// learn notes the size of an answer, and the number and the total size of its messages.
func (b *budget) learn(answer, messages, bytes int) {
	if b.answer, b.single = max(answer, b.answer/2), false; messages > 0 {
		b.message = bytes / messages
	}
}
