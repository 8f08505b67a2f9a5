package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/helenusdb/helenus/storage/vfs"
)

// EnvPrefix is the prefix of Helenus's environment variables. For example, HELENUS_DATA_DIR sets --data-dir.
const EnvPrefix = "HELENUS_"

// NoRolesHelp describes the flag --no-roles.
const NoRolesHelp = "leave out roles and permissions"

// CheckReplication checks the value of the flag --replication.
func CheckReplication(replicas map[string]int) error {
	for dc, n := range replicas {
		if n < 1 || dc == "class" {
			return fmt.Errorf("--replication %s=%d: expected a data center and at least 1 replica", dc, n)
		}
	}
	return nil
}

// Absolute converts dirs to absolute paths with forward slashes, which the storage packages expect.
func Absolute(dirs []string) (out []string, err error) {
	for _, dir := range dirs {
		if dir, err = filepath.Abs(dir); err != nil {
			return nil, err
		}
		out = append(out, vfs.Slashed(dir))
	}
	return out, nil
}

// WriteReady writes a server's address to the file at path. It renames a temporary file, so that a reader never sees a partial address.
func WriteReady(path, addr string) error {
	tmp := path + "." + strconv.Itoa(os.Getpid())
	if err := os.WriteFile(tmp, []byte(addr+"\n"), 0o644); err != nil {
		return err
	}
	return os.Rename(tmp, path)
}
