package instance

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/helenusdb/helenus/cql/textfile"
)

// secretKind describes the requirements for a file that holds one kind of secret.
type secretKind struct {
	name     string
	minBytes int
	// This flag is true for a secret that people type. The file is then decoded as text, so that the same secret results from any file
	// encoding.
	text bool
}

var (
	adminToken      = secretKind{"token", 16, true}
	internodeSecret = secretKind{"secret", 32, false}
)

const maxSecret = 4 << 10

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

// readSecret returns the secret in a file, after checking the file's permissions and the secret's length. It returns "" if no file name is
// given.
func readSecret(name string, kind secretKind) (string, error) {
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
		return "", fmt.Errorf("%s: the file of the %s can be read by others (mode %04o): make it 0600", name, kind.name, mode)
	}
	b, err := io.ReadAll(io.LimitReader(file, maxSecret+1))
	if err != nil {
		return "", err
	}
	size := len(b)
	if text, err := textfile.Decode(b); err == nil && kind.text {
		b = text
	}
	secret := strings.TrimSpace(string(b))
	if len(secret) < kind.minBytes || size > maxSecret {
		return "", fmt.Errorf("%s: a %s has %d to %d bytes", name, kind.name, kind.minBytes, maxSecret)
	}
	return secret, nil
}
