package attached

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// checkedBlock is the number of bytes that have one checksum.
	checkedBlock = 1 << 10
	// Mapped bytes change when the system drops their page and reads it again from a bad disk. It does not drop pages that
	// were just used, so a block that has passed is trusted for trustTime. The trust lasts up to longTrustTime while the
	// process has had no page read. It has an end, because another program may have read the page.
	trustTime, longTrustTime = 2 * time.Second, time.Minute
)

// checked is a mapped file whose blocks are compared with their checksums before they are used. Its methods that read the
// bytes panic on damage, so they belong under File.guard.
type checked struct {
	data []byte
	// sums has the CRC-32C of each block. They were taken while the whole file was checked.
	sums []uint32
	// trusted has a bit for each block that has passed since the time since. Then vfs.PagesRead was pagesRead, and looked
	// is when that was last compared. Both times count from opened.
	trusted                  []atomic.Uint32
	since, looked, pagesRead atomic.Int64
	opened                   time.Time
	// changed reports whether a program has written to the file or cut it. Mapped bytes show that at once.
	changed func() bool
}

// sumBlocks reads a file without mapping it, which would keep all its pages in the process. It returns the CRC-32C of all
// but the last four bytes.
func (c *checked) sumBlocks(in vfs.File, size int64) (whole uint32, err error) {
	c.sums = make([]uint32, 0, size/checkedBlock+1)
	c.trusted, c.opened = make([]atomic.Uint32, size/checkedBlock/32+1), time.Now()
	buf := make([]byte, min(size, 64*checkedBlock))
	for at := int64(0); at < size; at += int64(len(buf)) {
		buf = buf[:min(int64(len(buf)), size-at)]
		if _, err := io.ReadFull(io.NewSectionReader(in, at, size-at), buf); err != nil {
			return 0, err
		}
		whole = crc32.Update(whole, castagnoli, buf[:max(min(int64(len(buf)), size-4-at), 0)])
		for b := buf; len(b) > 0; b = b[min(len(b), checkedBlock):] {
			c.sums = append(c.sums, crc32.Checksum(b[:min(len(b), checkedBlock)], castagnoli))
		}
	}
	return whole, nil
}

// expire ends the trust in all blocks when its time is over.
func (c *checked) expire() {
	if now := time.Since(c.opened); now-time.Duration(c.looked.Load()) > trustTime {
		c.expireAt(now, vfs.PagesRead())
	}
}

func (c *checked) expireAt(now time.Duration, pagesRead int64) {
	if pagesRead != c.pagesRead.Load() || now-time.Duration(c.since.Load()) > longTrustTime {
		for i := range c.trusted {
			c.trusted[i].Store(0)
		}
		c.since.Store(int64(now))
		c.pagesRead.Store(pagesRead)
	}
	c.looked.Store(int64(now))
}

// blocksOf returns the first and the last block of some bytes of the file.
func (c *checked) blocksOf(p unsafe.Pointer, size uintptr) (first, last uintptr) {
	at := uintptr(p) - uintptr(unsafe.Pointer(unsafe.SliceData(c.data)))
	return at / checkedBlock, (at + size - 1) / checkedBlock
}

// needBytes checks the blocks of some bytes of the file, unless they are trusted. size is not 0.
func (c *checked) needBytes(p unsafe.Pointer, size uintptr) {
	for i, last := c.blocksOf(p, size); i <= last; i++ {
		if c.trusted[i/32].Load()&(1<<(i%32)) == 0 {
			c.checkBlock(i)
		}
	}
}

// need is needBytes for a slice of the file, which it returns.
func need[T any](c *checked, list []T) []T {
	if len(list) > 0 {
		c.needBytes(unsafe.Pointer(&list[0]), uintptr(len(list))*unsafe.Sizeof(list[0]))
	}
	return list
}

func (c *checked) checkBlock(i uintptr) {
	b := c.data[i*checkedBlock:]
	if crc32.Checksum(b[:min(len(b), checkedBlock)], castagnoli) != c.sums[i] {
		panic(fmt.Errorf("the block at %d does not match its checksum", i*checkedBlock))
	}
	c.trusted[i/32].Or(1 << (i % 32))
}

// recheck checks bytes of the file, trusted or not, after they have gone into a new file. That gets checksums of its own,
// so damage would never be found again.
func (c *checked) recheck(b []byte) {
	if len(b) > 0 {
		for i, last := c.blocksOf(unsafe.Pointer(&b[0]), uintptr(len(b))); i <= last; i++ {
			c.checkBlock(i)
		}
	}
}

// confirm checks that nobody has changed the trusted blocks. Call it after they were used, and before the result is.
func (c *checked) confirm() {
	if c.changed() {
		panic(errors.New("another program has changed it"))
	}
}
