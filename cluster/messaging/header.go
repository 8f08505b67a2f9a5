package messaging

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/cost"
	"github.com/helenusdb/helenus/internal/fair"
)

// kind says what a message is.
type kind uint8

// These are the kinds of message, and the flags that are stored in the same byte.
const (
	kindRequest kind = 0
	kindReply   kind = 1
	kindFailure kind = 2 // a reply whose body is a Failure

	kindBits = 0x03
	// wantsReply marks a request whose sender wants an answer.
	wantsReply = 0x04
	// traced marks a request whose header includes a trace id.
	traced = 0x08
	// tagged marks a request whose header includes a fair.Tag.
	tagged = 0x10
	// costed marks a request that asks for its cost, and a reply whose header includes that cost.
	costed = 0x20
	// The bit 0x40 is unused, and is ignored in a request.
	// repeats marks a header that leaves out the size, the verb and the epoch, because the previous message has the same.
	repeats = 0x80
)

// header precedes a message's body.
type header struct {
	kind   kind
	answer bool // an answer is wanted
	costed bool
	// The fields "verb", "epoch", "budget", "trace" and "tag" are set only in a request.
	verb Verb
	// size is the size of the body in bytes.
	size int
	// id matches a reply to its request. It is 0 if no reply is wanted.
	id     uint64
	epoch  uint64
	budget time.Duration // the sender's remaining timeout, in whole microseconds
	trace  [16]byte
	tag    fair.Tag
	// read is the cost, and is set only in a reply.
	read cost.Counts
}

// maxHeader is the largest size of a header, in bytes.
const maxHeader = 96

// flags returns the byte that holds the header's kind and flags.
func (h *header) flags() byte {
	k := byte(h.kind)
	if h.answer {
		k |= wantsReply
	}
	if h.trace != [16]byte{} {
		k |= traced
	}
	if h.tag.Conn != 0 {
		k |= tagged
	}
	if h.costed {
		k |= costed
	}
	return k
}

// setFlags empties the header, and fills in the kind and the flags of the byte k.
func (h *header) setFlags(k byte) error {
	*h = header{kind: kind(k & kindBits), answer: k&wantsReply != 0, costed: k&costed != 0}
	if h.kind != kindRequest && k&^costed > byte(kindFailure) {
		return errFrame("unknown kind %#x of message", k)
	}
	return nil
}

// micros returns the budget as it is sent.
func (h *header) micros() uint32 { return uint32(min(max(h.budget.Microseconds(), 0), math.MaxUint32)) }

// errCorrupt reports malformed input. It closes the connection.
var errCorrupt = errors.New("bad frame")

// errFrame returns an error that wraps errCorrupt and describes what is wrong with a frame.
func errFrame(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{errCorrupt}, args...)...)
}

// maxFailureText bounds the text of a Failure, in bytes.
const maxFailureText = 4 << 10

// appendFailure appends f as the body of a message: u16 reason, then the text.
func appendFailure(dst []byte, f *Failure) []byte {
	dst = binary.LittleEndian.AppendUint16(dst, uint16(f.Reason))
	return append(dst, f.Text[:min(len(f.Text), maxFailureText)]...)
}

// parseFailure decodes the output of appendFailure. A malformed body still yields a Failure.
func parseFailure(b []byte) *Failure {
	if len(b) < 2 {
		return &Failure{Reason: cql.ReasonUnknown}
	}
	return &Failure{Reason: cql.FailureReason(binary.LittleEndian.Uint16(b)), Text: string(b[2:])}
}
