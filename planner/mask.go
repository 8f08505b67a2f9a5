package planner

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner/function"
)

// Masking says what a client without the permission UNMASK gets for a masked column. It follows the setting dynamic_data_masking_enabled.
type Masking uint8

const (
	// MaskingUnset gives an error, because the operator has not set the setting. The clear value would leak, and a program that expects no
	// masks might write the masked value back.
	MaskingUnset Masking = iota
	// MaskingOn gives the masked value.
	MaskingOn
	// MaskingOff gives the clear value.
	MaskingOff
)

// MaskingOf takes the value of the setting, and whether the operator has given it.
func MaskingOf(enabled, given bool) Masking {
	switch {
	case enabled:
		return MaskingOn
	case given:
		return MaskingOff
	}
	return MaskingUnset
}

// Masks says how a SELECT, a conditional write or a transaction treats the masked columns of a table. It is immutable.
type Masks struct {
	Table *schema.Table
	// Tested names the masked columns that the statement compares with a value. The client needs the permission SELECT_MASKED or UNMASK
	// for such a comparison.
	Tested []string
	// Copied names the masked columns whose values a transaction writes elsewhere. The client needs the permission UNMASK for such a
	// write.
	Copied []string
	// OfKey is the mask of one of the masked primary key columns, or nil if no primary key column is masked. If OfKey is set, paging
	// states and warnings must not reveal a row's key.
	OfKey   *schema.Mask
	maskers map[schema.ColumnID]*masker
}

// masker computes the masked value of one column. If the mask's function is missing, or under MaskingUnset, err is set, and statements that
// need the mask fail with it.
type masker struct {
	fn   *function.Function
	args [][]byte
	err  error
}

// beginMasks prepares the masks of the statement's table, if it has any.
func (s *scope) beginMasks() {
	masked := s.table.Masked()
	if masked == nil || s.masks != nil && s.masks.Table == s.table {
		return
	}
	s.masks = &Masks{Table: s.table, maskers: map[schema.ColumnID]*masker{}}
	for _, c := range masked {
		if s.env.Masking == MaskingOff {
			break
		}
		if s.masks.maskers[c.ID] = s.newMasker(c); c.IsPrimaryKey() {
			s.masks.OfKey = c.Mask
		}
	}
}

func (s *scope) newMasker(c *schema.Column) *masker {
	if s.env.Masking == MaskingUnset {
		return &masker{err: cql.Unauthorizedf("Column %s of table %s.%s is masked, so reading it needs the permission UNMASK. Set "+
			"dynamic_data_masking_enabled to true for masked values, or to false for clear ones", c.Name, c.Keyspace, c.Table)}
	}
	k, m := s.snap.Keyspaces.At(c.Keyspace), &masker{args: c.Mask.Values}
	args := []function.Arg{typedArg(c.Type)}
	args = sliceutil.Append(args, c.Mask.Types, typedArg)
	m.fn, m.err = function.Resolve(c.Mask.Keyspace, c.Mask.Name, args, c.Type, usersOf(k, c.Mask.Keyspace, c.Mask.Name)...)
	if m.err != nil || m.fn == nil || m.fn.IsAggregate() || m.fn.Return.String() != c.Type.String() {
		m.fn, m.err = nil, cql.Invalidf("Unable to find masking function for %s, no declared function matches the signature %s", c.Name, c.Mask)
	}
	return m
}

// usersOf returns the user-defined functions that have the given name in the keyspace k. It returns nil if k is nil, or if k is not the
// keyspace named ks.
func usersOf(k *schema.Keyspace, ks, name string) []*function.Function {
	if k == nil || k.Name != ks {
		return nil
	}
	return function.Users(k, name)
}

// typedArg describes a value of type t as an argument.
func typedArg(t *types.Type) function.Arg {
	return function.Arg{Text: t.String, Type: t, Assignable: func(param *types.Type) types.Assignability { return param.AssignableFrom(t) }}
}

// noteTested adds to m.Tested each masked column for which the callback "tested" returns true.
func (m *Masks) noteTested(tested func(*schema.Column) bool) {
	if m == nil {
		return
	}
	for _, c := range m.Table.Masked() {
		if tested(c) && !slices.Contains(m.Tested, c.Name) {
			m.Tested = append(m.Tested, c.Name)
		}
	}
}

func (m *Masks) callsUsers() bool {
	if m != nil {
		for _, x := range m.maskers {
			if x.fn != nil && x.fn.User != nil {
				return true
			}
		}
	}
	return false
}

// covers reports whether the column c is masked for clients that lack the UNMASK permission. m may be nil.
func (m *Masks) covers(c *schema.Column) bool { return m != nil && m.maskers[c.ID] != nil }

