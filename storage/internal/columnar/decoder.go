package columnar

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/helenusdb/helenus/internal/vint"
)

// slack is the room behind a buffer, so that short pieces can be moved as whole words.
const slack = 64

// step is a step of a template, ready to be run.
type step struct {
	prefix [maxPrefix]byte
	length uint8 // of the prefix
	action action
	stream uint32
	next   *int // the position of the stream's next value
	// Multiplying by scale moves the bytes that doFixed writes to the top of a word.
	scale uint64
}

// rowState is what the steps remember while they write the records.
type rowState struct {
	// The current partition or row begins at the offset "begun", and the one before it at "previous". The row's size belongs at the offset
	// "size", which is -1 outside a row.
	begun, previous, size int
	time, local           uint64
}

// extent is a part of a slice.
type extent struct{ from, to int }

// decoder holds the memory for decoding one chunk at a time.
type decoder struct {
	length int // of the chunk
	in     numberReader
	text   input
	frames frameReader
	// distinct holds each step once. Each template is an extent of "steps".
	distinct, steps []step
	templates       []extent
	records         []uint64
	// Each stream is an extent of "values". Its beginning advances while the records are written.
	streams []extent
	values  []uint64
	uses    []int // how many records each template has
	out     []byte
	row     rowState
}

var decoders = sync.Pool{New: func() any { return new(decoder) }}

// NeedsPrimer reports whether Decode needs the SSTable's primer for a payload.
func NeedsPrimer(payload []byte) bool { return len(payload) > 0 && payload[0] == byPrimedFields }

// Decode restores a chunk of exactly len(dst) bytes, or returns ErrPayload. Whatever the payload is, its memory and its work are bounded by
// a multiple of len(dst). The primer must never be changed. Decode is safe for concurrent use.
func Decode(dst, payload, primer []byte) error {
	d := decoders.Get().(*decoder)
	defer decoders.Put(d)
	if !d.decode(dst, payload, primer) {
		return ErrPayload
	}
	return nil
}

func (d *decoder) decode(dst, payload, primer []byte) bool {
	n := len(dst)
	d.length, d.out = n, sized(d.out, n+slack)
	if len(payload) > 0 && payload[0] == byZstd {
		return d.frames.read(d.out[:n], payload, nil) && copy(dst, d.out) == n
	}
	if len(payload) < 5 || len(payload) >= n || payload[0] != byFields && (payload[0] != byPrimedFields || primer == nil) {
		return false
	}
	in := &d.in
	in.input, in.used = input{b: sized(in.b, len(payload)+slack)[:len(payload)], at: 5}, 0
	copy(in.b, payload)
	if !NeedsPrimer(payload) {
		primer = nil
	}
	if !d.readText(primer) || !d.readTemplates() {
		return false
	}
	head, tail := d.text.take(in.count(n)), d.text.take(in.count(n))
	if !d.readStreams() || len(head)+len(tail) > n {
		return false
	}
	d.text.b = slices.Grow(d.text.b, slack)
	if d.writeRecords(copy(d.out, head)) != n-len(tail) {
		return false
	}
	copy(dst[copy(dst, d.out[:n-len(tail)]):], tail)
	return crc32.Checksum(dst, castagnoli) == binary.LittleEndian.Uint32(payload[1:])
}

func (d *decoder) readText(primer []byte) bool {
	in := &d.in
	length, packed := in.count(maxText(d.length)), in.count(len(in.b))
	d.text = input{b: sized(d.text.b, length+slack)[:length]}
	if packed == 0 {
		copy(d.text.b, in.take(length))
		return !in.failed
	}
	return d.frames.read(d.text.b, in.take(packed), primer)
}

// maxSteps returns how many steps the records of a chunk of n bytes can have. Only a step that begins a row may write nothing.
func maxSteps(n int) int { return 2 * n }

