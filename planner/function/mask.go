package function

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha3"
	"crypto/sha512"
	"math/big"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/ram"
)

// maskFactories returns the functions that mask values. Source: org.apache.cassandra.cql3.functions.masking.
func maskFactories() map[string]*factory {
	null := &factory{params: []param{anyParam()}, make: func(name string, args []*types.Type, _ *types.Type) (*Function, error) {
		call := func(*Env, [][]byte) ([]byte, error) { return nil, nil }
		return &Function{Name: name, Args: args, Return: args[0], Call: call, Pure: true}, nil
	}}
	standard := &factory{params: []param{anyParam()}, make: func(name string, args []*types.Type, _ *types.Type) (*Function, error) {
		size := maskedSize(args[0])
		call := func(*Env, [][]byte) ([]byte, error) { return maskedValue(args[0]), nil }
		return &Function{Name: name, Args: args, Return: args[0], Call: call, cost: func([][]byte) int { return 3 * size }, Pure: true}, nil
	}}
	same := param{name: "any", sameAs: 0, always: true}
	two := []param{anyParam(), same}
	replace := &factory{params: two, make: func(name string, args []*types.Type, _ *types.Type) (*Function, error) {
		call := func(_ *Env, values [][]byte) ([]byte, error) { return values[1], nil }
		return &Function{Name: name, Args: args, Return: args[0], Call: call, Pure: true}, nil
	}}
	return map[string]*factory{
		"mask_null": null, "mask_default": standard, "mask_replace": replace,
		"mask_inner": partialMask(true), "mask_outer": partialMask(false), "mask_hash": hashMask(),
	}
}

// maskedSize returns an upper bound for the length of maskedValue(t) without building that value, which can be huge for nested vectors.
func maskedSize(t *types.Type) (n int) {
	switch t.Kind {
	case types.Vector:
		item := maskedSize(t.Elems[0])
		if _, fixed := t.Elems[0].FixedLen(); !fixed {
			item += 5
		}
		return ram.Times(item, t.Dim)
	case types.Tuple, types.UDT:
		for _, e := range t.Elems {
			n = min(n+4+maskedSize(e), ram.Huge)
		}
		return n
	}
	return len(maskedValue(t))
}

// maskedValue returns the value that mask_default shows for type t. Source: AbstractType.getMaskedValue.
func maskedValue(t *types.Type) []byte {
	switch t.Kind {
	case types.Text, types.Ascii:
		return []byte("****")
	case types.Boolean, types.Tinyint:
		return make([]byte, 1)
	case types.Smallint:
		return make([]byte, 2)
	case types.Int, types.Float, types.Inet:
		return make([]byte, 4)
	case types.Bigint, types.Counter, types.Double, types.Timestamp, types.Time:
		return make([]byte, 8)
	case types.Varint:
		return types.AppendVarint(nil, new(big.Int))
	case types.Decimal:
		return types.AppendDecimal(nil, types.BigDecimal{Unscaled: new(big.Int)})
	case types.Date:
		return types.AppendDate(nil, 0)
	case types.Duration:
		return types.AppendDuration(nil, types.DurationValue{})
	case types.UUID:
		return make([]byte, 16)
	case types.Timeuuid:
		u := types.MinTimeuuid(0)
		return u[:]
	case types.List, types.Set, types.Map:
		return types.AppendCount(nil, 0)
	case types.Tuple, types.UDT:
		var v []byte
		for _, e := range t.Elems {
			v = types.AppendField(v, maskedValue(e))
		}
		return v
	case types.Vector:
		var v []byte
		item := maskedValue(t.Elems[0])
		for range t.Dim {
			v = t.AppendItem(v, item)
		}
		return v
	}
	return []byte{}
}

