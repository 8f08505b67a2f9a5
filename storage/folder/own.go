package folder

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"

	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A start must delete the SSTables that the node had not made live, whether it has written, received or imported them. It must not delete
// an SSTable that an operator has copied over one of those since the crash. So the manifest gets the name of a new SSTable before its first
// file exists, and its digest before its TOC.txt exists. An SSTable with a TOC.txt and any other digest is the operator's.

// MarkOf returns the mark of a finished SSTable, given the content of its Digest.crc32.
func MarkOf(digest []byte) manifest.Mark { return manifest.Mark(digestNumber(digest)) }

// NextName creates the folder and returns an unused name for an SSTable that a flush or a compaction writes. The writer must call
// Finishing.
func (f *Folder) NextName(needs sstable.Needs) (sstable.Descriptor, error) {
	if err := f.Make(); err != nil {
		return sstable.Descriptor{}, err
	}
	d := f.unusedName(sstable.Descriptor{Version: f.root.VersionFor(needs), Format: "big"})
	f.noteRewrite(d, manifest.Unfinished)
	return d, nil
}

// Finishing is the sstable.WriterOptions.Finishing of an SSTable that NextName has named.
func (f *Folder) Finishing(d sstable.Descriptor, digest []byte) error {
	f.noteRewrite(d, MarkOf(digest))
	return nil
}

// noteRewrite marks an SSTable whose rows the table already has. The work goes on if the manifest cannot be written, because a flush or a
// compaction may be what frees the disk. The next edit carries the mark. A crash before that edit only makes the table load those rows twice.
func (f *Folder) noteRewrite(d sstable.Descriptor, mark manifest.Mark) {
	f.root.Background.Report(f.root.Manifest.Commit(manifest.Edit(nil).Begun(f.ID, d, mark)), "manifest")
}

// Reserve returns an unused name for an SSTable that another node sends under the given name. The receiver must call Received before it
// writes TOC.txt.
func (f *Folder) Reserve(sent sstable.Descriptor) (sstable.Descriptor, error) {
	d := f.unusedName(sent)
	err := f.root.Manifest.Commit(manifest.Edit(nil).Begun(f.ID, d, manifest.Unfinished))
	if err != nil {
		f.root.Manifest.Forget(f.ID, d)
	}
	return d, err
}

// Received durably records the digest of an SSTable that Reserve has named.
func (f *Folder) Received(d sstable.Descriptor) error {
	digest, err := sstable.ReadDigest(f.root.FS, f.Dir, d)
	if err != nil {
		return err
	}
	return f.root.Manifest.Commit(manifest.Edit(nil).Begun(f.ID, d, MarkOf(digest)))
}

// Bring puts SSTables of the folder "from" into this one, and returns them with their new names. They are not live yet. After an error, none
// of them is left.
func (f *Folder) Bring(ctx context.Context, from string, list []manifest.Written) (brought []manifest.Written, err error) {
	if err := f.Make(); err != nil {
		return nil, err
	}
	var ed manifest.Edit
	for _, w := range list {
		digest, err := sstable.ReadDigest(f.root.FS, from, w.Descriptor)
		if err != nil {
			return nil, err
		}
		w.Descriptor = f.unusedName(w.Descriptor)
		brought, ed = append(brought, w), ed.Begun(f.ID, w.Descriptor, MarkOf(digest))
	}
	err = f.root.Manifest.Commit(ed)
	for i := 0; i < len(list) && err == nil; i++ {
		err = f.link(ctx, from, list[i].Descriptor, brought[i].Descriptor)
	}
	if err == nil {
		err = f.root.FS.SyncDir(f.Dir)
	}
	if err != nil {
		return nil, errors.Join(err, f.RemoveUnused(brought))
	}
	return brought, nil
}

