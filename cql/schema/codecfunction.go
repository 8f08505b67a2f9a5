package schema

import (
	"encoding/binary"

	"github.com/helenusdb/helenus/cql/types"
)

func appendSignature(dst []byte, ks, name string, args []*types.Type) []byte {
	dst = binary.AppendUvarint(appendString(appendString(dst, ks), name), uint64(len(args)))
	for _, t := range args {
		dst = appendType(dst, t)
	}
	return dst
}

func appendFunction(dst []byte, f *Function) []byte {
	dst = types.AppendBool(appendType(appendSignature(dst, f.Keyspace, f.Name, f.Args), f.Returns), f.Aggregate != nil)
	if a := f.Aggregate; a != nil {
		dst = appendType(appendString(appendString(dst, a.StateFunc), a.FinalFunc), a.StateType)
		if dst = types.AppendBool(dst, a.Initial != nil); a.Initial != nil {
			dst = appendString(dst, string(a.Initial))
		}
		return dst
	}
	for _, n := range f.ArgNames {
		dst = appendString(dst, n)
	}
	return appendString(types.AppendBool(dst, f.CalledOnNull), f.Body)
}

func (d *decoder) types() (all []*types.Type) {
	for n := d.Count(1); n > 0 && !d.Bad; n-- {
		all = append(all, d.typ(0))
	}
	return all
}

func (d *decoder) function() *Function {
	f := &Function{Keyspace: d.string(), Name: d.string(), Args: d.types(), Returns: d.typ(0)}
	if d.bool() {
		f.Aggregate = &Aggregate{StateFunc: d.string(), FinalFunc: d.string(), StateType: d.typ(0)}
		if d.bool() {
			f.Aggregate.Initial = []byte(d.string())
			d.Bad = d.Bad || f.Aggregate.StateType.Validate(f.Aggregate.Initial) != nil
		}
		return f
	}
	for range f.Args {
		f.ArgNames = append(f.ArgNames, d.string())
	}
	f.CalledOnNull, f.Body = d.bool(), d.string()
	return f
}
