package messaging

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/netip"
)

// These are the versions of the protocol that this program speaks. A connection uses the highest that both sides know. A rolling upgrade is
// offered only from the release before, so each release raises both numbers.
const (
	// minVersion is the protocol of release 0.5.0.
	minVersion = 6
	// Version has the same messages as version 6. It lets the next release tell this one from 0.5.0.
	Version = 7
)

// upgradeStep tells the operator what to do about a peer whose protocol is below minVersion.
const upgradeStep = "upgrade all nodes to Helenus 0.5.0, one release at a time, before any node gets a later version"

// magic begins a handshake in both directions.
const magic = "HLNS"

// maxHandshake limits the size of a handshake message, in bytes. The magic and the length field are not counted.
const maxHandshake = 256

// hello is the first message of the connecting side.
type hello struct {
	min, max uint8 // the range of protocol versions that the sender supports
	lane     Lane
	compress bool     // both sides may compress frames
	cluster  [16]byte // zero if the sender has no cluster yet
	host     [16]byte
	addr     netip.AddrPort // the sender's internode address
	// name is the checksum of the sender's cluster name (see nameSum).
	name uint32
}

// These are the flags of a hello.
const (
	flagCompress = 1 << iota
	// flagAdmin turns streamLane into adminLane.
	flagAdmin
)

// nameSum returns the checksum that represents a cluster's name in a hello. It is never 0.
func nameSum(name string) uint32 { return crc32c([]byte(name)) | 1 }

// append appends the hello as it is sent.
//
//	"HLNS", u16 length of what follows, u8 lowest and u8 highest version, u8 lane, u8 flags,
//	16 bytes cluster id, 16 bytes host id, u16 port, u8 length of the address, address, u32 sum of the cluster's name,
//	CRC32C of all before it
func (h *hello) append(dst []byte) []byte {
	at := len(dst)
	dst = append(append(dst, magic...), 0, 0, h.min, h.max, byte(min(h.lane, streamLane)), 0)
	if h.compress {
		dst[at+9] |= flagCompress
	}
	if h.lane == adminLane {
		dst[at+9] |= flagAdmin
	}
	dst = append(append(dst, h.cluster[:]...), h.host[:]...)
	ip := h.addr.Addr().AsSlice()
	dst = binary.LittleEndian.AppendUint16(dst, h.addr.Port())
	dst = append(append(dst, byte(len(ip))), ip...)
	return sign(binary.LittleEndian.AppendUint32(dst, h.name), at)
}

// This function completes the handshake message that starts at dst[at]: it fills in the length field and appends the checksum.
func sign(dst []byte, at int) []byte {
	binary.LittleEndian.PutUint16(dst[at+4:], uint16(len(dst)-at-6+4))
	return binary.LittleEndian.AppendUint32(dst, crc32c(dst[at:]))
}

// errStranger means that the input is not a handshake.
var errStranger = errors.New("the peer is not a Helenus node")

// errCassandra means that the input is the handshake of a Cassandra node or of sstableloader.
var errCassandra = errors.New("this is a node or the sstableloader of Apache Cassandra, which cannot send tables here: use nodetool import")

// cassandraMagic is the first byte of Cassandra's internode handshake. Source: org.apache.cassandra.net.Message.PROTOCOL_MAGIC.
const cassandraMagic = 0xCA

// readSigned reads exactly one handshake message and returns its payload.
func readSigned(r io.Reader) ([]byte, error) {
	b := make([]byte, 6, 6+maxHandshake)
	// Check the first byte on its own, because a client of another protocol may send only a few bytes and then wait.
	if _, err := io.ReadFull(r, b[:1]); err != nil {
		return nil, err
	}
	if b[0] == cassandraMagic {
		return nil, errCassandra
	}
	if b[0] != magic[0] {
		return nil, errStranger
	}
	if _, err := io.ReadFull(r, b[1:]); err != nil {
		return nil, err
	}
	n := int(binary.LittleEndian.Uint16(b[4:]))
	if string(b[:4]) != magic || n < 4 || n > maxHandshake {
		return nil, errStranger
	}
	b = b[:6+n]
	if _, err := io.ReadFull(r, b[6:]); err != nil {
		return nil, err
	}
	end := len(b) - 4
	if binary.LittleEndian.Uint32(b[end:]) != crc32c(b[:end]) {
		return nil, errStranger
	}
	return b[6:end], nil
}

