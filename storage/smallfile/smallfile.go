// Package smallfile is the catalogue of a node's files. The encryption, the check of a new folder and the cleaning at a start follow it.
//
// The package also loads and saves the small files in which a node keeps its state. Such a file is always read and written whole. The sweep
// over damaged files and the table in docs/recovery.md follow the list of those files.
package smallfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"github.com/helenusdb/helenus/storage/vfs"
)

// File describes a kind of file. Only small files have a limit, a checksum and a policy.
type File struct {
	// Name is the file's name in its folder. If several files share the description, a star stands for the part that varies.
	Name string
	// Encryption says how a node that has keys treats the file.
	Encryption Encryption
	// Fresh says that the folder of a new node may hold the file, because an interrupted first start can leave it behind.
	Fresh bool
	// Replaced says that the file is first written under its name with the ending ".new". A start removes such leftovers.
	Replaced bool
	// Limit is the size in bytes above which the file is not loaded. Save does not check it.
	Limit int64
	// clipped says that a file above the limit is loaded up to the limit, so that it counts as damaged and not as unreadable.
	clipped bool
	seal    sealing
	policy  policy
	// effect tells an operator what follows from damage, and what to do. It is Markdown for docs/recovery.md.
	effect string
}

// sealing says whether a file ends with a checksum line (see vfs.Seal).
type sealing uint8

const (
	// sealed files are also accepted without the line, which older versions did not write. So their parser must refuse text that is cut short.
	sealed sealing = iota
	// alwaysSealed files count as damaged without the line.
	alwaysSealed
	// unsealed files never have the line.
	unsealed
)

// policy says what a node does if it cannot load a file.
type policy uint8

const (
	// refuse means that a start which needs the file fails.
	refuse policy = iota
	// assumeWorst means that the safest assumption replaces damaged content. A failure to read the file is still an error, because the
	// content may be sound.
	assumeWorst
	// forget means that the node does without the content, whatever has gone wrong.
	forget
)

// damageError is the error for a file that was read, but whose content is wrong.
type damageError struct{ error }

func (e damageError) Unwrap() error { return e.error }

// Named returns the description of one file whose name matches f.Name.
func (f File) Named(name string) File {
	f.Name = name
	return f
}

// Matches reports whether a name without a folder belongs to this kind of file.
func (f File) Matches(name string) bool {
	matches, _ := path.Match(f.Name, name) // the patterns are well-formed
	return matches
}

// Path returns the path of the file in a folder.
func (f File) Path(dir string) string { return path.Join(dir, f.Name) }

// Load returns the text of the file in a folder. The error wraps fs.ErrNotExist if the file is missing, and vfs.ErrDamaged if its checksum
// does not match.
func (f File) Load(fsys vfs.FS, dir string) ([]byte, error) {
	read := vfs.ReadFile
	if f.clipped {
		read = readClipped
	}
	content, err := read(fsys, f.Path(dir), f.Limit)
	if err != nil || f.seal == unsealed {
		return content, err
	}
	text, err := vfs.Unseal(content)
	if err != nil || f.seal != sealed && len(text) == len(content) {
		return nil, damageError{fmt.Errorf("%s: %w", f.Path(dir), vfs.ErrDamaged)}
	}
	return text, nil
}

// LoadJSON loads the file, and decodes its text into v. After an error, v may be partly filled.
func (f File) LoadJSON(fsys vfs.FS, dir string, v any) error {
	text, err := f.Load(fsys, dir)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, v); err != nil {
		return damageError{err}
	}
	return nil
}

// Fatal reports whether the file's policy forbids going on after an error of Load or LoadJSON. A missing file is never fatal.
func (f File) Fatal(err error) bool {
	if err == nil || errors.Is(err, fs.ErrNotExist) || f.policy == forget {
		return false
	}
	_, damaged := errors.AsType[damageError](err)
	return f.policy == refuse || !damaged
}

// Save replaces the file in a folder, atomically and durably.
func (f File) Save(fsys vfs.FS, dir string, text []byte) error {
	return vfs.ReplaceFile(fsys, f.Path(dir), f.Encode(text))
}

// SaveJSON saves v as the file's text.
func (f File) SaveJSON(fsys vfs.FS, dir string, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return f.Save(fsys, dir, text)
}

// Encode returns the bytes that Save would write. It serves callers that need their own order of writes and syncs.
func (f File) Encode(text []byte) []byte {
	if f.seal == unsealed {
		return text
	}
	return vfs.Seal(slices.Clip(text))
}

// readClipped reads a file up to the given number of bytes.
func readClipped(fsys vfs.FS, name string, limit int64) ([]byte, error) {
	info, err := fsys.Stat(name)
	if err != nil {
		return nil, err
	}
	f, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // only read, so nothing can be lost
	b := make([]byte, min(info.Size, limit))
	if n, err := f.ReadAt(b, 0); n < len(b) {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return b, nil
}
