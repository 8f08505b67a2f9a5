// Package ast defines the syntax tree of CQL statements, and prints it as CQL. The parser creates it and the planner
// reads it; it does not depend on a schema. Names are in lower case unless they were quoted. Source:
// org.apache.cassandra.cql3.statements.*.Raw; Parser.g.
package ast

import "github.com/helenusdb/helenus/cql"

// Statement is a parsed statement. String (in print.go) prints it as CQL that parses to the same tree.
type Statement interface {
	statement()
	String() string
}

// Name is the optionally qualified name of a table, type, index or function. Keyspace is "" if not given.
type Name struct{ Keyspace, Name string }

// Expr is a term or a selector. It can be a literal, a marker, a column, a call, an operation, or a collection, tuple or user type
// literal.
type Expr interface{ expr() }

// LiteralKind is the kind of a constant, named as in Cassandra's error messages. Source:
// org.apache.cassandra.cql3.Constants.Type.
type LiteralKind uint8

// The kinds of constants. Infinity and NaN are Float literals.
const (
	StringLiteral LiteralKind = iota
	IntegerLiteral
	UUIDLiteral
	FloatLiteral
	BooleanLiteral
	HexLiteral
	DurationLiteral
	NullLiteral
)

// Literal is a constant. Text is its value without quotes and escapes, and without 0x for a hex literal. Slot is its index among the
// statement's literals. With that index, a cached plan can look up the constant in any statement that differs only in its literals. NULL
// has the Slot -1, because it counts as a keyword and is never looked up.
type Literal struct {
	Kind LiteralKind
	Text string
	Slot int
}

// Marker is a bind marker. Index counts from 0 in the order of the text. Name is "" for a simple ?.
type Marker struct {
	Index int
	Name  string
}

// Column is a column, by name.
type Column struct{ Name string }

// Call is a function call. Star is set for count(*), whose Args is empty. The planner resolves Name. The selectors writetime,
// maxwritetime, ttl and token are represented as calls too.
type Call struct {
	Func Name
	Args []Expr
	Star bool
}

// TypeHint is (type)x.
type TypeHint struct {
	Type *TypeName
	Of   Expr
}

// Cast is CAST(x AS type).
type Cast struct {
	Of   Expr
	Type *TypeName
}

// Binary is an arithmetic operation. Op is one of + - * / %.
type Binary struct {
	Op   byte
	L, R Expr
}

// Negate is a negation, -x, where x is not a literal.
type Negate struct{ Of Expr }

// List is [a, b]. It is a list or a vector, depending on the type of the column or parameter that receives it.
type List struct{ Items []Expr }

// Set is {a, b}. Without items it is an empty set or map.
type Set struct{ Items []Expr }

// Map is {k: v}.
type Map struct{ Keys, Values []Expr }

// Tuple is (a, b). With one item it can also be a plain expression in parentheses. The planner decides between the two by the type of the
// column or parameter that receives the value.
type Tuple struct{ Items []Expr }

// UDT is {field: v}.
type UDT struct {
	Fields []string
	Values []Expr
}

// Field is an access to a field of a user type, as in address.city.
type Field struct {
	Of   Expr
	Name string
}

// Element is an access to an element of a map or a set, as in m[key].
type Element struct{ Of, Key Expr }

// Slice is a range of a collection's elements, as in m[a..b]. The field for an omitted bound is nil.
type Slice struct{ Of, From, To Expr }

func (*Literal) expr()  {}
func (*Marker) expr()   {}
func (*Column) expr()   {}
func (*Call) expr()     {}
func (*TypeHint) expr() {}
func (*Cast) expr()     {}
func (*Binary) expr()   {}
func (*Negate) expr()   {}
func (*List) expr()     {}
func (*Set) expr()      {}
func (*Map) expr()      {}
func (*Tuple) expr()    {}
func (*UDT) expr()      {}
func (*Field) expr()    {}
func (*Element) expr()  {}
func (*Slice) expr()    {}

