// Package index has what all kinds of secondary index share: the Entry that points to a row, and the term under which a value is stored.
// Each kind lies in a folder of its own:
//
//   - legacy is Cassandra's legacy_local_table, which the manual calls a classic index. Its entries are the rows of a hidden table.
//   - sai is the storage-attached index. It also serves SASI indexes, which differ only in their analyzers and operators.
//   - vector is the search for the nearest vectors, on which a storage-attached index of a vector column rests.
//
// The package table keeps the hidden tables and the index files, and the package reading checks the rows that an index has found.
package index

import (
	"bytes"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// Entry says where an indexed value was written. Its bytes belong to the index.
type Entry struct {
	Token token.Token
	Key   []byte
	// Clustering is encoded with row.AppendValues. It is empty if the index refers to whole partitions.
	Clustering []byte
}

// Compare orders two entries by token, key and clustering. The entry for a whole partition comes before the entries for the partition's
// rows.
func Compare(t *schema.Table, a, b Entry) int {
	if a.Token.Prefix != b.Token.Prefix {
		if a.Token.Prefix < b.Token.Prefix {
			return -1
		}
		return 1
	}
	if c := strings.Compare(a.Token.Rest, b.Token.Rest); c != 0 {
		return c
	}
	if c := bytes.Compare(a.Key, b.Key); c != 0 {
		return c
	}
	if len(a.Clustering) == 0 || len(b.Clustering) == 0 {
		return len(a.Clustering) - len(b.Clustering)
	}
	var few [4][]byte
	r := row.Reader{B: b.Clustering}
	values := r.Values(few[:0], len(t.Clustering))
	r.B = a.Clustering
	return r.CompareEncoded(t, values)
}
