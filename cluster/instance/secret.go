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

// secretKind says what a file with a secret must be like.
type secretKind struct {
	name     string
	minBytes int
	text     bool // people type it, so the encoding of its file does not count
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

// closedModes returns the permissions that the file of a secret may not have. Its group may read it, because Kubernetes
// gives it to the pod's group. Everybody may read it in a Secret's volume, which only the pod sees.
func closedModes(name string) os.FileMode {
	if IsKubernetesVolume(filepath.Dir(name)) {
		return 0o022
	}
	return 0o027
}

// readSecret returns the text in a file, "" when no file is named.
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
