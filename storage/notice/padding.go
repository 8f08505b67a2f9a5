package notice

import (
	"bytes"

	"github.com/helenusdb/helenus/storage/request"
)

// LeastPadding is the size of the smallest result of Padding, in bytes.
var LeastPadding = request.EncodedSize([]request.Mutation{{Table: Trailer}})

// Padding returns a record for the commit log that changes nothing, because it has only a mutation of the table Trailer that lists no rows.
// The record has the given size in bytes, or one byte less.
func Padding(size int) []byte {
	ms := []request.Mutation{{Table: Trailer, Key: make([]byte, size-LeastPadding)}}
	if request.EncodedSize(ms) > size { // the key's length takes a second byte
		ms[0].Key = ms[0].Key[1:]
	}
	return request.EncodeMutations(nil, ms)
}

// IsPadding reports whether a record of the commit log is a result of Padding. In any other record, a write comes before the trailer.
func IsPadding(record []byte) bool {
	return len(record) > 0 && record[0] == 1 && bytes.HasPrefix(record[1:], Trailer.ID[:])
}
