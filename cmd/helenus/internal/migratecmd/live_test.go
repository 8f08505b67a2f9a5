package migratecmd

import (
	"errors"
	"os"
	"strings"
	"testing"
)

func TestFolderNamedAsStep(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.MkdirAll("copy/system_schema", 0o700), os.Mkdir("status", 0o700)); err != nil {
		t.Fatal(err)
	}
	for given, want := range map[string]string{
		"migrate copy": "migrate ./copy", "migrate --host a copy b": "migrate --host a ./copy b",
		"migrate status": "migrate status", "migrate --snapshot copy b": "migrate --snapshot copy b", "backup copy": "backup copy",
	} {
		if got := strings.Join(FolderNamedAsStep(strings.Fields(given)), " "); got != want {
			t.Errorf("%s: got %s", given, got)
		}
	}
}
