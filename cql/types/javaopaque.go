package types

import "strings"

// javaOpaque parses a class without a CQL name. Its parameters are kept as text with full class names.
func (p *nameParser) javaOpaque(class string, depth int) (*Type, error) {
	t := &Type{Kind: Custom, Class: marshalPackage + class}
	t.OwnOrder = t.isThrift()
	parts := &composite{}
	switch class {
	case "CompositeType":
		t.parts = parts
	case "DynamicCompositeType":
		t.parts = parts
		parts.aliases = map[byte]*component{}
	}
	if !opaqueClasses[class] || !p.take('(') {
		return t, nil
	}
	// Limit the nesting, because each level copies the text of all the levels inside it.
	if p.opaque++; p.opaque > maxTypeDepth {
		return nil, p.javaSyntax("types are nested too deeply")
	}
	defer func() { p.opaque-- }()
	var parameters []string
	for !p.take(')') {
		if len(parameters) > 0 && !p.take(',') {
			return nil, p.javaSyntax("expecting ',' or ')'")
		}
		label := p.javaLabel()
		c, err := p.javaComponent(depth + 1)
		if err != nil {
			return nil, err
		}
		parameters = append(parameters, label+c.javaName())
		if parts.aliases == nil {
			parts.components = append(parts.components, c)
		} else if alias, ok := strings.CutSuffix(label, "=>"); ok && len(alias) == 1 {
			parts.aliases[alias[0]] = c
		}
	}
	t.Class += "(" + strings.Join(parameters, ",") + ")"
	return t, nil
}

// javaLabel consumes and returns the name of a parameter with its separator, or "". A dynamic composite writes a parameter as a=>LongType.
// A collection writes it as name:type, with the name in hexadecimal.
func (p *nameParser) javaLabel() string {
	start := p.i
	name := p.word("")
	if p.take(':') {
		return name + ":"
	}
	if p.take('=') && p.take('>') {
		return name + "=>"
	}
	p.i = start
	return ""
}

// javaComponent parses a parameter of a class without a CQL name. A descending one is written as ReversedType(LongType), or as
// LongType(reversed=true).
func (p *nameParser) javaComponent(depth int) (*component, error) {
	start := p.i
	c := &component{class: p.javaClass()}
	if c.class == "ReversedType" && p.take('(') {
		c.reversed = true
		c.class = p.javaClass()
	}
	p.i = start
	var err error
	if c.Type, err = p.javaType(depth); err != nil {
		return nil, err
	}
	start = p.i
	if p.take('(') && p.word("") == "reversed" && p.take('=') && p.word("") == "true" && p.take(')') {
		c.reversed = true
	} else {
		p.i = start
	}
	return c, nil
}

// javaClass consumes the name of a class, and returns it without Cassandra's package.
func (p *nameParser) javaClass() string { return strings.TrimPrefix(p.word(".-+&"), marshalPackage) }

// javaName returns the component as a parameter of its composite.
func (c *component) javaName() string {
	name := c.JavaName()
	if c.class == dateClass {
		name = marshalPackage + dateClass
	}
	if c.reversed {
		return marshalPackage + "ReversedType(" + name + ")"
	}
	return name
}
