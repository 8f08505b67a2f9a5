package syntax

func (p *parser) block() *Block {
	b := &Block{At: p.at()}
	p.expect("{", "Block")
	for !p.peek().is("}") && p.peek().kind != end {
		b.List = p.blockStatement(b.List)
	}
	p.expect("}", "Block")
	return b
}

// blockStatement parses one statement and appends it to list. For a declaration, it appends one node for each variable.
func (p *parser) blockStatement(list []Node) []Node {
	if !p.atDeclaration() {
		return append(list, p.statement())
	}
	list = append(list, p.declaration()...)
	p.expect(";", "BlockStatements")
	return list
}

func (p *parser) atDeclaration() bool {
	start := p.i
	is := p.accept("final") || p.maybeType(0) != nil && p.peek().kind == identifier
	p.i = start
	return is
}

func (p *parser) declaration() (list []Node) {
	final := p.accept("final")
	for t := p.typ(); ; {
		own := *t
		v := &Local{At: p.at(), Final: final, Type: &own, Name: p.identifier()}
		own.Dims += p.dims()
		if p.accept("=") {
			v.Init = p.initializer()
		}
		if list = append(list, v); !p.accept(",") {
			return list
		}
		if t.Name == "var" {
			fail(v.Line(), "'var' is not allowed in a compound declaration")
		}
	}
}

func (p *parser) statement() Node {
	defer p.restore(p.depth)
	p.deeper()
	at, t := p.at(), p.peek()
	switch {
	case t.is("{"):
		return p.block()
	case p.accept(";"):
		return &Block{At: at}
	case t.kind == identifier && p.ahead(1).is(":"):
		p.i += 2
		return &Labeled{at, t.text, p.statement()}
	case p.accept("if"):
		s := &If{At: at, If: p.condition(), Then: p.statement()}
		if p.accept("else") {
			s.Else = p.statement()
		}
		return s
	case p.accept("while"):
		return &Loop{At: at, While: p.condition(), Body: p.statement()}
	case p.accept("for"):
		return p.forLoop(at)
	case p.accept("switch"):
		return p.switchStatement(at)
	case p.accept("try"):
		return p.try(at)
	case t.is("class") || t.is("interface") || t.is("enum"):
		p.unsupported("Classes")
	case t.is("assert") || t.is("synchronized") || t.is("import"):
		p.unsupported("Statements with " + t.text)
	case t.is("@"):
		p.unsupported("Annotations")
	}
	s := p.simpleStatement(at)
	p.expect(";", "BlockStatements")
	return s
}

// simpleStatement parses a statement that ends with a semicolon. It does not consume the semicolon.
func (p *parser) simpleStatement(at At) Node {
	switch t := p.peek(); {
	case p.accept("do"):
		s := &Loop{At: at, Do: true, Body: p.statement()}
		p.expect("while", "DoStatement")
		s.While = p.condition()
		return s
	case p.accept("break") || p.accept("continue"):
		s := &Jump{At: at, Continue: t.text == "continue"}
		if p.peek().kind == identifier {
			s.Label = p.identifier()
		}
		return s
	case p.accept("return"):
		if p.peek().is(";") {
			return &Return{At: at}
		}
		return &Return{at, p.expression()}
	case p.accept("throw"):
		return &Throw{at, p.expression()}
	}
	return p.effect()
}

// effect reads an expression that can be a statement.
func (p *parser) effect() Node {
	e := p.expression()
	switch e.(type) {
	case *Call, *New, *Step, *Assign:
	default:
		fail(e.Line(), `Syntax error, insert "AssignmentOperator Expression" to complete Expression`)
	}
	return e
}

// This method parses a comma-separated list of expression statements, as in the header of a for loop. The parameter "until" is the token
// that follows the list. If that token comes first, the list is empty.
func (p *parser) effects(until string) (list []Node) {
	for more := !p.peek().is(until); more; more = p.accept(",") {
		list = append(list, p.effect())
	}
	return list
}

func (p *parser) condition() Node {
	p.expect("(", "Statement")
	e := p.expression()
	p.expect(")", "Statement")
	return e
}

func (p *parser) forLoop(at At) Node {
	p.expect("(", "ForStatement")
	s := &Loop{At: at}
	if p.atDeclaration() {
		s.Init = p.declaration()
		if v := s.Init[0].(*Local); len(s.Init) == 1 && v.Init == nil && p.accept(":") {
			in := p.expression()
			p.expect(")", "EnhancedForStatementHeader")
			return &ForEach{at, v, in, p.statement()}
		}
	} else {
		s.Init = p.effects(";")
	}
	if p.expect(";", "ForStatement"); !p.peek().is(";") {
		s.While = p.expression()
	}
	p.expect(";", "ForStatement")
	s.Update = p.effects(")")
	p.expect(")", "ForStatement")
	s.Body = p.statement()
	return s
}

func (p *parser) switchStatement(at At) Node {
	s := &Switch{At: at, On: p.condition()}
	for p.expect("{", "SwitchBlock"); !p.accept("}"); {
		label := &Case{At: p.at()}
		switch {
		case p.accept("case"):
			label.Value = p.choice()
		case p.accept("default"):
		case len(s.List) == 0:
			p.unexpected()
		default:
			s.List = p.blockStatement(s.List)
			continue
		}
		p.expect(":", "SwitchLabel")
		s.List = append(s.List, label)
	}
	return s
}

func (p *parser) try(at At) Node {
	if p.peek().is("(") {
		p.unsupported("Resources of try")
	}
	s := &Try{At: at, Body: p.block()}
	for p.accept("catch") {
		p.expect("(", "CatchHeader")
		p.accept("final")
		var c Catch
		for more := true; more; more = p.accept("|") {
			c.Types = append(c.Types, p.typ())
		}
		c.Name = p.identifier()
		p.expect(")", "CatchHeader")
		c.Body = p.block()
		s.Catches = append(s.Catches, c)
	}
	if p.accept("finally") {
		s.Finally = p.block()
	} else if s.Catches == nil {
		p.expect("Finally", "BlockStatements")
	}
	return s
}
