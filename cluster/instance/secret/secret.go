// Package secret reads the files that hold tokens, secrets and keys. It refuses a file that strangers can read.
package secret

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/helenusdb/helenus/cluster/instance/outside"
	"github.com/helenusdb/helenus/internal/textfile"
)

// Kind describes the requirements for a file that holds one kind of secret.
type Kind struct {
	Name     string
	MinBytes int
	// This flag is true for a secret that people type. The file is then decoded as text, so that the same secret results from any file
	// encoding.
	Text bool
}

// MaxBytes is the largest size of a file with a secret.
const MaxBytes = 4 << 10

// IsKubernetesVolume reports whether Kubernetes has mounted a Secret or a ConfigMap at a folder.
func IsKubernetesVolume(dir string) bool {
	info, err := os.Lstat(filepath.Join(dir, "..data"))
	return err == nil && info.Mode()&os.ModeSymlink != 0
}

// closedModes returns the permission bits that a secret's file must not have. The file's group may read the file, because Kubernetes
// assigns such files to the pod's group. If the file is in the volume of a Kubernetes Secret, everybody may read it, because only the pod
// sees that volume.
func closedModes(name string) os.FileMode {
	if IsKubernetesVolume(filepath.Dir(name)) {
		return 0o022
	}
	return 0o027
}

// Read returns the secret in a file, after checking the file's permissions and the secret's length. It returns "" if no file name is
// given.
func Read(name string, kind Kind) (string, error) {
	if name == "" {
		return "", nil
	}
	file, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil {
		return "", err
	} else if mode := info.Mode().Perm(); mode&closedModes(name) != 0 && runtime.GOOS != "windows" {
		return "", fmt.Errorf("%s: the file of the %s can be read by others (mode %04o): make it 0600", name, kind.Name, mode)
	}
	b, err := io.ReadAll(io.LimitReader(file, MaxBytes+1))
	if err != nil {
		return "", err
	}
	size := len(b)
	if text, err := textfile.Decode(b); err == nil && kind.Text {
		b = text
	}
	secret := strings.TrimSpace(string(b))
	if len(secret) < kind.MinBytes || size > MaxBytes {
		err := fmt.Errorf("%s: a %s has %d to %d bytes", name, kind.Name, kind.MinBytes, MaxBytes)
		if secret == "" { // an agent may have created the file, and not yet written it
			err = outside.Late(err)
		}
		return "", err
	}
	return secret, nil
}
