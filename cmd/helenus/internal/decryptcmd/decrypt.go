// Package decryptcmd implements `helenus decrypt`, which makes plain copies of encrypted files.
package decryptcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"path"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/keyflags"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Command returns the command `helenus decrypt`.
func Command() *cobra.Command {
	cmd := &cobra.Command{
		Use: "decrypt FROM TO", Short: "Make a plain copy of encrypted files", Args: cobra.ExactArgs(2),
		Long: "Make a plain copy of a file or a folder, for Cassandra and its tools. FROM stays as it is. TO must not exist, and is - to\n" +
			"print a file. Take a snapshot to copy the tables of a running node.",
		RunE: func(cmd *cobra.Command, args []string) error {
			fsys, err := keyflags.DecryptingFS(cmd)
			if err != nil {
				return err
			}
			if args[1] == "-" {
				return printDecrypted(cmd.OutOrStdout(), fsys, vfs.Slashed(args[0]))
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
			defer stop()
			files, err := decrypt(ctx, fsys, args[0], args[1])
			if err == nil {
				fmt.Fprintf(cmd.OutOrStdout(), "%s holds plain copies of %d files\n", args[1], files)
			}
			return err
		},
	}
	keyflags.Add(cmd)
	return cmd
}

func printDecrypted(out io.Writer, fsys vfs.FS, name string) error {
	in, err := vfs.OpenReader(fsys, name)
	if err != nil {
		return err
	}
	defer in.Close()
	_, err = io.Copy(out, in)
	return err
}

// decrypt copies a file or a folder, and returns the number of files. After an error it leaves no part of the copy behind.
func decrypt(ctx context.Context, fsys vfs.FS, from, to string) (files int, err error) {
	from, badFrom := fsys.Abs(from)
	to, badTo := fsys.Abs(to)
	if err := errors.Join(badFrom, badTo); err != nil {
		return 0, err
	}
	if _, err := os.Lstat(vfs.Native(to)); !errors.Is(err, fs.ErrNotExist) {
		return 0, errors.Join(fmt.Errorf("%s was left alone: give a name that does not exist yet", to), err)
	}
	if vfs.Contains(fsys, from, to) {
		return 0, fmt.Errorf("%s lies in %s: give a name outside of it", to, from)
	}
	// The files of a running node change, so their copies would not fit together.
	if _, err := fsys.Stat(path.Join(from, "node.lock")); err == nil {
		lock, err := fsys.Lock(path.Join(from, "node.lock"))
		if errors.Is(err, vfs.ErrLocked) {
			return 0, fmt.Errorf("the node in %s is running: stop it, or decrypt a snapshot", from)
		}
		if err == nil { // a disk that is mounted read-only cannot be locked
			defer lock.Close()
		}
	}
	if err := fsys.MkdirAll(path.Dir(to)); err != nil {
		return 0, err
	}
	if files, err = copyTree(ctx, fsys, from, to); err != nil {
		return 0, errors.Join(err, os.RemoveAll(vfs.Native(to)))
	}
	return files, fsys.SyncDir(path.Dir(to))
}

// copyTree copies a file or a folder. It keeps the times of the files, because a node that starts on the copy goes by them.
func copyTree(ctx context.Context, fsys vfs.FS, from, to string) (files int, err error) {
	info, err := fsys.Stat(from)
	if err != nil {
		return 0, err
	}
	if !info.Dir {
		if err := vfs.CopyFile(ctx, fsys, from, to); err != nil {
			return 0, err
		}
		return 1, os.Chtimes(vfs.Native(to), time.Time{}, info.ModTime)
	}
	names, err := fsys.List(from)
	if err == nil {
		err = fsys.MkdirAll(to)
	}
	for _, name := range names {
		if err == nil && name != "lost+found" && !vfs.IsClutter(name) {
			var more int
			more, err = copyTree(ctx, fsys, path.Join(from, name), path.Join(to, name))
			files += more
		}
	}
	if err != nil {
		return files, err
	}
	return files, fsys.SyncDir(to)
}
