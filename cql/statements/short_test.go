package statements

import (
	"strings"
	"testing"
)

func TestShort(t *testing.T) {
	long, cut := strings.Repeat("a_column_with_a_name_of_some_length, ", 9)+"z", "a_column_with_a_name_of_some_length, ..."
	for _, text := range []string{"SELECT # FROM k.t WHERE p = ? AND c IN (...)", "UPDATE k.t SET # WHERE p = ?", "INSERT INTO k.t (#) VALUES (#) IF NOT EXISTS"} {
		if in := (Info{Text: strings.ReplaceAll(text, "#", long)}); in.Short() != strings.ReplaceAll(text, "#", cut) {
			t.Error(in.Short())
		}
	}
}
