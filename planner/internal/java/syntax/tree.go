// Package syntax parses the body of a user function: Java 11's statements and expressions, without classes and lambdas.
// It knows no types. Source: The Java Language Specification, chapters 3, 14 and 15.
package syntax

import "fmt"

// Error is a fault in a body. Lines count from 1.
type Error struct {
	Line    int
	Message string
	// Unsupported says that the body may be valid Java, but lies outside of the subset.
	Unsupported bool
}

func (e *Error) Error() string { return fmt.Sprintf("Line %d: %s", e.Line, e.Message) }

// Node is an expression or a statement.
type Node interface{ Line() int }

// At is the line of a node.
type At int

// Line implements Node.
func (a At) Line() int { return int(a) }

// Type is a type as written. Name has dots if it is qualified, and is "?" for a wildcard.
type Type struct {
	At
	Name    string
	Args    []*Type
	Diamond bool
	Dims    int
	Bound   *Type // of a wildcard, or nil
	Super   bool  // Bound is a lower bound
}

// The expressions.
type (
	// Literal is a constant. Text is a number as written, or true, false or null. Units is a string or character.
	Literal struct {
		At
		Kind  TokenKind
		Text  string
		Units []uint16
	}
	// Name is a variable, or the first part of a class name.
	Name struct {
		At
		Name string
	}
	// Field is Of.Name.
	Field struct {
		At
		Of   Node
		Name string
	}
	// Call is Of.Name(Args). Of may be nil.
	Call struct {
		At
		Of       Node
		Name     string
		TypeArgs []*Type
		Args     []Node
	}
	// New creates an object.
	New struct {
		At
		Type *Type
		Args []Node
	}
	// NewArray creates an array of the given Type. It has either Sizes or Items.
	NewArray struct {
		At
		Type  *Type
		Sizes []Node
		Items *Items
	}
	// Items is an array initializer.
	Items struct {
		At
		List []Node
	}
	// Index is Of[Index].
	Index struct {
		At
		Of, Index Node
	}
	// Unary is one of + - ~ ! with its operand, or parentheses, whose Op is "(".
	Unary struct {
		At
		Op string
		Of Node
	}
	// Step is ++ or --, with Op "+" or "-".
	Step struct {
		At
		Op      string
		Of      Node
		Postfix bool
	}
	// Binary is L Op R.
	Binary struct {
		At
		Op   string
		L, R Node
	}
	// Assign is L = R, or L Op= R.
	Assign struct {
		At
		Op   string
		L, R Node
	}
	// Choice is If ? Then : Else.
	Choice struct {
		At
		If, Then, Else Node
	}
	// Cast is (Type) Of.
	Cast struct {
		At
		Type *Type
		Of   Node
	}
	// InstanceOf is Of instanceof Type.
	InstanceOf struct {
		At
		Of   Node
		Type *Type
	}
	// Class is Type.class.
	Class struct {
		At
		Type *Type
	}
)

// The statements. A Call, New, Step or Assign can be one too.
type (
	// Block is a list of statements with a scope of its own, or the empty statement.
	Block struct {
		At
		List []Node
	}
	// Local declares one variable. Init may be nil.
	Local struct {
		At
		Final bool
		Type  *Type
		Name  string
		Init  Node
	}
	// If has an optional Else.
	If struct {
		At
		If, Then, Else Node
	}
	// Loop is for, while or do. While may be nil.
	Loop struct {
		At
		Init, Update []Node
		While, Body  Node
		Do           bool
	}
	// ForEach is for (Var : In) Body.
	ForEach struct {
		At
		Var      *Local
		In, Body Node
	}
	// Switch has its labels as Case nodes among the statements.
	Switch struct {
		At
		On   Node
		List []Node
	}
	// Case is a label of a Switch. Value is nil for default.
	Case struct {
		At
		Value Node
	}
	// Labeled is Label: Body.
	Labeled struct {
		At
		Label string
		Body  Node
	}
	// Jump is break or continue. Label may be empty.
	Jump struct {
		At
		Continue bool
		Label    string
	}
	// Return has an optional Value.
	Return struct {
		At
		Value Node
	}
	// Throw is throw Value.
	Throw struct {
		At
		Value Node
	}
	// Try has at least one Catch, or Finally.
	Try struct {
		At
		Body    *Block
		Catches []Catch
		Finally *Block
	}
	// Catch is a clause of a Try.
	Catch struct {
		Types []*Type
		Name  string
		Body  *Block
	}
)
