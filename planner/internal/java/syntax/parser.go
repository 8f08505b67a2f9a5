package syntax

import "strings"

// These constants limit the size of a function's body. Java's own limit is 64 KiB of byte code. maxDepth bounds the recursion of all code
// that walks the syntax tree.
const (
	maxBody      = 256 << 10
	maxDepth     = 1000
	maxTypeDepth = 70
)

type parser struct {
	tokens []token
	i      int
	depth  int
}

// Parse parses the body of a user function. Any error is an *Error.
func Parse(body string) (b *Block, err error) {
	defer Recover(&err)
	if len(body) > maxBody {
		fail(1, "The body is longer than %d KiB", maxBody>>10)
	}
	p := &parser{tokens: tokens(body)}
	b = &Block{At: 1}
	for p.peek().kind != end {
		b.List = p.blockStatement(b.List)
	}
	return b, nil
}

// ParseType parses the name of a type.
func ParseType(text string) (t *Type, err error) {
	defer Recover(&err)
	p := &parser{tokens: tokens(text)}
	if t = p.typ(); p.peek().kind != end {
		p.unexpected()
	}
	return t, nil
}

// Recover turns a panic with an *Error into an error. It must be deferred.
func Recover(err *error) {
	switch r := recover().(type) {
	case nil:
	case *Error:
		*err = r
	default:
		panic(r)
	}
}

func (p *parser) peek() *token       { return &p.tokens[p.i] }
func (p *parser) ahead(n int) *token { return &p.tokens[min(p.i+n, len(p.tokens)-1)] }
func (p *parser) at() At             { return At(p.peek().line) }

func (t *token) is(text string) bool { return t.text == text && (t.kind == operator || t.kind == Word) }

func (p *parser) accept(text string) bool {
	if !p.peek().is(text) {
		return false
	}
	p.i++
	return true
}

// This method consumes the token "text", and fails if another token comes next. The parameter "what" names the enclosing construct for the
// error message.
func (p *parser) expect(text, what string) {
	if !p.accept(text) {
		fail(p.tokens[max(p.i-1, 0)].line, `Syntax error, insert "%s" to complete %s`, text, what)
	}
}

func (p *parser) unexpected() { fail(p.peek().line, `Syntax error on token "%s"`, p.peek().text) }

func (p *parser) unsupported(what string) {
	panic(&Error{Line: p.peek().line, Message: what + " are not supported", Unsupported: true})
}

func (p *parser) identifier() string {
	if p.peek().kind != identifier {
		p.unexpected()
	}
	p.i++
	return p.tokens[p.i-1].text
}

// This method enters one more level of the syntax tree, and fails beyond maxDepth. The caller must restore p.depth.
func (p *parser) deeper() {
	if p.depth++; p.depth > maxDepth {
		fail(p.peek().line, "The body is nested more than %d deep", maxDepth)
	}
}

func (p *parser) restore(depth int) { p.depth = depth }

func (t *token) isPrimitive() bool {
	return t.kind == Word && strings.Contains(" boolean byte short char int long float double ", " "+t.text+" ")
}

func (p *parser) typ() *Type {
	t := p.maybeType(0)
	if t == nil {
		p.unexpected()
	}
	return t
}

// maybeType parses a type. If the tokens do not form a type, it returns nil and stays at the token that does not fit.
func (p *parser) maybeType(depth int) *Type {
	t := &Type{At: p.at(), Name: p.peek().text}
	switch {
	case depth > maxTypeDepth:
		return nil
	case p.peek().isPrimitive():
		p.i++
	case p.peek().kind == identifier:
		for p.i++; p.peek().is(".") && p.ahead(1).kind == identifier; p.i += 2 {
			if t.Name += "." + p.ahead(1).text; strings.Count(t.Name, ".") > maxTypeDepth {
				return nil
			}
		}
		if p.accept("<") {
			if t.Diamond = p.accept(">"); !t.Diamond {
				if t.Args = p.maybeTypeArgs(depth); t.Args == nil {
					return nil
				}
			}
		}
	default:
		return nil
	}
	t.Dims = p.dims()
	return t
}

// maybeTypeArgs parses the type arguments after a <. It returns nil if the tokens are not type arguments.
func (p *parser) maybeTypeArgs(depth int) (args []*Type) {
	for {
		var t *Type
		if at := p.at(); p.accept("?") {
			t = &Type{At: at, Name: "?", Super: p.peek().is("super")}
			if p.accept("extends") || p.accept("super") {
				if t.Bound = p.maybeType(depth + 1); t.Bound == nil {
					return nil
				}
			}
		} else if t = p.maybeType(depth + 1); t == nil {
			return nil
		}
		if args = append(args, t); p.accept(">") {
			return args
		}
		if !p.accept(",") || len(args) > maxTypeDepth {
			return nil
		}
	}
}

func (p *parser) dims() (n int) {
	for ; p.peek().is("[") && p.ahead(1).is("]"); p.i += 2 {
		n++
	}
	return n
}
