package function

import (
	"maps"
	"sync"

	"github.com/helenusdb/helenus/cql/types"
)

// These variables index the native functions by name. The variable "natives" has the functions with fixed types, under both their old and
// their new spellings. The variable "factories" has the factories for the functions whose types depend on the arguments.
var (
	natives   = sync.OnceValue(nativeFunctions)
	factories = nativeFactories()
)

// numbers lists the numeric types, narrowest first.
var numbers = list(types.TTinyint, types.TSmallint, types.TInt, types.TBigint, types.TCounter, types.TVarint, types.TFloat,
	types.TDouble, types.TDecimal)

// nativeFunctions returns the functions with fixed types by name.
func nativeFunctions() map[string][]*Function {
	m := make(map[string][]*Function)
	for _, functions := range [][]*Function{
		timeFunctions(), floorFunctions(), blobFunctions(), mathFunctions(), castFunctions(), operatorFunctions(), aggregateFunctions(),
	} {
		for _, f := range functions {
			m[f.Name] = append(m[f.Name], f)
		}
	}
	return m
}

// nativeFactories returns the factories by name.
func nativeFactories() map[string]*factory {
	m := make(map[string]*factory)
	for _, more := range []map[string]*factory{
		jsonFactories(), collectionFactories(), maskFactories(), similarityFactories(), extremeFactories(),
	} {
		maps.Copy(m, more)
	}
	return m
}