// TypeName is a type as the statement spells it. For a user type, IsUser is set and Name is the type's name. Otherwise Name is a native
// type in lower case, or one of "list", "set", "map", "tuple" and "vector". For a quoted Java class, Class holds the text and Name is
// empty.
type TypeName struct {
	Keyspace string
	Name     string
	IsUser   bool
	Frozen   bool
	Params   []*TypeName
	Dim      int // dimension of a vector; -1 if out of range
	Class    string
}

// Operator is the operator of a relation or condition.
type Operator uint8

// The operators. Source: org.apache.cassandra.cql3.Operator.
const (
	EQ Operator = iota
	LT
	LE
	GT
	GE
	NEQ
	IN
	Contains
	ContainsKey
	Like
	IsNotNull
	// The operators from here on exist only in the dialect 6.0. A relation with Between keeps its bounds in Values.
	Between
	NotIN
	NotContains
	NotContainsKey
	Matches // the colon
	IsNull  // only in transactions
	Or      // see Relation.Either
	Scores  // BM25(column, Key) > Value
)

// Relation is one condition of a WHERE clause.
type Relation struct {
	// Columns lists the columns on the left side. There can be more than one only if the field Token or the field Multi is set.
	Columns []string
	// Token is set for a relation such as "token(a, b) > x". Multi is set for a relation such as "(a, b) > x".
	Token, Multi bool
	// Key is the key in a relation on a map entry, such as m[key] = v. It is nil for other relations.
	Key Expr
	// Index names the index in a relation of the form expr(index, 'text'). It is nil for other relations.
	Index *Name
	Op    Operator
	// Value is the right side. For "IN ?" it is the bind marker. For IN with a list it is nil.
	Value Expr
	// Values is the list in IN (...), which can be empty. It is nil for IN ?.
	Values []Expr
	// Either holds the two or more branches of an OR. The relations of a branch are joined by AND. An OR has no other field but Op.
	Either [][]Relation
}

// Condition is a condition of an IF clause. It tests a whole column, an element (if Key is set) or a field (if Field is set).
type Condition struct {
	Column string
	Key    Expr
	Field  string
	Op     Operator
	Value  Expr
	Values []Expr
}

// AssignOp is the kind of an assignment.
type AssignOp uint8

// These are the kinds of assignments. AssignAdd stands for "c = c + v" and "c += v". AssignSub stands for "c = c - v" and "c -= v".
// AssignPrepend stands for "c = v + c".
const (
	AssignSet AssignOp = iota
	AssignAdd
	AssignSub
	AssignPrepend
)

// Assignment is an assignment of SET to a column, an element (Key) or a field.
type Assignment struct {
	Column string
	Key    Expr
	Field  string
	Op     AssignOp
	Value  Expr
}

// Using is the USING clause. Missing parts are nil.
type Using struct{ Timestamp, TTL, Timeout Expr }

// Insert is INSERT ... VALUES or, if JSON is set, INSERT ... JSON.
type Insert struct {
	Table       Name
	Columns     []string
	Values      []Expr
	JSON        Expr // a string literal or a marker
	JSONUnset   bool // DEFAULT UNSET
	IfNotExists bool
	Using       Using
}

// Update is UPDATE.
type Update struct {
	Table    Name
	Using    Using
	Set      []Assignment
	Where    []Relation
	IfExists bool
	If       []Condition
}

// Delete is a DELETE statement. Columns lists the columns, elements and fields to delete, and is empty if whole rows are deleted. The
// entries of that list leave Op and Value unset.
type Delete struct {
	Table    Name
	Columns  []Assignment
	Using    Using
	Where    []Relation
	IfExists bool
	If       []Condition
}

// Batch is BEGIN BATCH ... APPLY BATCH. Its statements are *Insert, *Update and *Delete.
type Batch struct {
	Kind       cql.BatchKind
	Using      Using
	Statements []Statement
}

