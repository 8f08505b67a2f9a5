package repair

import (
	"bytes"
	"context"
	"encoding/binary"
	"hash/crc32"
	"time"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// survey is a request to a replica for the checksums of many ranges, which may belong to any tables. The replica cuts each range at some
// partition boundaries, called marks. The choice of marks depends only on the data. So replicas with equal data choose the same marks. If
// replicas differ in one place, their marks soon match again after that place.
//
// The body of a Survey request begins with a request.RepairState. The fields "rows", "rest", "weight" and "time" follow as uvarints, and
// then each read with its length. If a read has a timestamp in its field Since, the read is preceded by a length of 0 and by that
// timestamp as a uvarint.
type survey struct {
	only request.RepairState
	asIs bool
	// rows is how many live rows the replica reads in one step. The field "rest" throttles the replica: the pause after a step is the
	// duration of the step multiplied by this factor.
	rows, rest int
	// weight roughly limits how many bytes of data the replica reads. The field "time" limits how long it reads. When either limit is
	// reached, the replica stops at the next partition boundary for which it reports a checksum.
	weight int64
	time   time.Duration
	// reads lists the ranges whose checksums are requested. Only the fields Table, Range, Now and Since of each read are used.
	reads []*request.Read
}

// profile is a replica's answer for one range of a Survey request. It holds running checksums of the range, taken at several partition
// boundaries.
type profile struct {
	// marks holds running checksums, taken at several partition boundaries, in token order. If the replica has reached the end of the
	// range, the last entry has no key. The list is empty if the replica could not read the range.
	marks []mark
}

// mark is a partition boundary for which a replica reports a checksum. The boundary lies at the end of the partition that the field "key"
// names. The fields "sum", "weight" and "skipped" are totals from the start of the range.
type mark struct {
	key []byte
	// sum is the checksum of the data, which is the sum of their answer.Element hashes.
	sum    uint64
	weight int64
	// skipped is the number of partitions that were too large to be read to their end.
	skipped int64
}

const (
	// The weight of data is roughly their size in bytes. Each partition and each row adds rowWeight, and each cell adds cellWeight.
	rowWeight, cellWeight = 128, 16
	// These constants set the distance between two checksums in the reply to a Survey request. The distance is usualWeight bytes of data
	// on average, and at most mostWeight. The data between two checksums therefore fit into one answer, unless they end with a large
	// partition.
	usualWeight, mostWeight = 256 << 10, 640 << 10
	// maxSurveyWeight limits how many bytes of data a replica reads for one Survey request. It thus bounds the number of checksums in the
	// reply. The reply also holds a partition key for each checksum. To keep long keys from making the reply too large, each byte of such
	// a key counts as keyCost bytes of data.
	maxSurveyWeight, keyCost = 256 << 20, 64
	// leastRest is the shortest pause that a replica takes while it computes checksums. Shorter pauses are added up until they reach this
	// length.
	leastRest = 2 * time.Millisecond
)

func (p *profile) last() mark { return p.marks[len(p.marks)-1] }

func (s *survey) append(dst []byte) []byte {
	only := byte(s.only)
	if s.asIs {
		only |= asIs
	}
	dst = append(dst, only)
	for _, n := range [...]int64{int64(s.rows), int64(s.rest), s.weight, s.time.Microseconds()} {
		dst = binary.AppendUvarint(dst, uint64(n))
	}
	var one []byte
	for _, rd := range s.reads {
		if rd.Since > 0 {
			dst = binary.AppendUvarint(append(dst, 0), uint64(rd.Since))
		}
		one = request.AppendRead(one[:0], rd)
		dst = append(binary.AppendUvarint(dst, uint64(len(one))), one...)
	}
	return dst
}

// Survey answers a Survey request, which asks for the checksums of many ranges. The function "now" reads a monotonic clock.
func Survey(ctx context.Context, r coordinator.Replica, body []byte, table func(schema.UUID) *schema.Table, now func() time.Time) ([]byte, error) {
	in := row.Reader{B: body}
	only := in.Byte()
	number := func(most int64) int64 { return int64(min(in.Uvarint(), uint64(most))) }
	s := &survey{
		only: request.RepairState(only &^ asIs), asIs: only&asIs != 0, rows: int(number(pieceRows)), rest: int(number(100)),
		weight: number(maxSurveyWeight), time: time.Duration(number(time.Hour.Microseconds())) * time.Microsecond,
	}
	for len(in.B) > 0 && len(s.reads) < maxStretches {
		encoded, since := in.Bytes(), int64(0)
		if len(encoded) == 0 {
			since = int64(in.Uvarint())
			encoded = in.Bytes()
		}
		rd, err := request.DecodeRead(encoded, table)
		if err != nil {
			return nil, err
		}
		rd.Since = since
		s.reads = append(s.reads, rd)
	}
	if in.Bad || len(in.B) > 0 {
		return nil, row.ErrEncoding
	}
	return s.answer(ctx, r, now)
}

// This method runs the survey on a replica and returns the encoded reply. The reply begins with the duration of the survey in microseconds
// (8 bytes). One profile follows for each read that the replica has reached. A profile consists of the number of marks, followed by the
// marks. A mark consists of a key with its length, a checksum (8 bytes), a weight, and a count of skipped partitions.
func (s *survey) answer(ctx context.Context, r coordinator.Replica, now func() time.Time) ([]byte, error) {
	x := &surveyor{survey: s, replica: r, now: now, begun: now()}
	out := make([]byte, 8)
	for i, rd := range s.reads {
		if i > 0 && x.tired() {
			break
		}
		marks := x.profile(ctx, rd)
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		out = binary.AppendUvarint(out, uint64(len(marks)))
		for _, m := range marks {
			out = binary.LittleEndian.AppendUint64(append(binary.AppendUvarint(out, uint64(len(m.key))), m.key...), m.sum)
			out = binary.AppendUvarint(binary.AppendUvarint(out, uint64(m.weight)), uint64(m.skipped))
		}
		if len(marks) > 0 && marks[len(marks)-1].key != nil {
			break
		}
	}
	binary.LittleEndian.PutUint64(out, uint64(now().Sub(x.begun).Microseconds()))
	return out, nil
}

// decodeProfiles decodes the reply to a survey with the given number of reads. It also returns how long the replica worked on the survey.
func decodeProfiles(b []byte, reads int) (out []profile, took time.Duration, err error) {
	in := row.Reader{B: b}
	took = time.Duration(in.Int64()) * time.Microsecond
	for len(in.B) > 0 && len(out) < reads {
		var p profile
		for n := in.Uvarint(); n > 0 && !in.Bad; n-- {
			m := mark{key: in.Bytes(), sum: uint64(in.Int64()), weight: int64(in.Uvarint()), skipped: int64(in.Uvarint())}
			if len(m.key) == 0 {
				if m.key = nil; n > 1 {
					in.Fail()
				}
			}
			p.marks = append(p.marks, m)
		}
		out = append(out, p)
	}
	if in.Bad || len(in.B) > 0 || len(out) == 0 {
		return nil, 0, errReply
	}
	return out, took, nil
}

// surveyor holds a replica's progress while it computes the checksums for one Survey request.
type surveyor struct {
	*survey
	replica coordinator.Replica
	now     func() time.Time
	begun   time.Time
	buf     []byte
	summer  answer.Summer
	spent   int64 // roughly how many bytes of data were read
	// owed is the total length of the pauses that are due, but have not been taken yet.
	owed time.Duration
}

func (x *surveyor) late() bool { return x.now().Sub(x.begun) > x.time }

func (x *surveyor) tired() bool { return x.spent >= x.weight || x.late() }

// This method reads a range, and returns running checksums that were taken at several partition boundaries. It stops early, at such a
// boundary, when the request has used up its limit of data or time. After an error it returns nil. The coordinator then compares the range
// with an ordinary Repair, which reports the error.
func (x *surveyor) profile(ctx context.Context, of *request.Read) []mark {
	if of.Table == nil {
		return nil
	}
	whole := request.Read{Table: of.Table, Range: of.Range, Now: of.Now, RowLimit: x.rows, ForRepair: true, Only: x.only, AsIs: x.asIs, Since: of.Since}
	var m marker
	for rd := whole; ; {
		begun := x.now()
		var err error
		if x.buf, err = x.replica.Answer(ctx, x.buf[:0], &rd); err != nil {
			return nil
		}
		in := &x.summer
		in.Open(x.buf, rd.Table, of.Since)
		more, some := in.More(), !in.Ended()
		var p answer.Summary
		// This read continues a partition, whose deletion and static row were already counted with its first rows.
		continues := rd.Keys != nil
		if continues {
			more, some = true, true
			p = answer.Summary{Key: rd.Keys[0], Token: whole.Range.Start.Token, Whole: true, Empty: true}
		}
		for left := some; left; continues = false {
			if !in.Ended() {
				in.Next(&p, continues)
			}
			if in.Err() != nil {
				return nil
			}
			left = !in.Ended()
			if x.count(&m, &p, of.Since > 0, !left && (more || !p.Whole)) && x.tired() {
				return m.marks
			}
		}
		if in.Err() != nil || x.pause(ctx, x.now().Sub(begun)) != nil {
			return nil
		}
		if !some || (!more && p.Whole) {
			return append(m.marks, m.total)
		}
		// The key is copied, because the next answer reuses the buffer.
		key := bytes.Clone(p.Key)
		whole.Range.Start = request.KeyBound{Token: p.Token, Key: key}
		if rd = whole; !p.Whole {
			rd.Range, rd.Keys, rd.After = request.KeyRange{}, [][]byte{key}, &request.Position{Key: key, Clustering: row.CloneValues(p.Last)}
		}
	}
}

// count adds a partition, or its next rows, to the totals of a range, and reports whether it has set a mark after it. It sets p.Whole if
// it gives up the rest of the partition. The parameter "recent" says that the read has a Since timestamp, and "cut" that p ends an answer
// which another must follow.
func (x *surveyor) count(m *marker, p *answer.Summary, recent, cut bool) bool {
	if !recent || !p.Empty {
		x.spent += m.add(p)
	}
	// A replica stops only at a checksum boundary, and sets one only after it has counted enough data. A read with a Since timestamp does
	// not count older data, so the next boundary may be far away. If the request has run out of time, an extra boundary is therefore set
	// here.
	overdue := recent && cut && len(p.Key) > 0 && x.late()
	if !p.Whole && (overdue || (m.partition > mostWeight && len(p.Key) > 0 && x.late())) {
		p.Whole = true
		m.total.skipped++
	}
	if !p.Whole || (!m.endsAt(p.Key) && !overdue) {
		return false
	}
	m.mark(p.Key)
	x.spent += keyCost * int64(len(p.Key))
	return true
}

// pause sleeps after a step of the survey, in proportion to the time that the step took. The sleep is shortened if necessary, so that the
// replica can still reach the next checksum boundary and reply in time.
func (x *surveyor) pause(ctx context.Context, took time.Duration) error {
	if x.owed += took * time.Duration(x.rest); x.owed < leastRest {
		return ctx.Err()
	}
	begun := x.now()
	_ = backoff.Sleep(ctx, min(x.owed, x.time+x.time/2-begun.Sub(x.begun)))
	x.owed -= x.now().Sub(begun)
	return ctx.Err()
}

// marker adds up the checksum and the size of a range, partition by partition. It records the totals at some partition boundaries, which
// are called marks.
type marker struct {
	marks []mark
	total mark
	// These two fields are approximate sizes in bytes. The field "partition" covers what has been read of the current partition. The field
	// "marked" covers the range from its start up to the last checksum boundary.
	partition, marked int64
}

// add adds the checksum and the weight of a partition, or of the next rows of the current partition, to the totals. It returns the added
// weight.
func (m *marker) add(p *answer.Summary) int64 {
	weight := rowWeight*p.Items + cellWeight*p.Cells + p.Bytes
	if m.partition == 0 {
		weight += rowWeight + int64(len(p.Key))
	}
	m.partition += weight
	m.total.weight += weight
	m.total.sum += p.Sum
	return weight
}

// endsAt ends the current partition, and reports whether a checksum boundary (a mark) is to be set after it. The choice depends on a hash
// of the key, and a larger partition is more likely to get a boundary.
func (m *marker) endsAt(key []byte) bool {
	weight := m.partition
	m.partition = 0
	return len(key) > 0 && (int64(crc32.ChecksumIEEE(key)%usualWeight) < weight || m.total.weight-m.marked >= mostWeight)
}

// mark sets a mark after the partition that was added last.
func (m *marker) mark(key []byte) {
	at := m.total
	at.key = bytes.Clone(key)
	m.marks, m.marked = append(m.marks, at), at.weight
}
