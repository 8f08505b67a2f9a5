package planner

import (
	"strconv"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// WithLevelOptions returns the service level l, changed by the options of a statement. The value null sets an option to its default. It
// returns an error for an unknown option or an invalid value.
func WithLevelOptions(l auth.Level, options []ast.Property) (auth.Level, error) {
	for _, o := range options {
		v, ok := o.Value.(*ast.Literal)
		switch {
		case !ok:
			return l, cql.Invalidf("The option %s must be a constant", o.Name)
		case o.Name == "shares" && v.Kind == ast.NullLiteral:
			l.Shares = auth.DefaultShares
		case o.Name == "shares":
			n, err := strconv.Atoi(v.Text)
			if err != nil || n < 1 || n > auth.DefaultShares {
				return l, cql.Invalidf("The shares must be a whole number between 1 and %d", auth.DefaultShares)
			}
			l.Shares = n
		case o.Name == "timeout" && v.Kind == ast.NullLiteral:
			l.Timeout = 0
		case o.Name == "timeout":
			var err error
			if l.Timeout, err = asTimeout(types.ParseDuration(v.Text)); err != nil {
				return l, err
			}
		default:
			return l, cql.Invalidf("The option %s is not supported. A service level has the options shares and timeout", o.Name)
		}
	}
	return l, nil
}
