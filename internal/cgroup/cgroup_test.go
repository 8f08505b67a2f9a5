package cgroup

import (
	"os"
	"path/filepath"
	"testing"
)

// TestCgroupLimit reads the files of both versions of control groups.
func TestCgroupLimit(t *testing.T) {
	for _, v := range []struct {
		name, groups string
		files        map[string]string
		want         int64
	}{
		{"version 2", "0::/a/b\n", map[string]string{"a/b/memory.max": "max\n", "a/memory.max": "1048576\n"}, 1 << 20},
		{"the least", "0::/a/b\n", map[string]string{"a/b/memory.max": "4096\n", "a/memory.max": "1048576\n"}, 4096},
		{"in a container", "0::/\n", map[string]string{"memory.max": "2048\n"}, 2048},
		{"version 1", "5:cpu,memory:/x\n2:cpu:/\n", map[string]string{"memory/x/memory.limit_in_bytes": "77\n",
			"memory.max": "5\n"}, 77},
		{"the group of the host", "4:memory:/docker/1\n", map[string]string{"memory/memory.limit_in_bytes": "88\n"}, 88},
		{"none", "4:memory:/x\n0::/\n", map[string]string{"memory/x/memory.limit_in_bytes": "9223372036854771712\n"}, 0},
		{"other controllers", "4:cpu:/x\n", map[string]string{"memory/x/memory.limit_in_bytes": "1\n"}, 0},
		{"nonsense", "memory\n", nil, 0},
	} {
		dir := t.TempDir()
		for name, text := range v.files {
			if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		file := filepath.Join(dir, "cgroup")
		if err := os.WriteFile(file, []byte(v.groups), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := readCgroupLimit(file, dir); got != v.want {
			t.Errorf("%s: %d, want %d", v.name, got, v.want)
		}
	}
}
