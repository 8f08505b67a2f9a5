package cql

import "testing"

func TestPrettySize(t *testing.T) {
	for _, c := range []struct {
		n                        float64
		separator, largest, want string
	}{
		{0, "", "GiB", "0B"}, {1023, " ", "TiB", "1023 B"}, {1024, "", "GiB", "1.000KiB"}, {1<<20 - 1, "", "GiB", "1023.999KiB"},
		{3 << 39, "", "GiB", "1536.000GiB"}, {3 << 39, " ", "TiB", "1.500 TiB"}, {1 << 70, "", "EiB", "1024.000EiB"},
	} {
		if got := PrettySize(c.n, c.separator, c.largest); got != c.want {
			t.Errorf("%v is printed as %s, want %s", c.n, got, c.want)
		}
	}
}
