package needs

import (
	"fmt"
	"strings"
	"testing"
)

func TestAll(t *testing.T) {
	type options struct {
		Pointer  *int
		Func     func()
		Any      any
		Optional *int `nil:"always"`
		Count    int
	}
	for _, c := range []struct {
		options options
		want    string
	}{
		{options{Pointer: new(1), Func: func() {}, Any: 0}, "<nil>"},
		{options{Func: func() {}, Any: 0}, "lacks Pointer"},
		{options{Pointer: new(1), Any: 0}, "lacks Func"},
		{options{Pointer: new(1), Func: func() {}}, "lacks Any"},
		{options{Pointer: new(1), Func: func() {}, Any: (*int)(nil)}, "lacks Any"},
	} {
		func() {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.HasSuffix(got, c.want) {
					t.Errorf("the panic is %q, want %q", got, c.want)
				}
			}()
			All(c.options)
		}()
	}
}
