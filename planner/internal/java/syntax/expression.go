package syntax

import "strings"

// precedence returns how tightly a binary operator binds, or 0.
func precedence(op string) int {
	for i, level := range [...]string{" || ", " && ", " | ", " ^ ", " & ", " == != ", " < > <= >= instanceof ", " << >> >>> ", " + - ", " * / % "} {
		if strings.Contains(level, " "+op+" ") {
			return i + 1
		}
	}
	return 0
}

// operator returns the next operator, and the number of tokens that form it. An operator such as >>= consists of several tokens.
func (p *parser) operator() (op string, n int) {
	t := p.peek()
	if t.kind != operator && t.kind != Word {
		return "", 0
	}
	op, n = t.text, 1
	for t.is(">") && n < 4 && p.ahead(n).glued {
		if p.ahead(n).is("=") {
			return op + "=", n + 1
		}
		if !p.ahead(n).is(">") || n == 3 {
			break
		}
		op, n = op+">", n+1
	}
	return op, n
}

func (p *parser) expression() Node {
	defer p.restore(p.depth)
	p.deeper()
	l := p.choice()
	op, n := p.operator()
	if op == "->" || op == "::" {
		p.unsupported("Lambdas and method references")
	}
	if plain, ok := strings.CutSuffix(op, "="); ok {
		p.i += n
		return &Assign{At(l.Line()), plain, l, p.expression()}
	}
	return l
}

func (p *parser) choice() Node {
	defer p.restore(p.depth)
	e := p.binary(1)
	if !p.accept("?") {
		return e
	}
	p.deeper()
	then := p.expression()
	p.expect(":", "Expression")
	return &Choice{At(e.Line()), e, then, p.choice()}
}

func (p *parser) binary(lowest int) Node {
	defer p.restore(p.depth)
	for l := p.unary(); ; {
		op, n := p.operator()
		level := precedence(op)
		if level < lowest {
			return l
		}
		p.deeper()
		if p.i += n; op == "instanceof" {
			l = &InstanceOf{At(l.Line()), l, p.typ()}
		} else {
			l = &Binary{At(l.Line()), op, l, p.binary(level + 1)}
		}
	}
}

func (p *parser) unary() Node {
	defer p.restore(p.depth)
	p.deeper()
	at, t := p.at(), p.peek()
	switch {
	case p.accept("++") || p.accept("--"):
		return &Step{at, t.text[:1], p.unary(), false}
	case p.accept("+") || p.accept("-") || p.accept("~") || p.accept("!"):
		return &Unary{at, t.text, p.unary()}
	case t.is("("):
		if to := p.maybeCast(); to != nil {
			return &Cast{at, to, p.unary()}
		}
	}
	for e := p.primary(); ; p.deeper() {
		switch t := p.peek(); {
		case p.accept("."):
			e = p.member(e)
		case p.accept("["):
			e = &Index{at, e, p.expression()}
			p.expect("]", "ArrayAccess")
		case p.accept("++") || p.accept("--"):
			e = &Step{at, t.text[:1], e, true}
		default:
			return e
		}
	}
}

// maybeCast parses the "(type)" of a cast, or returns nil if the parentheses do not begin a cast. For example, (a) - b is a subtraction,
// but (int) -b is a cast.
func (p *parser) maybeCast() *Type {
	start := p.i
	p.i++
	primitive := p.peek().isPrimitive()
	if t := p.maybeType(0); t != nil && p.accept(")") {
		next := p.peek()
		if primitive || next.is("(") || next.is("!") || next.is("~") || next.kind != operator && next.kind != end && !next.is("instanceof") {
			return t
		}
	}
	p.i = start
	return nil
}

// member reads what follows a dot.
func (p *parser) member(of Node) Node {
	var typeArgs []*Type
	if p.accept("<") {
		if typeArgs = p.maybeTypeArgs(0); typeArgs == nil {
			p.unexpected()
		}
	}
	at, name := p.at(), p.identifier()
	if typeArgs != nil || p.peek().is("(") {
		return &Call{at, of, name, typeArgs, p.arguments()}
	}
	return &Field{at, of, name}
}

func (p *parser) arguments() (list []Node) {
	p.expect("(", "Expression")
	for more := !p.peek().is(")"); more; more = p.accept(",") {
		list = append(list, p.expression())
	}
	p.expect(")", "Expression")
	return list
}

func (p *parser) primary() Node {
	at, t, start := p.at(), p.peek(), p.i
	if of := p.maybeType(0); of != nil && of.Args == nil && p.accept(".") && p.accept("class") {
		return &Class{at, of}
	}
	p.i = start
	switch {
	case t.kind > Word || t.is("true") || t.is("false") || t.is("null"):
		p.i++
		return &Literal{at, t.kind, t.text, t.units}
	case p.accept("("):
		if p.peek().is(")") || p.ahead(1).is(",") || p.atDeclaration() {
			p.unsupported("Lambdas and method references")
		}
		e := &Unary{at, "(", p.expression()}
		p.expect(")", "Expression")
		return e
	case p.accept("new"):
		return p.creation(at)
	case t.is("this") || t.is("super"):
		p.unsupported("this and super")
	}
	name := p.identifier()
	if p.peek().is("(") {
		return &Call{At: at, Name: name, Args: p.arguments()}
	}
	return &Name{at, name}
}

// creation parses the expression after the keyword new.
func (p *parser) creation(at At) Node {
	t := p.typ()
	if t.Dims > 0 {
		return &NewArray{At: at, Type: t, Items: p.items()}
	}
	if !p.peek().is("[") {
		e := &New{at, t, p.arguments()}
		if p.peek().is("{") {
			p.unsupported("Anonymous classes")
		}
		return e
	}
	e := &NewArray{At: at, Type: t}
	for p.peek().is("[") && !p.ahead(1).is("]") {
		p.i++
		e.Sizes = append(e.Sizes, p.expression())
		p.expect("]", "Dimensions")
	}
	t.Dims = len(e.Sizes) + p.dims()
	return e
}

func (p *parser) initializer() Node {
	if p.peek().is("{") {
		return p.items()
	}
	return p.expression()
}

func (p *parser) items() *Items {
	defer p.restore(p.depth)
	p.deeper()
	e := &Items{At: p.at()}
	for p.expect("{", "ArrayInitializer"); !p.peek().is("}"); {
		if e.List = append(e.List, p.initializer()); !p.accept(",") {
			break
		}
	}
	p.expect("}", "ArrayInitializer")
	return e
}
