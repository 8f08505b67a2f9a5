package instance

import (
	"fmt"
	"os"
	"testing"
)

func TestLogFileRolls(t *testing.T) {
	l, err := OpenLogFile(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	l.limit = 4
	for i := range 5 {
		fmt.Fprintln(l, i)
	}
	for path, want := range map[string]string{l.path: "4\n", l.path + ".1": "2\n3\n"} {
		if got, err := os.ReadFile(path); string(got) != want {
			t.Errorf("%s has %q, want %q: %v", path, got, want, err)
		}
	}
}

func TestLogFileKeepsLinesWhileItCannotRoll(t *testing.T) {
	l, err := OpenLogFile(t.TempDir())
	if err == nil {
		err = os.MkdirAll(l.path+".1/in the way", 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	l.limit = 4
	for i := range 5 {
		fmt.Fprintln(l, i)
	}
	os.RemoveAll(l.path + ".1")
	fmt.Fprintln(l, 5)
	for path, want := range map[string]string{l.path: "5\n", l.path + ".1": "0\n1\n2\n3\n4\n"} {
		if got, err := os.ReadFile(path); string(got) != want {
			t.Errorf("%s has %q, want %q: %v", path, got, want, err)
		}
	}
}
