package messaging

import "hash/crc32"

// castagnoli is the table for CRC32C, which is used because processors have an instruction for it.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// crc32c returns the checksum of a payload.
func crc32c(b []byte) uint32 { return crc32.Checksum(b, castagnoli) }

// headerChecksum returns the 24-bit checksum of a frame header.
func headerChecksum(b []byte) uint32 { return crc32c(b) & 0xffffff }