// partialMask returns the factory for mask_inner if "inner" is true, and otherwise for mask_outer. Both functions take a text and two
// counts of characters, one for the start of the text and one for its end. mask_outer replaces those characters with a padding character.
// mask_inner replaces all the other characters. Source: PartialMaskingFunction.
func partialMask(inner bool) *factory {
	text := param{
		name: "[text|varchar|ascii]", want: "an argument of type [text|varchar|ascii]", fallback: types.TText, sameAs: -1,
		accepts: (*types.Type).IsString,
	}
	params := []param{text, fixedParam("int", types.TInt), fixedParam("int", types.TInt), fixedParam("[text]", types.TText)}
	return &factory{params: params, optional: 1, make: func(name string, args []*types.Type, _ *types.Type) (*Function, error) {
		check := func(values [][]byte) error {
			if len(values) == 4 && values[3] != nil {
				if n := len(utf16.Encode([]rune(string(values[3])))); n != 1 {
					return cql.Invalidf("The padding argument for function system.%s should be single-character, "+
						"but '%s' has %d characters.", name, values[3], n)
				}
			}
			return nil
		}
		call := func(_ *Env, values [][]byte) ([]byte, error) {
			if values[0] == nil {
				return nil, nil
			}
			if err := check(values); err != nil {
				return nil, err
			}
			padding := '*'
			if len(values) == 4 && values[3] != nil {
				padding, _ = utf8.DecodeRune(values[3])
			}
			begin, end := edge(values[1]), edge(values[2])
			units := utf16.Encode([]rune(string(values[0])))
			for i := range units {
				kept := int64(i) < begin || int64(i) >= int64(len(units))-end
				if kept != inner {
					units[i] = uint16(padding)
				}
			}
			return appendUTF16([]byte{}, units), nil
		}
		// The memory estimate covers four copies of the text: as a string, as runes, in UTF-16, and padded.
		cost := func(values [][]byte) int { return 10 * len(values[0]) }
		return &Function{Name: name, Args: args, Return: args[0], Call: call, cost: cost, Pure: true, Check: check}, nil
	}}
}

// appendUTF16 converts UTF-16 to UTF-8. An unpaired surrogate becomes a question mark, as in Java.
func appendUTF16(dst []byte, units []uint16) []byte {
	for i := 0; i < len(units); i++ {
		r := rune(units[i])
		if utf16.IsSurrogate(r) {
			pair := utf8.RuneError
			if i+1 < len(units) {
				pair = utf16.DecodeRune(r, rune(units[i+1]))
			}
			if pair == utf8.RuneError {
				dst = append(dst, '?')
				continue
			}
			r = pair
			i++
		}
		dst = utf8.AppendRune(dst, r)
	}
	return dst
}

// edge decodes an argument of mask_inner or mask_outer that counts characters. Null means 0.
func edge(v []byte) int64 {
	if len(v) != 4 {
		return 0
	}
	return int64(types.Int32(v))
}

// hashMask returns mask_hash, which returns a hash of the value, by default SHA-256. Source: HashMaskingFunction.
func hashMask() *factory {
	params := []param{anyParam(), fixedParam("[text]", types.TText)}
	return &factory{params: params, optional: 1, make: func(name string, args []*types.Type, _ *types.Type) (*Function, error) {
		hashOf := func(values [][]byte) (func(v []byte) []byte, error) {
			algorithm := "SHA-256"
			if len(values) == 2 && values[1] != nil {
				algorithm = string(values[1])
			}
			hash := hashes[strings.ToUpper(algorithm)]
			if hash == nil {
				return nil, cql.Invalidf("Hash algorithm not found: %s", algorithm)
			}
			return hash, nil
		}
		call := func(_ *Env, values [][]byte) ([]byte, error) {
			hash, err := hashOf(values)
			if err != nil || values[0] == nil {
				return nil, err
			}
			return hash(values[0]), nil
		}
		check := func(values [][]byte) error {
			_, err := hashOf(values)
			return err
		}
		return &Function{Name: name, Args: args, Return: types.TBlob, Call: call, Pure: true, Check: check}, nil
	}}
}

// hashes holds the algorithms for mask_hash by their Java names. Deviation: Java's MD2 is not supported.
var hashes = map[string]func(v []byte) []byte{
	"MD5":         func(v []byte) []byte { h := md5.Sum(v); return h[:] },
	"SHA":         hashSHA1,
	"SHA1":        hashSHA1,
	"SHA-1":       hashSHA1,
	"SHA-224":     func(v []byte) []byte { h := sha256.Sum224(v); return h[:] },
	"SHA-256":     func(v []byte) []byte { h := sha256.Sum256(v); return h[:] },
	"SHA-384":     func(v []byte) []byte { h := sha512.Sum384(v); return h[:] },
	"SHA-512":     func(v []byte) []byte { h := sha512.Sum512(v); return h[:] },
	"SHA-512/224": func(v []byte) []byte { h := sha512.Sum512_224(v); return h[:] },
	"SHA-512/256": func(v []byte) []byte { h := sha512.Sum512_256(v); return h[:] },
	"SHA3-224":    func(v []byte) []byte { h := sha3.Sum224(v); return h[:] },
	"SHA3-256":    func(v []byte) []byte { h := sha3.Sum256(v); return h[:] },
	"SHA3-384":    func(v []byte) []byte { h := sha3.Sum384(v); return h[:] },
	"SHA3-512":    func(v []byte) []byte { h := sha3.Sum512(v); return h[:] },
}

// hashSHA1 returns the SHA-1 hash of v. It is a named function because the map of algorithms lists it three times, under its three Java
// names.
func hashSHA1(v []byte) []byte {
	h := sha1.Sum(v)
	return h[:]
}