// parseHello decodes the payload of a hello, as readSigned returns it. Any bytes after the cluster name's checksum are ignored, so that
// later versions can add fields.
func parseHello(b []byte) (h hello, err error) {
	if len(b) < 39 || len(b) < 39+int(b[38]) || Lane(b[2]) > streamLane {
		return h, errStranger
	}
	h = hello{min: b[0], max: b[1], lane: Lane(b[2]), compress: b[3]&flagCompress != 0, cluster: [16]byte(b[4:]), host: [16]byte(b[20:])}
	if h.lane == streamLane && b[3]&flagAdmin != 0 {
		h.lane = adminLane
	}
	ip, ok := netip.AddrFromSlice(b[39 : 39+int(b[38])])
	if !ok {
		return h, errStranger
	}
	h.addr = netip.AddrPortFrom(ip.Unmap(), binary.LittleEndian.Uint16(b[36:]))
	if rest := b[39+int(b[38]):]; len(rest) >= 4 {
		h.name = binary.LittleEndian.Uint32(rest)
	}
	return h, nil
}

// verdict is the answer to a hello.
type verdict uint8

// The verdicts. Their numbers are part of the protocol and must not change.
const (
	accepted     verdict = 0
	wrongCluster verdict = 1
	wrongVersion verdict = 2
	refusedHost  verdict = 3 // the host is banned, or its address belongs to another host
	notSecure    verdict = 4 // the connection is not encrypted, or the certificate does not match the peer's address
)

// String returns the reason of a refusal, for logs and errors.
func (v verdict) String() string {
	switch v {
	case accepted:
		return "accepted"
	case wrongCluster:
		return "it is of another cluster"
	case wrongVersion:
		return "the two nodes are more than one release apart; if it runs 0.4.0 or earlier, " + upgradeStep
	case refusedHost:
		return "the host or its address is refused"
	case notSecure:
		return "its internode_secret_file or server_encryption_options ask for an encrypted connection"
	}
	return fmt.Sprintf("refused for reason %d", uint8(v))
}

// welcome is the answer to a hello. In a refusal, only the verdict is set.
type welcome struct {
	verdict verdict
	version uint8
	host    [16]byte // the id of the answering node
	admin   adminAnswer
}

// append appends the welcome as it is sent: "HLNS", u16 length, u8 verdict, u8 version, 16 bytes host id, u8 admin unless it is 0, CRC32C.
func (w *welcome) append(dst []byte) []byte {
	at := len(dst)
	dst = append(append(dst, magic...), 0, 0, byte(w.verdict), w.version)
	dst = append(dst, w.host[:]...)
	if w.admin != adminUnknown {
		dst = append(dst, byte(w.admin))
	}
	return sign(dst, at)
}

// parseWelcome decodes the payload of a welcome, as readSigned returns it.
func parseWelcome(b []byte) (w welcome, err error) {
	if len(b) < 18 {
		return w, errStranger
	}
	w = welcome{verdict: verdict(b[0]), version: b[1], host: [16]byte(b[2:])}
	if len(b) > 18 {
		w.admin = adminAnswer(b[18])
	}
	return w, nil
}

// agree returns the highest version that two ranges of versions have in common, or 0 if they have none.
func agree(min1, max1, min2, max2 uint8) uint8 {
	if v := min(max1, max2); v >= max(min1, min2) {
		return v
	}
	return 0
}
