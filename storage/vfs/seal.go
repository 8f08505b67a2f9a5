package vfs

import (
	"bytes"
	"errors"
	"hash/crc32"
)

// A seal is the checksum of a small text file, stored as the file's last line. That line encodes the CRC-32C of all preceding bytes in 32
// characters, highest bit first. A blank stands for 0, and a tab for 1. The seal consists of white space because older versions and
// Cassandra's tools read the same files, and their parsers ignore only white space.
const sealSize = 32 + 1

// ErrDamaged is wrapped by the error for a file that does not match its seal, or that has an encrypted block which is not authentic.
var ErrDamaged = errors.New("the file is damaged: its checksum does not match")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Seal appends a seal to the given text. The seal is a last line that encodes the text's checksum in blanks and tabs.
func Seal(text []byte) []byte {
	sum := crc32.Checksum(text, castagnoli)
	for bit := 31; bit >= 0; bit-- {
		text = append(text, " \t"[sum>>bit&1])
	}
	return append(text, '\n')
}

// Unseal checks the seal (the trailing checksum line) of a file's content, and returns the text before the seal. Content without a seal is
// returned whole, because older versions wrote none. So the caller's parser must refuse text that is cut short or ends in garbage.
func Unseal(content []byte) ([]byte, error) {
	n := len(content) - sealSize
	if n < 0 || string(bytes.TrimLeft(content[n:], " \t")) != "\n" {
		return content, nil
	}
	if !bytes.Equal(Seal(content[:n:n]), content) {
		return nil, ErrDamaged
	}
	return content[:n], nil
}