// Apply returns what the client sees of a column's value. m may be nil.
func (m *Masks) Apply(c *schema.Column, v []byte, env *Env) ([]byte, error) {
	if env.Unmask || !m.covers(c) {
		return v, nil
	}
	x := m.maskers[c.ID]
	if x.err != nil {
		return nil, x.err
	}
	masked, err := env.call(x.fn, append([][]byte{v}, x.args...))
	// Deviation: Cassandra passes on the message of the function's exception, which can quote the clear value.
	if failure, ok := errors.AsType[*cql.Error](err); ok && failure.Code == cql.CodeFunctionFailure {
		message := "The function " + x.fn.Name + ", which masks the column " + c.Name + ", has failed. Its error is not shown, because it may quote the value"
		return nil, &cql.Error{Code: failure.Code, Message: message, Detail: failure.Detail}
	}
	return masked, err
}

// maskSelector returns the value of a masked column as the client may see it. The value is masked unless the client has the UNMASK
// permission.
type maskSelector struct {
	index  int
	column *schema.Column
	masks  *Masks
}

func (x *maskSelector) Type() *types.Type { return x.column.Type }
func (x *maskSelector) Eval(in *Input, env *Env) ([]byte, error) {
	if in.Empty {
		return nil, nil
	}
	return x.masks.Apply(x.column, in.Values[x.index], env)
}

// unmaskedOnly wraps a selector, and returns null instead of its value to a client without the UNMASK permission.
type unmaskedOnly struct{ Selector }

func (x unmaskedOnly) Eval(in *Input, env *Env) ([]byte, error) {
	if !env.Unmask {
		return nil, nil
	}
	return x.Selector.Eval(in, env)
}

// maskDef returns a callback that resolves the function of a MASKED WITH clause for a column. It returns nil if m is nil. Source:
// ColumnMask.Raw.prepare.
func (s *scope) maskDef(m *ast.Mask) schema.MaskDef {
	if m == nil {
		return nil
	}
	if m.Default {
		m = &ast.Mask{Func: ast.Name{Keyspace: "system", Name: "mask_default"}}
	}
	env := s.env
	return func(snap *schema.Snapshot, c *schema.Column) (*schema.Mask, error) {
		of := &scope{snap: snap, keyspace: c.Keyspace, env: env, table: &schema.Table{Keyspace: c.Keyspace, Name: c.Table}}
		if slices.ContainsFunc(m.Args, of.hasMarker) {
			return nil, errMaskArgument
		}
		fn, err := of.maskFunction(m, c)
		if err != nil {
			return nil, err
		}
		return of.boundMask(m, fn)
	}
}

var errMaskArgument = cql.Invalidf("The arguments of a masking function must be constants")

func (s *scope) maskFunction(m *ast.Mask, c *schema.Column) (*function.Function, error) {
	column := typedArg(c.Type)
	column.Text = c.Type.JavaName
	args, texts := []function.Arg{column}, make([]string, len(m.Args))
	var refused error
	for i, e := range m.Args {
		args, texts[i] = append(args, s.termArg(e, i+1, termText, &refused)), termText(e)
	}
	call := (&called{ks: m.Func.Keyspace, name: m.Func.Name}).fullName() + "(" + strings.Join(texts, ", ") + ")"
	fn, err := s.resolveFunction(m.Func.Keyspace, m.Func.Name, args, c.Type)
	switch {
	case refused != nil:
		return nil, refused
	case err != nil:
		return nil, err
	case fn == nil:
		return nil, cql.Invalidf("Unable to find masking function for %s, no declared function matches the signature %s", c.Name, call)
	case fn.IsAggregate():
		return nil, cql.Invalidf("Aggregate function %s cannot be used for masking table columns", call)
	case fn.User == nil && !strings.HasPrefix(fn.Name, "mask_"):
		return nil, cql.Invalidf("Not-masking function %s cannot be used for masking table columns", call)
	case fn.User != nil && fn.User.Keyspace != c.Keyspace:
		return nil, cql.Invalidf("Masking function %s doesn't belong to the same keyspace as the table %s.%s", call, c.Keyspace, c.Table)
	case fn.Return.String() != c.Type.String():
		return nil, cql.Invalidf("Masking function %s return type is %s. This is different to the type of the masked column %s of type %s. "+
			"Masking functions can only be attached to table columns if they return the same data type as the masked column.", call, fn.Return, c.Name, c.Type)
	}
	return fn, nil
}

// boundMask computes the arguments of a mask.
func (s *scope) boundMask(m *ast.Mask, fn *function.Function) (*schema.Mask, error) {
	values := make([][]byte, len(fn.Args))
	for i, e := range m.Args {
		var err error
		if values[i+1], err = s.constant(e, Spec{Name: "arg" + strconv.Itoa(i+1), Type: fn.Args[i+1]}, errMaskArgument); err != nil {
			return nil, err
		}
	}
	if fn.Check != nil {
		if err := fn.Check(values); err != nil {
			return nil, err
		}
	}
	keyspace := "system"
	if fn.User != nil {
		keyspace = fn.User.Keyspace
	}
	return schema.NewMask(keyspace, fn.Name, fn.Args[1:], values[1:]), nil
}
