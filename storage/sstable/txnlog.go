package sstable

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/storage/vfs"
)

// maxTransactionLog limits the size of a transaction log, which is read completely. It has one line per SSTable of a
// compaction.
const maxTransactionLog = 64 << 20

// transactionLogName matches the name of a transaction log: nb_txn_compaction_<uuid>.log, or
// bti-da_txn_compaction_<uuid>.log. The pattern is Cassandra's.
var transactionLogName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^((?:[a-z]+-)?.{2}_)?txn_(.*)_(.*)\.log$`)
})

// transactionRecord matches a line: the kind of record, the prefix of the SSTable's files, their modification time, and
// their number.
var transactionRecord = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(ADD|REMOVE|COMMIT|ABORT):\[([^,]*),(\d+),(\d+)\]\[(\d+)\]$`)
})

// IsTransactionLog reports whether a file name is that of one of Cassandra's transaction logs.
func IsTransactionLog(name string) bool { return transactionLogName().MatchString(name) }

// Void returns the SSTables that Cassandra's transaction logs in a folder mark as obsolete. These are the new SSTables of transactions
// that were not committed, and the old SSTables that a committed transaction has replaced. Void does not change the logs. A damaged log is
// an error. Source: org.apache.cassandra.db.lifecycle.LogFile, LogRecord.
func Void(fsys vfs.FS, dir string) (map[Descriptor]bool, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return nil, err
	}
	void := map[Descriptor]bool{}
	for _, name := range names {
		if !IsTransactionLog(name) {
			continue
		}
		text, err := readTransactionLog(fsys, path.Join(dir, name))
		if err != nil {
			return nil, err
		}
		added, removed, committed, err := parseTransactionLog(name, text)
		if err != nil {
			return nil, err
		}
		if committed {
			added = removed
		}
		for _, prefix := range added {
			// The prefix normally ends with a separator, so that nb-1 does not also match nb-11. The first versions of Cassandra that
			// wrote these logs left the separator out.
			d, component, err := ParseFile(strings.TrimSuffix(path.Base(prefix), "-") + "-" + CompData)
			if err != nil || component != CompData {
				return nil, corrupt(name, 0, "%q is not a prefix of an SSTable's file names", prefix)
			}
			void[d] = true
		}
	}
	return void, nil
}

func readTransactionLog(fsys vfs.FS, name string) (string, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }() // only read, so nothing can be lost
	size, err := f.Size()
	if err != nil {
		return "", err
	}
	if size > maxTransactionLog {
		return "", corrupt(path.Base(name), 0, "a transaction log of %d bytes", size)
	}
	b := make([]byte, size)
	if n, err := f.ReadAt(b, 0); n < len(b) {
		return "", err
	}
	return string(b), nil
}

// parseTransactionLog returns the file prefixes that a transaction adds and removes, and whether it was committed. An
// incomplete last line is ignored, because a power failure can interrupt writing it.
func parseTransactionLog(name, text string) (added, removed []string, committed bool, err error) {
	lines := slices.Collect(strings.Lines(text))
	for i, line := range lines {
		content, whole := strings.CutSuffix(line, "\n")
		kind, prefix, err := parseTransactionRecord(content)
		if err != nil {
			if i == len(lines)-1 && !whole {
				break
			}
			return nil, nil, false, corrupt(name, int64(i+1), "line %d: %v", i+1, err)
		}
		switch kind {
		case "ADD":
			added = append(added, prefix)
		case "REMOVE":
			removed = append(removed, prefix)
		default:
			if i != len(lines)-1 {
				return nil, nil, false, corrupt(name, int64(i+1), "there are lines after the end of the transaction")
			}
			committed = kind == "COMMIT"
		}
	}
	return added, removed, committed, nil
}

func parseTransactionRecord(line string) (kind, prefix string, err error) {
	m := transactionRecord().FindStringSubmatch(line)
	if m == nil {
		return "", "", fmt.Errorf("%q is not a record", line)
	}
	at, err1 := strconv.ParseInt(m[3], 10, 64)
	files, err2 := strconv.ParseInt(m[4], 10, 32)
	if err1 != nil || err2 != nil {
		return "", "", fmt.Errorf("%q has numbers out of range", line)
	}
	sum := crc32.ChecksumIEEE([]byte(m[2] + m[1]))
	var numbers []byte
	for _, n := range []uint32{uint32(at), uint32(at >> 32), uint32(files)} {
		numbers = binary.BigEndian.AppendUint32(numbers, n)
	}
	if sum = crc32.Update(sum, crc32.IEEETable, numbers); strconv.FormatUint(uint64(sum), 10) != m[5] {
		return "", "", fmt.Errorf("%q has checksum %d", line, sum)
	}
	return m[1], m[2], nil
}
