// Package syntax parses the body of a user function: Java 11's statements and expressions, without classes and lambdas. It does not check
// types. Source: The Java Language Specification, chapters 3, 14 and 15.
package syntax

import "fmt"

// Error is a compile error in the body of a user function. Lines count from 1.
type Error struct {
	Line    int
	Message string
	// Unsupported is true if the code may be valid Java, but uses a feature that Helenus does not support.
	Unsupported bool
}

func (e *Error) Error() string { return fmt.Sprintf("Line %d: %s", e.Line, e.Message) }

// Node is an expression or a statement.
type Node interface{ Line() int }

// At is the source line on which a node stands.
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
	// Bound is the bound of a wildcard, or nil.
	Bound *Type
	Super bool // the bound is a lower bound, as in "? super T"
}

// The expressions.
type (
	// Literal is a constant. Text holds a number as written, or true, false or null. Units holds a string or character in UTF-16.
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
	// Field is the field access Of.Name.
	Field struct {
		At
		Of   Node
		Name string
	}
	// Call is the method call Of.Name(Args). Of is nil if the call has no qualifier.
	Call struct {
		At
		Of       Node
		Name     string
		TypeArgs []*Type
		Args     []Node
	}
	// New is an expression that creates an object with the keyword new.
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
	// Index is the array access Of[Index].
	Index struct {
		At
		Of, Index Node
	}
	// Unary applies one of the operators + - ~ ! to an operand. An expression in parentheses is also a Unary, and its Op is "(".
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
	// Binary is an expression with a binary operator: L Op R.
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
	// Choice is Java's conditional expression: If ? Then : Else.
	Choice struct {
		At
		If, Then, Else Node
	}
	// Cast is a Java cast. The field Of is the expression that is cast to the Type.
	Cast struct {
		At
		Type *Type
		Of   Node
	}
	// InstanceOf is an instanceof test. The field Of is the expression that is tested against the Type.
	InstanceOf struct {
		At
		Of   Node
		Type *Type
	}
	// Class is a class literal, such as String.class.
	Class struct {
		At
		Type *Type
	}
)

// These are the nodes for statements. The expressions Call, New, Step and Assign can also stand as statements.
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
	// If is an if statement. Else may be nil.
	If struct {
		At
		If, Then, Else Node
	}
	// Loop is a for, while or do loop. The field While holds the loop's condition, and may be nil.
	Loop struct {
		At
		Init, Update []Node
		While, Body  Node
		Do           bool
	}
	// ForEach is Java's enhanced for statement: for (Var : In) Body.
	ForEach struct {
		At
		Var      *Local
		In, Body Node
	}
	// Switch is a switch statement. List holds its statements, with the labels among them as Case nodes.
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
	// Labeled is a statement with a label, to which a break or continue can refer.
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
	// Return is a return statement. Value may be nil.
	Return struct {
		At
		Value Node
	}
	// Throw is a throw statement.
	Throw struct {
		At
		Value Node
	}
	// Try is a try statement. It has at least one catch clause or a finally block.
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
