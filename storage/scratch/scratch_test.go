package scratch

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/helenusdb/helenus/storage/vfs"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func filled(t *testing.T, d *Folder, content []byte) *File {
	t.Helper()
	f, err := d.Create(0)
	must(t, err)
	_, err = io.CopyBuffer(f, io.LimitReader(bytes.NewReader(content), int64(len(content))), make([]byte, 50_001))
	must(t, err)
	return f
}

// TestFilesKeepTheirContent has several files open at once on a real disk.
func TestFilesKeepTheirContent(t *testing.T) {
	dir, random := vfs.Slashed(t.TempDir()), rand.NewChaCha8([32]byte{})
	d, contents := New(vfs.OS{}, dir), map[*File][]byte{}
	for _, size := range []int{0, 1, blockBytes - 1, blockBytes, blockBytes + 1, 5*blockBytes + 77} {
		content := make([]byte, size)
		_, _ = random.Read(content) // never fails
		contents[filled(t, d, content)] = content
	}
	if names, err := d.fs.List(dir); len(names) > 0 || err != nil {
		t.Errorf("the folder has %v: %v", names, err)
	}
	for f, content := range contents {
		if got, err := io.ReadAll(f); err != nil || !bytes.Equal(got, content) {
			t.Errorf("%d bytes come back as %d others: %v", len(content), len(got), err)
		}
		must(t, f.Close())
	}
	if used := d.used.Load(); used != 0 {
		t.Errorf("%d bytes still count", used)
	}
}

func TestContentIsEncryptedAndChecked(t *testing.T) {
	f := filled(t, New(vfs.OS{}, vfs.Slashed(t.TempDir())), bytes.Repeat([]byte("secret"), blockBytes))
	defer f.Close()
	stored := make([]byte, 2*storedBytes)
	_, err := f.file.ReadAt(stored, 0)
	must(t, err)
	if bytes.Contains(stored, []byte("secret")) {
		t.Error("the disk has the clear content")
	}
	_, err = f.file.WriteAt([]byte{^stored[storedBytes]}, storedBytes)
	must(t, err)
	if got, err := io.ReadAll(f); err == nil || len(got) != blockBytes {
		t.Errorf("%d bytes are read of a damaged file: %v", len(got), err)
	}
}

// smallDisk has a fixed amount of room for the files of a Folder.
type smallDisk struct {
	vfs.OS
	room   int64
	folder *Folder
}

func (s *smallDisk) Space(string) (free, total int64, err error) {
	return s.room - s.folder.used.Load(), s.room, nil
}

func TestFilesLeaveHalfOfTheRoom(t *testing.T) {
	disk := &smallDisk{room: 10 * storedBytes}
	disk.folder = New(disk, vfs.Slashed(t.TempDir()))
	first, second := filled(t, disk.folder, make([]byte, 3*blockBytes)), filled(t, disk.folder, make([]byte, 2*blockBytes))
	_, writeErr := second.Write(make([]byte, blockBytes))
	_, createErr := disk.folder.Create(blockBytes)
	if !errors.Is(writeErr, ErrNoRoom) || !errors.Is(createErr, ErrNoRoom) {
		t.Errorf("the errors are %v and %v", writeErr, createErr)
	}
	must(t, errors.Join(first.Close(), second.Close()))
	must(t, filled(t, disk.folder, make([]byte, 5*blockBytes)).Close())
}
