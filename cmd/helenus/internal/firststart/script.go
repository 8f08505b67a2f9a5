package firststart

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/internal/textfile"
)

// execScript runs a shell script. Any cqlsh that the script calls connects to the node at the given address. The script need not be
// executable, since mounted files seldom are.
func execScript(ctx context.Context, path string, address netip.AddrPort, stdout, stderr io.Writer) error {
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
	if bytes.Equal(text, saved) {
		args = append(args, path)
	} else { // a shell cannot read CRLF or a byte order mark
		args = append(args, "-c", string(text), path)
	}
	host := address.Addr()
	if host.IsUnspecified() {
		host = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Stdout, cmd.Stderr = stdout, stderr
	cmd.Env = append(os.Environ(), "CQLSH_HOST="+host.String(), "CQLSH_PORT="+strconv.Itoa(int(address.Port())))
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
