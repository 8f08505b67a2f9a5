package sstable

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"sync"

	"github.com/golang/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// decompressor decompresses a chunk into exactly len(dst) bytes. Implementations are safe for concurrent use.
type decompressor interface {
	decompress(dst, payload []byte) error
	// maxRatio is the maximum compression ratio. A file that claims more is refused before memory is allocated.
	maxRatio() int64
}

var (
	errChunkLength = errors.New("the chunk has a wrong length")
	errChunkData   = errors.New("the chunk cannot be decompressed")
)

// decompressorOf returns the decompressor for a class name, with or without its package, or nil.
func decompressorOf(class string) decompressor {
	switch class[strings.LastIndexByte(class, '.')+1:] {
	case "LZ4Compressor":
		return lz4Chunks{}
	case "SnappyCompressor":
		return snappyChunks{}
	case "DeflateCompressor":
		return deflateChunks{}
	case "ZstdCompressor":
		return zstdChunks{}
	case "NoopCompressor":
		return rawChunks{}
	}
	return nil
}

// rawChunks implements NoopCompressor.
type rawChunks struct{}

func (rawChunks) maxRatio() int64 { return 1 }

func (rawChunks) decompress(dst, payload []byte) error {
	if len(payload) != len(dst) {
		return errChunkLength
	}
	copy(dst, payload)
	return nil
}

// lz4Chunks implements LZ4Compressor: the length as a little-endian uint32, then an LZ4 block.
type lz4Chunks struct{}

func (lz4Chunks) maxRatio() int64 { return 255 }

func (lz4Chunks) decompress(dst, payload []byte) error {
	if len(payload) < 4 || binary.LittleEndian.Uint32(payload) != uint32(len(dst)) {
		return errChunkLength
	}
	if len(dst) == 0 {
		return nil
	}
	n, err := lz4.UncompressBlock(payload[4:], dst)
	if err != nil || n != len(dst) {
		return errChunkData
	}
	return nil
}

// snappyChunks implements SnappyCompressor: a raw Snappy block.
type snappyChunks struct{}

func (snappyChunks) maxRatio() int64 { return 64 }

func (snappyChunks) decompress(dst, payload []byte) error {
	if n, err := snappy.DecodedLen(payload); err != nil || n != len(dst) {
		return errChunkLength
	}
	if _, err := snappy.Decode(dst, payload); err != nil {
		return errChunkData
	}
	return nil
}

// deflateChunks implements DeflateCompressor: a zlib stream.
type deflateChunks struct{}

func (deflateChunks) maxRatio() int64 { return 1032 }

// zlibReaders pools zlib readers, because creating one is expensive.
var zlibReaders sync.Pool

func (deflateChunks) decompress(dst, payload []byte) error {
	src := bytes.NewReader(payload)
	r, _ := zlibReaders.Get().(io.ReadCloser)
	var err error
	if r == nil {
		r, err = zlib.NewReader(src)
	} else {
		err = r.(zlib.Resetter).Reset(src, nil)
	}
	if err != nil {
		return errChunkData
	}
	defer zlibReaders.Put(r)
	if _, err := io.ReadFull(r, dst); err != nil {
		return errChunkData
	}
	// Reading to the end of the stream verifies its checksum.
	if n, err := r.Read(make([]byte, 1)); n != 0 || err != io.EOF {
		return errChunkLength
	}
	return nil
}

// zstdChunks implements ZstdCompressor: one Zstandard frame.
type zstdChunks struct{}

// maxRatio returns the best compression ratio of Zstandard. A run-length block reaches it by storing 128 KiB in 4 bytes.
func (zstdChunks) maxRatio() int64 { return 32768 }

// zstdDecoder decodes whole frames. It is safe for concurrent use, and refuses frames larger than requested.
var zstdDecoder = sync.OnceValue(func() *zstd.Decoder {
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.WithDecoderMaxMemory(maxChunk))
	if err != nil {
		return nil
	}
	return d
})

func (zstdChunks) decompress(dst, payload []byte) error {
	var h zstd.Header
	if err := h.Decode(payload); err != nil || !h.HasFCS || h.FrameContentSize != uint64(len(dst)) {
		return errChunkLength
	}
	d := zstdDecoder()
	if d == nil {
		return errChunkData
	}
	out, err := d.DecodeAll(payload, dst[:0:len(dst)])
	if err != nil || len(out) != len(dst) {
		return errChunkData
	}
	if len(dst) > 0 && &out[0] != &dst[0] {
		copy(dst, out)
	}
	return nil
}
