package firststart

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/internal/textfile"
)

// execScript runs a shell script. Any cqlsh that the script calls connects to the node at the given address. The script need not be
// executable, since mounted files seldom are. If it is not, its shell first reads the file o.Library, unless that is "".
func execScript(ctx context.Context, path string, address netip.AddrPort, o *Options) error {
	saved, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	text, err := textfile.Decode(saved)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	args := []string{"/bin/sh"}
	if first, _, _ := strings.Cut(string(text), "\n"); strings.HasPrefix(first, "#!") && strings.TrimSpace(first) != "#!" {
		args = strings.Fields(first[2:])
	}
	prelude := ""
	isShell := slices.ContainsFunc(args, func(word string) bool { return filepath.Base(word) == "sh" || filepath.Base(word) == "bash" })
	if info, err := os.Stat(path); o.Library != "" && isShell && err == nil && info.Mode()&0o111 == 0 {
		prelude = ". " + o.Library + "; "
	}
	switch {
	case !bytes.Equal(text, saved): // a shell cannot read CRLF or a byte order mark
		args = append(args, "-c", prelude+string(text), path)
	case prelude != "":
		args = append(args, "-c", prelude+`. "$0"`, path)
	default:
		args = append(args, path)
	}
	host := address.Addr()
	if host.IsUnspecified() {
		host = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Stdout, cmd.Stderr = o.Stdout, o.Stderr
	cmd.Env = append(slices.Concat(os.Environ(), o.Env), "CQLSH_HOST="+host.String(), "CQLSH_PORT="+strconv.Itoa(int(address.Port())))
	if _, err := exec.LookPath("cqlsh"); err != nil {
		dir, err := linkCqlsh()
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		defer os.RemoveAll(dir)
		cmd.Env = append(cmd.Env, "PATH="+dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	}
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w\nThe next start runs this script again", path, err)
	}
	return nil
}

// linkCqlsh creates a temporary folder that holds a link named cqlsh to this program, and returns the folder.
func linkCqlsh() (dir string, err error) {
	program, err := os.Executable()
	if err == nil {
		dir, err = os.MkdirTemp("", "helenus")
	}
	if err != nil {
		return "", err
	}
	if err := os.Symlink(program, filepath.Join(dir, "cqlsh")); err != nil {
		os.Remove(dir)
		return "", err
	}
	return dir, nil
}
