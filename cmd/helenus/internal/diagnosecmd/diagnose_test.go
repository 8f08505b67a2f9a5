package diagnosecmd

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"testing"

	"github.com/helenusdb/helenus/cluster/admin"
)

func TestDiagnosisArchive(t *testing.T) {
	var b bytes.Buffer
	if err := writeDiagnosis(&b, admin.Diagnosis{Files: map[string][]byte{"nodes/a/log.txt": []byte("line")}, Missing: []string{"b: down"}}); err != nil {
		t.Fatal(err)
	}
	archive, err := zip.NewReader(bytes.NewReader(b.Bytes()), int64(b.Len()))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"diagnosis/nodes/a/log.txt": "line", "diagnosis/missing.txt": "b: down\n"} {
		if got, err := fs.ReadFile(archive, name); string(got) != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	if writeDiagnosis(&b, admin.Diagnosis{Files: map[string][]byte{"../x": nil}}) == nil {
		t.Error("a name may leave the archive's folder")
	}
}