// SelectItem is an entry of a selection.
type SelectItem struct {
	Expr  Expr
	Alias string
}

// Order is an entry of ORDER BY. The field ANN holds the query vector of an ANN OF clause, and is nil without that clause.
type Order struct {
	Column string
	Desc   bool
	ANN    Expr
	// BM25 holds the text of a ranking by words.
	BM25 Expr
	// Call is set for the forms ANN(column, x) and BM25(column, x). The latter needs any word of the text, and BM25 OF needs all.
	Call bool
	// Fused holds the arguments of RRF. The other fields are then empty.
	Fused []Order
}

// Select is SELECT. Items is empty for *.
type Select struct {
	// Explain and Analyze say whether the keywords EXPLAIN and ANALYZE precede the SELECT.
	Explain, Analyze  bool
	JSON, Distinct    bool
	Items             []SelectItem
	Table             Name
	Where             []Relation
	GroupBy           []Expr // columns, or a function call as the last element
	OrderBy           []Order
	PerPartitionLimit Expr
	Limit             Expr
	AllowFiltering    bool
	BypassCache       bool
	Timeout           Expr
	// Included and Excluded are the index hints.
	Included, Excluded []Name
}

// Property is an entry of a WITH clause. Its value is either simple or a map. Values keep their text as written, without quotes.
type Property struct {
	Name string
	// Value is a *Literal, or a *Column for an unquoted word; nil if the property is a map.
	Value Expr
	// IsMap is set for name = {...}. Keys and Values are its entries in order.
	IsMap        bool
	Keys, Values []string
}

// CreateKeyspace is CREATE KEYSPACE.
type CreateKeyspace struct {
	Name        string
	IfNotExists bool
	With        []Property
}

// AlterKeyspace is ALTER KEYSPACE.
type AlterKeyspace struct {
	Name     string
	IfExists bool
	With     []Property
}

// DropKeyspace is DROP KEYSPACE.
type DropKeyspace struct {
	Name     string
	IfExists bool
}

// Mask is MASKED WITH. Default means MASKED WITH DEFAULT.
type Mask struct {
	Default bool
	Func    Name
	Args    []Expr
}

// ColumnDef is a column in CREATE TABLE or ALTER TABLE ADD. PrimaryKey means an inline PRIMARY KEY.
type ColumnDef struct {
	Name               string
	Type               *TypeName
	Static, PrimaryKey bool
	Mask               *Mask
	Checks             []Check
}

// ClusteringOrder is an entry of CLUSTERING ORDER BY.
type ClusteringOrder struct {
	Column string
	Desc   bool
}

// CreateTable is CREATE TABLE. Keys lists every PRIMARY KEY (...) clause; more than one is rejected later.
type CreateTable struct {
	Table          Name
	IfNotExists    bool
	Columns        []ColumnDef
	Keys           []PrimaryKey
	Order          []ClusteringOrder
	CompactStorage bool
	ID             string // WITH ID = uuid, else ""
	With           []Property
}

// PrimaryKey is PRIMARY KEY ((a, b), c).
type PrimaryKey struct{ Partition, Clustering []string }

// AlterTableKind is the kind of an ALTER TABLE.
type AlterTableKind uint8

// The kinds of ALTER TABLE.
const (
	AlterAdd AlterTableKind = iota
	AlterDrop
	AlterRename
	AlterType
	AlterWith
	AlterMask     // ALTER c MASKED WITH
	AlterDropMask // ALTER c DROP MASKED
	AlterDropCompact
	AlterChecks // ALTER c CHECK; if Checks is empty, ALTER c DROP CHECK
)

// Rename is one pair "old TO new" in a RENAME clause.
type Rename struct{ From, To string }