// Unlist removes SSTables that Bring has brought from the manifest, in one edit. They then count as an operator's files.
func (f *Folder) Unlist(list []manifest.Written) error {
	var ed manifest.Edit
	for _, w := range list {
		ed = ed.Forget(f.ID, w.Descriptor)
	}
	return f.root.Manifest.Commit(ed)
}

// Discard deletes SSTables after Unlist. It lists them as removed first, so that no start loads a part of them.
func (f *Folder) Discard(list []manifest.Written) error {
	var ed manifest.Edit
	for _, w := range list {
		ed = f.Retire(ed, w.Descriptor)
	}
	return errors.Join(f.root.Manifest.Commit(ed), f.RemoveUnused(list))
}

// unusedName returns the given descriptor with a new generation number. It skips the numbers whose files a user has put into the folder. It
// also skips the given number, so that an operator who copies the original in does not repeat both the name and the digest.
func (f *Folder) unusedName(original sstable.Descriptor) sstable.Descriptor {
	for d := original; ; {
		d.ID = strconv.FormatUint(f.nextGeneration(), 10)
		if _, err := f.root.FS.Stat(path.Join(f.Dir, d.File(sstable.CompData))); err != nil && d != original && !f.historyKnows(d) {
			return d
		}
	}
}

// link gives the SSTable "old" of the folder "from" the name d in this folder. It writes TOC.txt and Checksums.db if they are missing or
// unusable. The caller syncs the folder.
func (f *Folder) link(ctx context.Context, from string, old, d sstable.Descriptor) error {
	fsys := f.root.FS
	components, err := sstable.Components(fsys, from, old)
	if err != nil {
		return err
	}
	take := func(c string) error {
		return linkOrCopy(ctx, fsys, path.Join(from, old.File(c)), path.Join(f.Dir, d.File(c)))
	}
	for _, c := range components {
		if c == sstable.CompTOC {
			continue
		}
		if err := take(c); err != nil {
			return err
		}
	}
	if err := sstable.AddChecksums(fsys, f.Dir, d); err != nil {
		return err
	}
	if slices.Contains(components, sstable.CompTOC) {
		return take(sstable.CompTOC)
	}
	return sstable.WriteTOC(fsys, f.Dir, d, components)
}

// linkOrCopy hard-links a file. It copies a file that lies on another volume, that is plain while this node encrypts, or that has another
// key than new files.
func linkOrCopy(ctx context.Context, fsys vfs.FS, from, to string) error {
	if info, err := fsys.Stat(from); err != nil || !info.Stale {
		err := fsys.Link(from, to)
		if _, refused := errors.AsType[*os.LinkError](err); !refused || errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return vfs.CopyFile(ctx, fsys, from, to)
}

// isOverwritten reports whether an operator has copied an SSTable over one that the node had begun, and that has the given mark.
func (f *Folder) isOverwritten(d sstable.Descriptor, mark manifest.Mark) bool {
	if mark < manifest.Unfinished || !f.has(d.File(sstable.CompTOC)) {
		return false
	}
	digest, err := sstable.ReadDigest(f.root.FS, f.Dir, d)
	return err == nil && len(digest) > 0 && MarkOf(digest) != mark
}

// has reports whether the folder has a file.
func (f *Folder) has(name string) bool {
	_, err := f.root.FS.Stat(path.Join(f.Dir, name))
	return err == nil
}

// Abandon releases the name of an SSTable whose files were removed. If their removal may not be durable, the next start
// removes them again.
func (f *Folder) Abandon(d sstable.Descriptor) {
	if f.root.FS.SyncDir(f.Dir) == nil {
		f.root.Manifest.Forget(f.ID, d)
	}
}

// RemoveUnused removes SSTables that never became live.
func (f *Folder) RemoveUnused(list []manifest.Written) (err error) {
	for _, w := range list {
		one := RemoveSSTables(f.root.FS, f.Dir, w.Descriptor)
		if one == nil {
			f.root.Manifest.Forget(f.ID, w.Descriptor)
		}
		err = errors.Join(err, one)
	}
	return err
}
