// Package encryption tests encryption at rest and the stores of backups on the real program, as an operator uses them. It has only tests.
//
// The tests with the build tag "outside" need programs that nobody here has written: Vault, age, Python's cryptography, and Cassandra.
// "make encryption" installs those and runs their tests. "make stores" does the same for an S3 server and for Azurite.
package encryption
