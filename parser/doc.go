// Package parser parses a CQL statement into a syntax tree of package ast.
//
// It has three entry points. Lex splits the text into tokens. It is hand-written, does not allocate, and behaves like Cassandra's
// generated lexer, including its errors. Shape returns the text without its literals. Plans are cached under that text, so the grammar
// runs only once for statements that differ only in their literals. Parse runs the grammar and builds the tree. The grammar consists of
// structs for the parser library participle. Rules that the library cannot express are hand-written, and implement participle.Parseable.
//
// Errors are *cql.Error with Cassandra's wording. The line and the column are the same as in Cassandra. The quoted part of the statement
// may differ slightly. Source: org.apache.cassandra.cql3 Lexer.g and Parser.g of 5.0.
package parser
