package schema

import (
	"crypto/md5"
	"fmt"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
)

// String prints u in the usual format with 8-4-4-4-12 hexadecimal digits.
func (u UUID) String() string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", u[:4], u[4:6], u[6:8], u[8:10], u[10:])
}

// MarshalText prints u like String, for JSON.
func (u UUID) MarshalText() ([]byte, error) { return []byte(u.String()), nil }

// UnmarshalText reads what MarshalText prints.
func (u *UUID) UnmarshalText(b []byte) error { return u.Parse(string(b)) }

// Parse parses s as leniently as java.util.UUID.fromString: it expects five groups of hexadecimal digits, and uses the last digits of a
// group that is too long. On failure it returns Cassandra's error for an invalid WITH ID, and u is undefined.
func (u *UUID) Parse(s string) error {
	groups := strings.Split(s, "-")
	if len(groups) != 5 || len(s) > 36 {
		return cql.Configf("Invalid table id")
	}
	at := 0
	for i, width := range [...]int{4, 2, 2, 2, 6} {
		n, err := strconv.ParseUint(groups[i], 16, 63)
		if err != nil {
			return cql.Configf("Invalid table id")
		}
		for j := width - 1; j >= 0; j-- {
			u[at+j] = byte(n)
			n >>= 8
		}
		at += width
	}
	return nil
}

// TableID returns the fixed id of a system table, a name-based UUID of keyspace and table name. Source:
// org.apache.cassandra.schema.TableId.forSystemTable.
func TableID(keyspace, table string) UUID {
	sum := md5.Sum([]byte(keyspace + table))
	return nameUUID(sum[:])
}

// nameUUID returns a version 3 UUID from an MD5 hash.
func nameUUID(sum []byte) (u UUID) {
	copy(u[:], sum)
	u[6] = u[6]&0x0f | 0x30
	u[8] = u[8]&0x3f | 0x80
	return u
}
