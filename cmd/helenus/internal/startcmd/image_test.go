package startcmd

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestHardenedContainerGetsAdvice(t *testing.T) {
	for _, c := range []struct {
		path string
		err  error
		want string
	}{
		{filepath.Join(os.TempDir(), "helenus-1"), syscall.EROFS, "tmpfs"},
		{"/var/lib/cassandra/data", syscall.EROFS, "volume"},
		{"/run/secrets/password", fs.ErrPermission, fmt.Sprint("uid ", os.Getuid())},
		{"/run/secrets/password", fs.ErrNotExist, ""},
	} {
		err := fmt.Errorf("starting: %w", &fs.PathError{Op: "open", Path: c.path, Err: c.err})
		if got := ContainerAdvice([]string{"cassandra", "--" + EntryFlag}, err); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%v: the advice is %q", err, got)
		}
		if got := ContainerAdvice([]string{"start"}, err); got != "" {
			t.Errorf("%v: the advice outside of the image is %q", err, got)
		}
	}
}
