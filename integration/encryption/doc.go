// Package encryption tests encryption at rest on the real program, as an operator uses it. It has only tests.
//
// The tests with the build tag "outside" need programs that nobody here has written: Vault, age, Python's cryptography, and Cassandra.
// "make encryption" installs those and runs all tests.
package encryption