func (d *decoder) readTemplates() bool {
	in, streams := &d.text, 0
	d.distinct = sized(d.distinct, in.count(len(in.b)))
	for i := range d.distinct {
		prefix, a, stream := in.step(len(d.distinct))
		d.distinct[i] = step{length: uint8(len(prefix)), action: a, stream: uint32(stream), scale: 1 << (8 * (actions - 1 - a))}
		if copy(d.distinct[i].prefix[:], prefix); a.takesValue() {
			streams = max(streams, stream+1)
		}
	}
	d.streams, d.templates, d.steps = sized(d.streams, streams), sized(d.templates, in.count(d.length)), d.steps[:0]
	for i := range d.templates {
		from := len(d.steps)
		for n := in.count(len(d.distinct)); n > 0 && in.require(len(d.steps)+n <= maxSteps(d.length)); n = in.count(len(d.distinct)) {
			d.steps = append(d.steps, d.distinct[in.count(len(d.distinct)-n):][:n]...)
		}
		d.templates[i] = extent{from, len(d.steps)}
	}
	return !in.failed
}

func (d *decoder) readStreams() bool {
	in := &d.in
	d.records = sized(d.records, in.count(d.length))
	if in.numbers(d.records); in.failed || !d.sizeStreams() {
		return false
	}
	for i := 0; i < len(d.streams) && !in.failed; i++ {
		if form := in.byte(); form < asStrings {
			in.nested(d.valuesOf(i), form, 1)
		} else {
			d.strings(d.valuesOf(i), form-asStrings)
		}
	}
	d.relations()
	return !in.failed && !d.text.failed && in.at == len(in.b)
}

// sizeStreams gives each stream room for as many values as the records take from it.
func (d *decoder) sizeStreams() bool {
	d.uses = sized(d.uses, len(d.templates))
	clear(d.uses)
	clear(d.streams)
	for _, t := range d.records {
		if t >= uint64(len(d.uses)) {
			return false
		}
		d.uses[t]++
	}
	steps := int64(0)
	for i, t := range d.templates {
		if steps += int64(d.uses[i]) * int64(t.to-t.from); steps > int64(maxSteps(d.length)) {
			return false
		}
		for j := t.from; j < t.to; j++ {
			if s := &d.steps[j]; s.action.takesValue() {
				d.streams[s.stream].to += d.uses[i]
			}
		}
	}
	total := 0
	for i, s := range d.streams {
		d.streams[i], total = extent{total, total + s.to}, total+s.to
	}
	d.values = sized(d.values, total)
	return true
}

func (d *decoder) valuesOf(stream int) []uint64 {
	return d.values[d.streams[stream].from:d.streams[stream].to]
}

// writeRecords runs the template of each record, from the given offset of d.out on. It returns the offset at which the records end, or -1
// if they do not fit.
func (d *decoder) writeRecords(at int) int {
	d.row = rowState{size: -1}
	for i := range d.steps {
		if s := &d.steps[i]; s.action.takesValue() {
			s.next = &d.streams[s.stream].from
		}
	}
	for _, t := range d.records {
		d.row.previous, d.row.begun = d.row.begun, at
		at = d.run(d.steps[d.templates[t].from:d.templates[t].to], at)
		if size := at - d.row.size - 1; d.row.size >= 0 && uint(size) < 0x80 {
			d.out[d.row.size] = byte(size)
		} else {
			at = d.endRow(d.row.size, at)
		}
		d.row.size = -1
	}
	return at
}