// AlterTable is an ALTER TABLE statement. IfExists is set if IF EXISTS precedes the table's name. ColumnIf is set if IF EXISTS or IF NOT
// EXISTS follows ADD, DROP, RENAME or ALTER.
type AlterTable struct {
	Table     Name
	IfExists  bool
	ColumnIf  bool
	Kind      AlterTableKind
	Add       []ColumnDef
	Drop      []string
	Timestamp string // DROP ... USING TIMESTAMP n, else ""
	Renames   []Rename
	Column    string // for AlterType, AlterMask, AlterDropMask and AlterChecks
	Type      *TypeName
	Mask      *Mask
	Checks    []Check
	With      []Property
}

// DropTable is DROP TABLE.
type DropTable struct {
	Table    Name
	IfExists bool
}

// CreateView is CREATE MATERIALIZED VIEW. Items is empty for *.
type CreateView struct {
	View        Name
	IfNotExists bool
	Items       []SelectItem
	Table       Name
	Where       []Relation
	Key         PrimaryKey
	Order       []ClusteringOrder
	With        []Property
}

// AlterView is ALTER MATERIALIZED VIEW.
type AlterView struct {
	View     Name
	IfExists bool
	With     []Property
}

// DropView is DROP MATERIALIZED VIEW.
type DropView struct {
	View     Name
	IfExists bool
}

// ExplainChange is EXPLAIN before CREATE, ALTER or DROP.
type ExplainChange struct{ Change Statement }

// Truncate is TRUNCATE.
type Truncate struct {
	Table   Name
	Timeout Expr
}

// CreateType is CREATE TYPE.
type CreateType struct {
	Type        Name
	IfNotExists bool
	Fields      []string
	Types       []*TypeName
}

// AlterUserType is ALTER TYPE.
type AlterUserType struct {
	Type     Name
	IfExists bool
	FieldIf  bool // ADD IF NOT EXISTS, RENAME IF EXISTS
	Kind     cql.AlterTypeKind
	Field    string
	NewType  *TypeName
	Renames  []Rename
}

// DropType is DROP TYPE.
type DropType struct {
	Type     Name
	IfExists bool
}

// IndexTarget is the target of CREATE INDEX. Kind is "", "values", "keys", "entries" or "full".
type IndexTarget struct{ Kind, Column string }

// CreateIndex is CREATE INDEX. The index's Name can be empty, and never has a keyspace.
type CreateIndex struct {
	Name        string
	IfNotExists bool
	Custom      bool
	Table       Name
	Targets     []IndexTarget
	Using       string
	HasUsing    bool
	Options     map[string]string
	With        []Property
}

// DropIndex is DROP INDEX.
type DropIndex struct {
	Index    Name
	IfExists bool
}

// Use is USE.
type Use struct{ Keyspace string }

// Describe is DESCRIBE. The flags Full, Only and Internals stand for FULL SCHEMA, ONLY KEYSPACE and WITH INTERNALS.
type Describe struct {
	Kind                  cql.DescribeKind
	Full, Only, Internals bool
	Target                Name
}

// Other is a valid statement that the server does not support, namely a statement about triggers. The field What names its kind, such as
// "CREATE TRIGGER". Text is the statement as written.
type Other struct {
	What string
	Text string
}

func (*Insert) statement()         {}
func (*Update) statement()         {}
func (*Delete) statement()         {}
func (*Batch) statement()          {}
func (*Select) statement()         {}
func (*CreateKeyspace) statement() {}
func (*AlterKeyspace) statement()  {}
func (*DropKeyspace) statement()   {}
func (*CreateTable) statement()    {}
func (*AlterTable) statement()     {}
func (*DropTable) statement()      {}
func (*CreateView) statement()     {}
func (*AlterView) statement()      {}
func (*DropView) statement()       {}
func (*ExplainChange) statement()  {}
func (*Truncate) statement()       {}
func (*CreateType) statement()     {}
func (*AlterUserType) statement()  {}
func (*DropType) statement()       {}
func (*CreateIndex) statement()    {}
func (*DropIndex) statement()      {}
func (*Use) statement()            {}
func (*Describe) statement()       {}
func (*Other) statement()          {}
