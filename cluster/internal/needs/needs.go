// Package needs checks that a part of a node has got everything that its options name.
package needs

import (
	"reflect"

	"github.com/helenusdb/helenus/internal/invariant"
)

// All returns its argument, which must be a struct. It panics if a pointer, an interface or a function in that struct is nil, so a
// dependency that was forgotten or is created too late ends every start. A field that may be nil says when, as in `nil:"in memory"`.
func All[Options any](o Options) Options {
	v := reflect.ValueOf(o)
	for i := range v.NumField() {
		field := v.Type().Field(i)
		invariant.Check(field.Tag.Get("nil") != "" || !isNil(v.Field(i)), "%T lacks %s", o, field.Name)
	}
	return o
}

func isNil(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Pointer, reflect.Func:
		return v.IsNil()
	case reflect.Interface:
		return v.IsNil() || isNil(v.Elem())
	}
	return false
}