// run runs steps from an offset of d.out on, and returns the offset behind what they have written, or -1.
func (d *decoder) run(steps []step, at int) int {
	for i := range steps {
		if uint(at) > uint(d.length) {
			return -1
		}
		s, room := &steps[i], (*[slack]byte)(d.out[at:at+slack])
		*(*[maxPrefix]byte)(room[:]) = s.prefix
		to := (*[9]byte)(room[s.length&31:])
		at += int(s.length)
		if s.action >= doFixed {
			binary.BigEndian.PutUint64(to[:], d.value(s)*s.scale)
			at += int(s.action-doFixed) + 1
			continue
		}
		switch s.action {
		case doBegin:
			at = d.endRow(d.row.size, at)
			d.row.previous, d.row.begun, d.row.size = d.row.begun, at, -1
		case doSize:
			d.row.size = at
			at++
		case doSizes:
			d.row.size = at
			at += 1 + vint.Put((*[9]byte)(room[s.length&31+1:]), uint64(d.row.begun-d.row.previous))
		case doVint:
			at += vint.Put(to, d.value(s))
		case doTime:
			d.row.time = d.value(s)
			at += vint.Put(to, d.row.time)
		case doTimeAfter:
			d.row.time += d.value(s)
			at += vint.Put(to, d.row.time)
		case doLocal:
			d.row.local = d.value(s)
			at += vint.Put(to, d.row.local)
		case doLocalAfter:
			d.row.local += d.value(s)
			at += vint.Put(to, d.row.local)
		case doUUIDTime:
			v := d.value(s)
			binary.BigEndian.PutUint64(to[:], v<<32|v>>32&0xffff<<16|v>>48)
			at += 8
		case doString:
			at = d.writeString(at, d.value(s))
		case doShortString:
			v := d.value(s)
			binary.BigEndian.PutUint16(to[:], uint16(v))
			at = d.writeString(at+2, v)
		case doVintString:
			v := d.value(s)
			at = d.writeString(at+vint.Put(to, uint64(uint32(v))), v)
		}
	}
	return at
}

// value returns the next value of a step's stream.
func (d *decoder) value(s *step) uint64 {
	i := *s.next
	*s.next = i + 1
	return d.values[i]
}

// writeString writes a span of the text, and returns the offset after it, or -1.
func (d *decoder) writeString(at int, span uint64) int {
	const short = 32
	from, n := span>>32, uint64(uint32(span))
	if from+n > uint64(len(d.text.b)) || uint64(at)+n > uint64(d.length) {
		return -1
	}
	if n <= short {
		*(*[short]byte)(d.out[at : at+short]) = [short]byte(d.text.b[from : from+short])
	} else {
		copy(d.out[at:], d.text.b[from:from+n])
	}
	return at + int(n)
}

// endRow writes the size of a row that ends at the offset "end", unless "at" is -1. One byte was left for it, so the rest of a long row
// must move. It returns the row's new end, or -1.
func (d *decoder) endRow(at, end int) int {
	if uint(end) > uint(d.length) {
		return -1
	}
	if at < 0 {
		return end
	}
	var size [9]byte
	n := vint.Put(&size, uint64(end-at-1))
	if n > 1 {
		copy(d.out[at+n:], d.out[at+1:end])
	}
	copy(d.out[at:], size[:n])
	return end + n - 1
}

// frameReader decodes Zstandard frames, with or without a primer.
type frameReader struct {
	z *zstd.Decoder
	// primer is the dictionary that z has. It does no harm to a frame that needs none.
	primer []byte
}

// read reports whether the frame holds exactly len(dst) bytes. It may write up to the capacity of dst.
func (f *frameReader) read(dst, frame, primer []byte) bool {
	var err error
	if f.z == nil {
		if f.z, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true)); err != nil {
			return false
		}
	}
	if len(primer) > 0 && (len(primer) != len(f.primer) || &primer[0] != &f.primer[0]) {
		if f.primer = nil; f.z.ResetWithOptions(nil, zstd.WithDecoderDictRaw(0, primer)) != nil {
			return false
		}
		f.primer = primer
	}
	out, err := f.z.DecodeAll(frame, dst[:0])
	if err != nil || len(out) != len(dst) {
		return false
	}
	if len(out) > 0 && &out[0] != &dst[0] {
		copy(dst, out)
	}
	return true
}
