package cql

// BatchKind is the kind of a batch, numbered as in the protocol.
type BatchKind uint8

// The kinds of batches.
const (
	LoggedBatch BatchKind = iota
	UnloggedBatch
	CounterBatch
)

// AlterTypeKind is the kind of an ALTER TYPE.
type AlterTypeKind uint8

// The kinds of ALTER TYPE.
const (
	TypeAdd AlterTypeKind = iota
	TypeRename
	TypeAlter
)

// DescribeKind is the kind of a DESCRIBE.
type DescribeKind uint8

// These are the kinds of DESCRIBE. DescribeGeneric is the form in which only an object's name follows the keyword.
const (
	DescribeKeyspaces DescribeKind = iota
	DescribeTables
	DescribeTypes
	DescribeFunctions
	DescribeAggregates
	DescribeSchema
	DescribeCluster
	DescribeKeyspace
	DescribeTable
	DescribeIndex
	DescribeView
	DescribeType
	DescribeFunction
	DescribeAggregate
	DescribeGeneric
	DescribeFeed
)

// IsListing reports whether the result lists names without create_statement.
func (k DescribeKind) IsListing() bool { return k <= DescribeAggregates }
