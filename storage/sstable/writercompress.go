package sstable

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/golang/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/internal/fastlz4"
)

// CompressionChoice selects the compression of Data.db. Source: Cassandra's setting flush_compression.
type CompressionChoice uint8

// These are the choices of compression. TableCompression uses the table's options. FastCompression does too, but replaces a slow
// compressor (Zstd, Deflate, LZ4 high, Column) by LZ4 with the default chunk length. NoCompression disables compression.
const (
	TableCompression CompressionChoice = iota
	FastCompression
	NoCompression
)

// compressor compresses chunks. It is not safe for concurrent use.
type compressor interface {
	// compress appends the compressed form of a non-empty chunk to dst.
	compress(dst, chunk []byte) ([]byte, error)
}

// compression holds the compression parameters of a file.
type compression struct {
	class   string // class name without its package
	options map[string]string
	chunk   int // bytes
	// A chunk is stored uncompressed if its compressed length would be maxCompressed bytes or more.
	maxCompressed int
}

// defaultCompression is the compression of a table created without options.
var defaultCompression = compression{class: "LZ4Compressor", chunk: 16 << 10, maxCompressed: math.MaxInt32}

// compressionOf returns the compression of a table, or nil. The schema has already normalised the options.
func compressionOf(o *schema.Options, choice CompressionChoice) (*compression, error) {
	given := o.Compression
	if choice == NoCompression || len(given) == 0 || given["enabled"] == "false" {
		return nil, nil
	}
	c := &compression{maxCompressed: math.MaxInt32, options: maps.Clone(given), chunk: defaultCompression.chunk}
	c.class = given["class"][strings.LastIndexByte(given["class"], '.')+1:]
	for _, k := range []string{"class", "chunk_length_in_kb", "min_compress_ratio", "enabled"} {
		delete(c.options, k)
	}
	if v, ok := given["chunk_length_in_kb"]; ok {
		n, err := strconv.Atoi(v)
		if err != nil || n <= 0 || n&(n-1) != 0 {
			return nil, fmt.Errorf("%s.%s: chunk_length_in_kb %q", "compression", c.class, v)
		}
		// CQL accepts longer chunks than a reader does. Such a table gets the default, because a table that cannot be flushed stops the node.
		if n <= schema.MaxChunkKiB {
			c.chunk = n << 10
		}
	}
	if v, ok := given["min_compress_ratio"]; ok {
		ratio, err := strconv.ParseFloat(v, 64)
		if err != nil || ratio != 0 && ratio < 1 {
			return nil, fmt.Errorf("compression: min_compress_ratio %q", v)
		}
		if ratio > 0 {
			c.maxCompressed = int(min(math.Ceil(float64(c.chunk)/ratio), math.MaxInt32))
		}
	}
	if c.class == columnClass && c.chunk > maxColumnChunk { // a schema from another server's files has not passed the check of CQL
		c.chunk = defaultCompression.chunk
	}
	if choice == FastCompression && c.slow() {
		fast := defaultCompression
		return &fast, nil
	}
	return c, nil
}

// This method reports whether the compressor is too slow for flushes. Source: ICompressor.recommendedUses.
func (c *compression) slow() bool {
	return c.class == "ZstdCompressor" || c.class == "DeflateCompressor" || c.class == columnClass || c.options["lz4_compressor_type"] == "high"
}

// appendHead appends the part of CompressionInfo.db before the lengths.
func (c *compression) appendHead(dst []byte) []byte {
	dst = appendUTF(dst, c.class)
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(c.options)))
	for _, k := range slices.Sorted(maps.Keys(c.options)) {
		dst = appendUTF(appendUTF(dst, k), c.options[k])
	}
	dst = binary.BigEndian.AppendUint32(dst, uint32(c.chunk))
	return binary.BigEndian.AppendUint32(dst, uint32(c.maxCompressed))
}

