package main

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// evictEvery is how long the system may cache what was read from a slowDisk. A full-size node's data are far larger than
// that cache.
const evictEvery = 200 * time.Millisecond

// slowDisk is a FUSE file system over a folder. It counts what reaches it of the files of the load's keyspace, and makes
// each such read wait. The system's cache lies above it, so it sees the reads that a disk would, page faults included.
type slowDisk struct {
	backing                   string
	latency                   atomic.Int64
	reads, read, bytesWritten atomic.Int64

	server   *fuse.Server
	done     chan struct{}
	evicting sync.WaitGroup
	mu       sync.Mutex
	cached   map[*slowNode]bool // the files that were used since the last eviction; guarded by mu
}

// mountSlowDisk mounts a disk at dir, whose files are kept beside it. Its reads do not wait yet.
func mountSlowDisk(dir string) (*slowDisk, error) {
	d := &slowDisk{backing: dir + ".disk", done: make(chan struct{}), cached: map[*slowNode]bool{}}
	if err := errors.Join(os.Mkdir(dir, 0o700), os.Mkdir(d.backing, 0o700)); err != nil {
		return nil, err
	}
	root, err := fs.NewLoopbackRoot(d.backing)
	if err != nil {
		return nil, err
	}
	d.server, err = fs.Mount(dir, &slowNode{LoopbackNode: root.(*fs.LoopbackNode), disk: d}, &fs.Options{
		AttrTimeout: new(time.Minute), EntryTimeout: new(time.Minute),
		MountOptions: fuse.MountOptions{Name: "slowdisk", MaxBackground: 256, MaxWrite: 1 << 20, MaxReadAhead: 128 << 10, DisableXAttrs: true},
	})
	if err != nil {
		return nil, err
	}
	d.evicting.Go(func() {
		for {
			select {
			case <-d.done:
				return
			case <-time.After(evictEvery):
				d.evict()
			}
		}
	})
	return d, nil
}

// evict drops the files from the system's cache. Unlike fadvise, it also drops the pages that a server has mapped.
func (d *slowDisk) evict() {
	d.mu.Lock()
	files := d.cached
	d.cached = map[*slowNode]bool{}
	d.mu.Unlock()
	for n := range files {
		_ = n.NotifyContent(0, 0) // the file may be gone
	}
}

func (d *slowDisk) use(n *slowNode) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cached[n] = true
}

// unmount must come after the end of the server that uses the disk.
func (d *slowDisk) unmount() error {
	close(d.done)
	d.evicting.Wait()
	return d.server.Unmount()
}

// slowNode is a file or folder of a slowDisk.
type slowNode struct {
	*fs.LoopbackNode
	disk *slowDisk
}

// WrapChild implements fs.NodeWrapChilder.
func (n *slowNode) WrapChild(_ context.Context, child fs.InodeEmbedder) fs.InodeEmbedder {
	return &slowNode{child.(*fs.LoopbackNode), n.disk}
}

// Open implements fs.NodeOpener.
func (n *slowNode) Open(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	f, _, errno := n.LoopbackNode.Open(ctx, flags)
	if errno != 0 {
		return nil, 0, errno
	}
	return &slowFile{f.(*fs.LoopbackFile), n, ofLoad(n.Path(nil))}, fuse.FOPEN_KEEP_CACHE, 0
}

// Create implements fs.NodeCreater.
func (n *slowNode) Create(ctx context.Context, name string, flags, mode uint32, out *fuse.EntryOut) (*fs.Inode, fs.FileHandle, uint32, syscall.Errno) {
	child, f, _, errno := n.LoopbackNode.Create(ctx, name, flags, mode, out)
	if errno != 0 {
		return nil, nil, 0, errno
	}
	return child, &slowFile{f.(*fs.LoopbackFile), child.Operations().(*slowNode), ofLoad(n.Path(nil))}, fuse.FOPEN_KEEP_CACHE, 0
}

func ofLoad(path string) bool { return strings.HasPrefix(path, keyspace+"/") }

// slowFile is an open file of a slowDisk.
type slowFile struct {
	*fs.LoopbackFile
	node    *slowNode
	counted bool
}

// PassthroughFd implements fs.FilePassthroughFder. The kernel must not read the backing file by itself.
func (f *slowFile) PassthroughFd() (int, bool) { return 0, false }

// Read implements fs.FileReader.
func (f *slowFile) Read(ctx context.Context, buf []byte, at int64) (fuse.ReadResult, syscall.Errno) {
	if d := f.node.disk; f.counted {
		d.reads.Add(1)
		d.read.Add(int64(len(buf)))
		time.Sleep(time.Duration(d.latency.Load()))
		d.use(f.node)
	}
	return f.LoopbackFile.Read(ctx, buf, at)
}

// Write implements fs.FileWriter.
func (f *slowFile) Write(ctx context.Context, data []byte, at int64) (uint32, syscall.Errno) {
	if d := f.node.disk; f.counted {
		d.bytesWritten.Add(int64(len(data)))
		d.use(f.node)
	}
	return f.LoopbackFile.Write(ctx, data, at)
}
