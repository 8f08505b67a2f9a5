package statements

import (
	"regexp"
	"strings"
	"sync"
)

// shortList is the length in bytes from which Short cuts a list of columns or values.
const shortList = 60

var listPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?:SELECT|DELETE) ([^;]*?) FROM | SET ([^;]*?) WHERE | \(([^();]*)\)`)
})

// Short returns the statement's text for a list. In a text of more than 200 bytes it cuts the lists of columns and values, so the table and
// the WHERE clause stay whole.
func (in *Info) Short() string {
	if len(in.Text) <= 200 {
		return in.Text
	}
	var b strings.Builder
	done := 0
	for _, m := range listPattern().FindAllStringSubmatchIndex(in.Text, -1) {
		from, to := max(m[2], m[4], m[6]), max(m[3], m[5], m[7])
		if to-from <= shortList {
			continue
		}
		if comma := strings.LastIndex(in.Text[from:from+shortList], ", "); comma > 0 {
			b.WriteString(in.Text[done:from+comma] + ", ...")
			done = to
		}
	}
	return b.String() + in.Text[done:]
}
