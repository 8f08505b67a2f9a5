package config

import (
	"bytes"
	"fmt"
	"os"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cluster/instance/outside"
	"github.com/helenusdb/helenus/internal/textfile"
)

// maxFileBytes is the maximum size of a configuration file. Cassandra's default cassandra.yaml has less than 100 KiB.
const maxFileBytes = 1 << 20

// readFile reads a configuration file of at most maxFileBytes, and decodes its text with textfile.Decode.
func readFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Size() > maxFileBytes {
		return nil, fmt.Errorf("%s: a configuration file of %d bytes is larger than %d", path, info.Size(), maxFileBytes)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if text, err = textfile.Decode(text); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// checkUTF8 returns an error with the line of the first byte that is not valid UTF-8.
func checkUTF8(path string, text []byte) error {
	for at := 0; at < len(text); {
		r, n := utf8.DecodeRune(text[at:])
		if r == utf8.RuneError && n == 1 {
			return fmt.Errorf("%s:%d: the byte 0x%02x is not UTF-8: save the file as UTF-8", path, 1+bytes.Count(text[:at], []byte("\n")), text[at])
		}
		at += n
	}
	return nil
}

// ReadValue returns the content of a file that holds a password or another single value, without trailing line breaks. An empty file is an
// error.
func ReadValue(path string) (string, error) {
	text, err := readFile(path)
	if err != nil {
		return "", err
	}
	if text = bytes.TrimRight(text, "\n"); len(text) == 0 {
		return "", outside.Late(fmt.Errorf("%s is empty", path))
	}
	return string(text), nil
}