// compressor creates the compressor of any class but ColumnCompressor.
func (c *compression) compressor() (compressor, error) {
	level := func(name string, preset int) (int, error) {
		v, ok := c.options[name]
		if !ok {
			return preset, nil
		}
		n, err := strconv.Atoi(v)
		if err != nil {
			return 0, fmt.Errorf("%s: %s %q", c.class, name, v)
		}
		return n, nil
	}
	switch c.class {
	case "LZ4Compressor":
		n, err := level("lz4_high_compressor_level", 9)
		if c.options["lz4_compressor_type"] == "high" {
			return &lz4High{lz4.CompressorHC{Level: lz4Level(n)}}, err
		}
		return &lz4Fast{}, err
	case "SnappyCompressor":
		return snappyCompressor{}, nil
	case "DeflateCompressor":
		return &deflateCompressor{}, nil
	case "ZstdCompressor":
		n, err := level("compression_level", 3)
		if err != nil {
			return nil, err
		}
		z, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.EncoderLevelFromZstd(n)),
			zstd.WithSingleSegment(true), zstd.WithEncoderCRC(true), zstd.WithLowerEncoderMem(true))
		return &zstdCompressor{z}, err
	case "NoopCompressor":
		return noopCompressor{}, nil
	}
	return nil, fmt.Errorf("unknown compressor %q", c.class)
}

// lz4Level converts a level from 1 to 17 for the LZ4 library.
func lz4Level(n int) lz4.CompressionLevel { return 1 << (8 + min(max(n, 1), schema.MaxLZ4Level)) }

// noopCompressor implements NoopCompressor.
type noopCompressor struct{}

func (noopCompressor) compress(dst, chunk []byte) ([]byte, error) { return append(dst, chunk...), nil }

// lz4Fast implements LZ4Compressor of type fast. The LZ4 library takes only the chunks that are too long for the package fastlz4.
type lz4Fast struct{ long *lz4.Compressor }

func (l *lz4Fast) compress(dst, chunk []byte) ([]byte, error) {
	if len(chunk) > fastlz4.MaxChunk {
		if l.long == nil {
			l.long = new(lz4.Compressor)
		}
		return lz4Block(dst, chunk, l.long.CompressBlock)
	}
	return fastlz4.AppendBlock(binary.LittleEndian.AppendUint32(dst, uint32(len(chunk))), chunk), nil
}

// lz4High implements LZ4Compressor of type high.
type lz4High struct{ c lz4.CompressorHC }

func (l *lz4High) compress(dst, chunk []byte) ([]byte, error) {
	return lz4Block(dst, chunk, l.c.CompressBlock)
}

// lz4Block appends the length of a chunk and its LZ4 block.
func lz4Block(dst, chunk []byte, compress func(src, dst []byte) (int, error)) ([]byte, error) {
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(chunk)))
	bound := lz4.CompressBlockBound(len(chunk))
	dst = slices.Grow(dst, bound)
	n, err := compress(chunk, dst[len(dst):len(dst)+bound])
	if err == nil && n == 0 {
		err = errChunkData
	}
	return dst[:len(dst)+n], err
}

// snappyCompressor implements SnappyCompressor.
type snappyCompressor struct{}

func (snappyCompressor) compress(dst, chunk []byte) ([]byte, error) {
	dst = slices.Grow(dst, snappy.MaxEncodedLen(len(chunk)))
	return dst[:len(dst)+len(snappy.Encode(dst[len(dst):cap(dst)], chunk))], nil
}

// deflateCompressor implements DeflateCompressor with zlib's default level.
type deflateCompressor struct {
	out bytes.Buffer
	z   *zlib.Writer
}

func (d *deflateCompressor) compress(dst, chunk []byte) ([]byte, error) {
	d.out.Reset()
	if d.z == nil {
		d.z = zlib.NewWriter(&d.out)
	} else {
		d.z.Reset(&d.out)
	}
	if _, err := d.z.Write(chunk); err != nil {
		return dst, err
	}
	if err := d.z.Close(); err != nil {
		return dst, err
	}
	return append(dst, d.out.Bytes()...), nil
}

// zstdCompressor implements ZstdCompressor.
type zstdCompressor struct{ z *zstd.Encoder }

func (z *zstdCompressor) compress(dst, chunk []byte) ([]byte, error) {
	return z.z.EncodeAll(chunk, dst), nil
}
