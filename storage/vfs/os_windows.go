package vfs

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/windows"
)

// shareAll lets a file be renamed and removed while it is open. Package os does not allow that.
const shareAll = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE

// IsFull reports whether an error means that the disk or the user's quota is full.
func IsFull(err error) bool {
	return isAny(err, windows.ERROR_DISK_FULL, windows.ERROR_HANDLE_DISK_FULL, windows.ERROR_DISK_QUOTA_EXCEEDED, syscall.ENOSPC)
}

// IsBroken reports whether an error means that the disk, its file system or the connection to the disk has failed.
func IsBroken(err error) bool {
	return isAny(err, windows.ERROR_CRC, windows.ERROR_IO_DEVICE, windows.ERROR_READ_FAULT, windows.ERROR_WRITE_FAULT, windows.ERROR_GEN_FAILURE,
		windows.ERROR_SECTOR_NOT_FOUND, windows.ERROR_WRITE_PROTECT, windows.ERROR_NOT_READY, windows.ERROR_DEV_NOT_EXIST, windows.ERROR_NO_SUCH_DEVICE,
		windows.ERROR_DEVICE_NOT_CONNECTED, windows.ERROR_DEVICE_HARDWARE_ERROR, windows.ERROR_FILE_CORRUPT, windows.ERROR_DISK_CORRUPT,
		windows.ERROR_DISK_OPERATION_FAILED, windows.ERROR_NETNAME_DELETED, windows.ERROR_UNEXP_NET_ERR, syscall.EIO, syscall.EROFS)
}

// isUnsupported reports whether an error means that the file system lacks an operation. ERROR_TOO_MANY_LINKS counts too, because NTFS
// allows at most 1,024 hard links to a file.
func isUnsupported(err error) bool {
	return isAny(err, errors.ErrUnsupported, windows.ERROR_INVALID_FUNCTION, windows.ERROR_TOO_MANY_LINKS, syscall.EPERM)
}

func createFile(name string, access, share, disposition, attributes uint32) (*os.File, error) {
	wide, err := windows.UTF16PtrFromString(Native(name))
	var h windows.Handle
	if err == nil {
		h, err = windows.CreateFile(wide, access, share, nil, disposition, attributes, 0)
	}
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	return os.NewFile(uintptr(h), name), nil
}

func openFile(name string, flag int) (*os.File, error) {
	access, disposition := uint32(windows.GENERIC_READ), uint32(windows.OPEN_EXISTING)
	if flag&os.O_RDWR != 0 {
		access |= windows.GENERIC_WRITE
	}
	if flag&os.O_CREATE != 0 {
		disposition = windows.CREATE_ALWAYS
	}
	return createFile(name, access, shareAll, disposition, windows.FILE_ATTRIBUTE_NORMAL)
}

// rename renames a file, even if it replaces a file that is open. os.Rename uses MoveFileEx, which refuses to replace an open file. In
// that case rename tries again through os.Root, which asks Windows for POSIX semantics.
func rename(from, to string) error {
	err := os.Rename(from, to)
	if !errors.Is(err, fs.ErrPermission) || filepath.Dir(from) != filepath.Dir(to) {
		return err
	}
	dir, err := os.OpenRoot(filepath.Dir(to))
	if err != nil {
		return err
	}
	return errors.Join(dir.Rename(filepath.Base(from), filepath.Base(to)), dir.Close())
}

// syncDir syncs a folder. It opens the folder for writing, as FlushFileBuffers demands. It skips a folder that this user may not write,
// because the process cannot have changed any name there.
func syncDir(dir string) error {
	d, err := createFile(dir, windows.GENERIC_WRITE, shareAll, windows.OPEN_EXISTING, windows.FILE_FLAG_BACKUP_SEMANTICS)
	if err == nil {
		err = errors.Join(d.Sync(), d.Close())
	}
	if isAny(err, windows.ERROR_ACCESS_DENIED, windows.ERROR_INVALID_FUNCTION, windows.ERROR_NOT_SUPPORTED) {
		return nil
	}
	return err
}

// Lock implements FS. Nobody else can open the file for writing until its handle is closed or the process ends.
func (OS) Lock(name string) (io.Closer, error) {
	f, err := createFile(name, windows.GENERIC_WRITE, shareAll&^windows.FILE_SHARE_WRITE, windows.OPEN_ALWAYS, windows.FILE_ATTRIBUTE_NORMAL)
	if errors.Is(err, windows.ERROR_SHARING_VIOLATION) {
		err = &fs.PathError{Op: "lock", Path: name, Err: ErrLocked}
	}
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Space implements FS.
func (OS) Space(dir string) (free, total int64, err error) {
	var available, all uint64
	wide, err := windows.UTF16PtrFromString(filepath.Clean(dir) + `\`) // a share needs the last backslash
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(wide, &available, &all, nil)
	}
	if err != nil {
		return 0, 0, &fs.PathError{Op: "GetDiskFreeSpaceEx", Path: dir, Err: err}
	}
	return int64(available), int64(all), nil
}

// removeDir removes an empty folder. Unlike os.Remove it does not remove files.
func removeDir(dir string) error {
	if err := windows.Rmdir(dir); err != nil {
		return &fs.PathError{Op: "rmdir", Path: dir, Err: err}
	}
	return nil
}
