package schema

import (
	"crypto/md5"
	"encoding/binary"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// digest is a hash of the part of the schema on which all nodes must agree. That part is every keyspace except the virtual keyspaces and
// the two node-local system keyspaces. The digest is the sum of the hashes of the schema's elements. So it depends only on the content,
// and a change has to hash only the elements that it touches.
type digest struct {
	sum [2]uint64
	// This field is the total size of the encoded elements, in bytes.
	bytes int
}

// This method adds the hash of an encoded schema element to the digest, or subtracts the hash. The parameter "sign" is 1 to add and -1 to
// subtract.
func (d *digest) add(sign int, encoded []byte) {
	h := md5.Sum(encoded)
	d.sum[0] += uint64(sign) * binary.BigEndian.Uint64(h[:])
	d.sum[1] += uint64(sign) * binary.BigEndian.Uint64(h[8:])
	d.bytes += sign * len(encoded)
}

// updateVersion computes the version of s. The parameter "old" is the snapshot from which s was derived, so only the differences have to
// be hashed.
func (s *Snapshot) updateVersion(old *Snapshot) {
	var buf []byte
	add := func(sign int, k *Keyspace, c Change) {
		if k != nil && k.agreed() {
			buf = AppendChange(buf[:0], c)
			s.digest.add(sign, buf)
		}
	}
	for was, is := range s.ByID.Diff(old.ByID) {
		if was != nil {
			add(-1, old.Keyspaces.At(was.Keyspace), &PutTable{was})
		}
		if is != nil {
			add(1, s.Keyspaces.At(is.Keyspace), &PutTable{is})
		}
	}
	for was, is := range s.Keyspaces.Diff(old.Keyspaces) {
		if was != nil && is != nil && was.rest != nil && was.rest == is.rest {
			continue
		}
		for _, c := range was.restChanges() {
			add(-1, was, c)
		}
		for _, c := range is.restChanges() {
			add(1, is, c)
		}
	}
	s.Version = nameUUID(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, s.digest.sum[0]), s.digest.sum[1]))
}

// This method reports whether the keyspace k belongs to the part of the schema on which all nodes must agree.
func (k *Keyspace) agreed() bool { return !k.Virtual && !isLocalSystem(k.Name) }

// restChanges returns the changes that create the keyspace k with its types, functions and notes, but without its tables. k may be nil.
func (k *Keyspace) restChanges() []Change {
	if k == nil {
		return nil
	}
	all := []Change{&PutKeyspace{k.Name, k.DurableWrites, k.Replication}}
	all = sliceutil.Append(all, k.TypeNames(), func(n string) Change { return &PutType{k.Types[n]} })
	all = sliceutil.Append(all, k.Functions, func(f *Function) Change { return &PutFunction{f} })
	return sliceutil.Append(all, k.NoteChanges(), func(n *PutNote) Change { return n })
}
